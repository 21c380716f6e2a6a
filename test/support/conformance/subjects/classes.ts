/** Classes for the codecs that support instances. One of them has a field of every shape. */
import {
  dataClass,
  listOf,
  mapOf,
  nullable,
  oneOf,
  optional,
  recordOf,
  setOf,
  tupleOf,
} from "../../../../src/codec/shape.ts";
import type { GoldenBytes } from "../../../../src/testing/codec-cases.ts";
import { bytesFrom, filled, golden, textFrom } from "../values.ts";

export class Tank {
  readonly label: string;
  readonly litres: number;

  constructor(label: string, litres: number) {
    this.label = label;
    this.litres = litres;
  }
}

/** Has fields of all shapes, except those that are not data by themselves. */
export class Everything {
  text = "";
  id = "6f1e7a5e-8bd2-11ee-b9d1-0242ac120002";
  number = 0;
  integer = 0;
  float = 0;
  bigint = 0n;
  boolean = false;
  bytes: Uint8Array = new Uint8Array(0);
  date: Date = new Date(0);
  day = "1970-01-01";
  any: unknown = null;
  list: string[] = [];
  pair: [string, number] = ["", 0];
  set: Set<string> = new Set();
  map: Map<number, string> = new Map();
  record: Record<string, number> = {};
  nothing: string | null = null;
  absent: string | undefined = undefined;
  colour: "RED" | "GREEN" = "RED";
  mood: "good" | "bad" = "good";
  tank: Tank = new Tank("A", 1);
  tanks: Tank[] = [];

  with(fields: Partial<Everything>): Everything {
    return Object.assign(this, fields);
  }
}

const tank = dataClass(
  Tank,
  { label: "string", litres: "number" },
  { python: "brewery.cellar:Tank" },
);

export const everything = dataClass(
  Everything,
  {
    text: "string",
    id: "uuid",
    number: "number",
    integer: "integer",
    float: "float",
    bigint: "bigint",
    boolean: "boolean",
    bytes: "bytes",
    date: "date",
    day: "day",
    any: "any",
    list: listOf("string"),
    pair: tupleOf("string", "number"),
    set: setOf("string"),
    map: mapOf("number", "string"),
    record: recordOf("number"),
    nothing: nullable("string"),
    absent: optional("string"),
    colour: oneOf({ RED: 1, GREEN: 2 }, { python: "brewery.paint:Colour" }),
    mood: oneOf(["good", "bad"]),
    tank,
    tanks: listOf(tank),
  },
  { python: "brewery.cellar:Everything" },
);

/** Values that are easily changed by an encoding. */
export const samplesOfEverything: readonly [Everything, Everything, Everything] = [
  new Everything(),
  new Everything().with({
    text: "hé 😀\0",
    number: -0,
    integer: Number.MIN_SAFE_INTEGER,
    float: 1,
    bigint: -(2n ** 64n),
    boolean: true,
    bytes: Uint8Array.of(0, 255),
    date: new Date(1_766_055_600_123),
    day: "2024-02-29",
    any: [{ a: [1, "b", null, 2n ** 70n] }, new Map([[1, new Set(["c"])]]), new Date(5)],
    record: JSON.parse('{"__proto__":1,"constructor":2}') as Record<string, number>,
    nothing: "something",
    absent: "there",
  }),
  new Everything().with({
    number: Number.NaN,
    float: Number.NEGATIVE_INFINITY,
    bigint: 2n ** 1_100n,
    bytes: new Uint8Array(70_000).fill(7),
    list: Array.from({ length: 300 }, (_, index) => `item ${index}`),
    pair: ["x", 1e300],
    set: new Set(["a", "b"]),
    map: new Map([
      [1, "a"],
      [-1.5, "b"],
    ]),
    colour: "GREEN",
    mood: "bad",
    tank: new Tank("B", 2),
    tanks: [new Tank("C", 3), new Tank("D", 0.5)],
  }),
];

export function everythingFrom(random: () => number): Everything {
  const integer = Math.floor((random() - 0.5) * 2 ** Math.floor(random() * 54));
  return new Everything().with({
    text: textFrom(random),
    number: random() < 0.5 ? integer : random() * 1e9,
    integer,
    bigint: BigInt(integer) ** BigInt(Math.floor(random() * 9)),
    bytes: Uint8Array.from({ length: random() * 300 }, () => random() * 256),
    date: new Date(Math.floor((random() - 0.2) * 4e12)),
    list: Array.from({ length: random() * 5 }, () => textFrom(random)),
    record: { [textFrom(random)]: random() },
    tanks: Array.from({ length: random() * 5 }, () => new Tank(textFrom(random), random())),
  });
}

interface EverythingVectors {
  readonly entries: readonly {
    readonly codec: string;
    readonly made_by: string;
    readonly hex: string;
  }[];
}

/** The first sample, encoded by other implementations. */
export function goldenEverything(
  codec: string,
): readonly [GoldenBytes<Everything>, ...GoldenBytes<Everything>[]] {
  // "as": golden files are part of this repository, so their form is known.
  const { entries } = golden("everything.json") as EverythingVectors;
  return filled(
    entries
      .filter((entry) => entry.codec === codec)
      .map(({ made_by: name, hex }) => ({
        name,
        bytes: bytesFrom(hex),
        value: samplesOfEverything[0],
        canonical: false,
      })),
  );
}

/** Values that must be refused in place of an `Everything`. */
export const notEverything: readonly [unknown, ...unknown[]] = [
  undefined,
  null,
  {},
  "text",
  Object.assign({}, new Everything()),
  new Tank("A", 1),
  Object.assign(new Everything(), { besides: 1 }),
  ...(
    [
      { text: 5 },
      { id: "6F1E7A5E-8BD2-11EE-B9D1-0242AC120002" },
      { integer: 1.5 },
      { integer: 2 ** 53 },
      { bigint: 5 },
      { date: new Date(Number.NaN) },
      { day: "2026-02-30" },
      { any: () => 1 },
      { any: Symbol("s") },
      { list: ["a", 1] },
      { pair: ["a"] },
      { set: ["a"] },
      { map: {} },
      { record: new Map() },
      { nothing: undefined },
      { absent: null },
      { colour: "BLUE" },
      { tank: { label: "A", litres: 1 } },
      { tanks: [null] },
    ] as const
  ).map((fields) => Object.assign(new Everything(), fields)),
];
