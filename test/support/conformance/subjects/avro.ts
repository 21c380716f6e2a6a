/** Avro: a record with a field of each kind, with bytes of Python's fastavro. */
import { type AvroSchema, avroCodec } from "../../../../src/codec/avro.ts";
import type { CodecSubject } from "../../../../src/testing/codec-cases.ts";
import { bytesFrom, filled, golden, textFrom } from "../values.ts";

export interface Specimen {
  readonly text: string;
  readonly data: Uint8Array;
  readonly digest: Uint8Array;
  readonly flag: boolean;
  readonly small: number;
  readonly wide: number;
  readonly single: number;
  readonly exact: number;
  readonly colour: "AMBER" | "BLACK";
  readonly numbers: readonly number[];
  readonly totals: Readonly<Record<string, number>>;
  readonly note: string | null;
  readonly inner: Specimen | null;
}

// "as": golden files are part of this repository, so their form is known.
const made = golden("avro-specimen.json") as {
  readonly schema: AvroSchema;
  readonly fingerprint: string;
  readonly entries: readonly { readonly name: string; readonly hex: string }[];
};
export const specimenSchema: AvroSchema = made.schema;
const [emptyBytes, everythingBytes] = made.entries.map(({ hex }) => bytesFrom(hex));
if (emptyBytes === undefined || everythingBytes === undefined) throw new Error("two are wanted");

const empty: Specimen = {
  text: "",
  data: new Uint8Array(0),
  digest: new Uint8Array(4),
  flag: false,
  small: 0,
  wide: 0,
  single: 0,
  exact: 0,
  colour: "AMBER",
  numbers: [],
  totals: {},
  note: null,
  inner: null,
};

const everything: Specimen = {
  text: "größe 📡",
  data: Uint8Array.of(0, 255, 16),
  digest: Uint8Array.of(1, 2, 3, 4),
  flag: true,
  small: -5,
  wide: -(2 ** 53) + 2,
  single: 0.5,
  exact: -1.25e-300,
  colour: "BLACK",
  numbers: [1, -1, 300],
  totals: { a: 2 ** 40 },
  note: "",
  inner: empty,
};

const head = `c301${made.fingerprint}`;

export const avroSubject: CodecSubject<Specimen> = {
  codec: avroCodec<Specimen>(specimenSchema),
  samples: [empty, everything, { ...empty, text: "é".repeat(70_000) }],
  generate: (random) => ({
    ...everything,
    text: textFrom(random),
    data: Uint8Array.from({ length: random() * 40 }, () => random() * 256),
    wide: Math.floor((random() - 0.5) * 2 ** 53),
    exact: random(),
    numbers: Array.from({ length: random() * 9 }, () => Math.floor(random() * 2 ** 31)),
    totals: { [textFrom(random)]: 1, b: 2 },
  }),
  invalidValues: [
    undefined,
    null,
    "text",
    {},
    { ...empty, text: undefined },
    { ...empty, text: 5 },
    { ...empty, text: "\ud800" },
    { ...empty, totals: { "\ud800": 1 } },
    { ...empty, small: 2 ** 31 },
    { ...empty, small: 1.5 },
    { ...empty, wide: 2 ** 60 },
    { ...empty, wide: 5n },
    { ...empty, data: [1] },
    { ...empty, digest: new Uint8Array(5) },
    { ...empty, colour: "GREEN" },
    { ...empty, numbers: ["1"] },
    { ...empty, besides: 1 },
    { ...empty, inner: {} },
  ],
  invalidBytes: filled(
    [
      "", // nothing
      "c301", // no fingerprint
      `c3010000000000000000${made.entries[0]?.hex.slice(head.length) ?? ""}`, // an unknown one
      head, // nothing behind it
      `${made.entries[0]?.hex ?? ""}00`, // something after the end
      `${head}02ff`, // text that is not UTF-8
      `${head}01`, // text of a negative length
      `${head}feffffff0f`, // text of 2^31 bytes
    ].map(bytesFrom),
  ),
  golden: [
    { name: "empty", bytes: emptyBytes, value: empty, canonical: true },
    { name: "a field of each kind", bytes: everythingBytes, value: everything, canonical: true },
  ],
};
