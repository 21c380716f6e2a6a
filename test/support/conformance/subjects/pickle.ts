/** Pickles, like those of the Python original. */
import { dataClass, pickleCodec } from "../../../../src/codec/pickle.ts";
import type { CodecSubject } from "../../../../src/testing/codec-cases.ts";
import { bytesFrom, filled, golden, textFrom, valueOf } from "../values.ts";
import {
  type Everything,
  everything,
  everythingFrom,
  goldenEverything,
  notEverything,
  samplesOfEverything,
} from "./classes.ts";

interface PickleVectors {
  readonly entries: readonly {
    readonly name: string;
    readonly hex: string;
    readonly expected: unknown;
  }[];
}

/** Like in the original's examples. */
class Foo {
  message = "";
  message_id = "";
  message_num = 0;
  node_id = "";
}

// "as": golden files are part of this repository, so their form is known.
const { entries } = golden("pickle-codec.json") as PickleVectors;
const vectors = entries.map(({ hex, ...entry }) => ({ ...entry, bytes: bytesFrom(hex) }));
const hostile = vectors.filter(({ name }) => name.startsWith("pickle/hostile/"));

/** Harmful pickles, from the original or assembled by hand with `pickletools`. */
const hostilePickles: readonly [Uint8Array, ...Uint8Array[]] = filled(
  hostile.map(({ bytes }) => bytes),
);

function uuidFrom(random: () => number): string {
  const end = Math.floor(random() * 2 ** 48).toString(16);
  return `6f1e7a5e-8bd2-11ee-b9d1-${end.padStart(12, "0")}`;
}

function fooOf(fields: object): Foo {
  return Object.assign(new Foo(), fields);
}

export const pickledFooSubject: CodecSubject<Foo> = {
  codec: pickleCodec(
    dataClass(
      Foo,
      { message: "string", message_id: "uuid", message_num: "number", node_id: "string" },
      { python: "__main__:Foo" },
    ),
  ),
  samples: [
    fooOf({ message_id: "6f1e7a5e-8bd2-11ee-b9d1-0242ac120002" }),
    fooOf({ message: "hé", message_id: "00000000-0000-0000-0000-000000000000" }),
    fooOf({ message_id: "ffffffff-ffff-ffff-ffff-ffffffffffff", message_num: -1.5e-300 }),
  ],
  generate: (random) =>
    fooOf({ message: textFrom(random), message_id: uuidFrom(random), message_num: random() }),
  invalidValues: [fooOf({}), {}, null, "text"],
  invalidBytes: hostilePickles,
  golden: filled(
    vectors
      .filter(({ name }) => name.startsWith("pickle/foo"))
      .map(({ name, bytes, expected }) => {
        // The golden values also contain their type.
        const { type: _type, ...fields } = expected as { readonly type: string };
        return { name, bytes, value: fooOf(fields), canonical: false };
      }),
  ),
};

export const pickledEverythingSubject: CodecSubject<Everything> = {
  codec: pickleCodec(everything),
  samples: samplesOfEverything,
  generate: everythingFrom,
  invalidValues: [...notEverything, Object.assign(everythingFrom(Math.random), { text: "\ud800" })],
  invalidBytes: hostilePickles,
  golden: goldenEverything("pickle"),
};

const data = golden("pickle-data.json") as {
  readonly expected: unknown;
  readonly protocols: readonly string[];
};

const values: Readonly<Record<string, unknown>> = {
  "pickle/value/none": null,
  "pickle/value/str": "hé",
  "pickle/value/dict": { a: 1, b: [true, null, 1.5, Uint8Array.of(0, 0xff)] },
  "pickle/value/int-neg": -5,
  "pickle/value/big": 2n ** 70n,
};

export const pickledDataSubject: CodecSubject<unknown> = {
  codec: pickleCodec(),
  samples: [
    null,
    -0,
    [[], new Set(), new Map([[null, 1]]), {}, new Uint8Array(0)],
    { a: { b: [2 ** 31, -(2 ** 31) - 1, 2 ** 53, -(2n ** 63n), "x".repeat(70_000)] } },
  ],
  generate: (random) => [textFrom(random), { [textFrom(random)]: new Date(random() * 1e12) }],
  invalidValues: [() => 1, Symbol("s"), /a/, new ArrayBuffer(1), new Date(1e15), "\ud800"],
  invalidBytes: hostilePickles,
  golden: [
    ...filled(
      vectors.flatMap(({ name, bytes }) =>
        name in values ? [{ name, bytes, value: values[name], canonical: false }] : [],
      ),
    ),
    ...data.protocols.map((hex, protocol) => ({
      name: `protocol ${protocol}`,
      bytes: bytesFrom(hex),
      value: valueOf(data.expected),
      canonical: false,
    })),
  ],
};
