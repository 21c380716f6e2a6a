/** Protocol Buffers: a message with a field of each kind, with bytes of Python's protobuf. */
import { create } from "@bufbuild/protobuf";
import { protobufCodec } from "../../../../src/codec/protobuf.ts";
import type { CodecSubject } from "../../../../src/testing/codec-cases.ts";
import { type Specimen, SpecimenSchema } from "../../protobuf/specimen_pb.ts";
import { empty, everything } from "../../protobuf/specimens.ts";
import { bytesFrom, filled, golden, textFrom } from "../values.ts";

// "as": golden files are part of this repository, so their form is known.
const { entries } = golden("protobuf-specimen.json") as {
  readonly entries: readonly { readonly name: string; readonly hex: string }[];
};

function bytesOf(name: string): Uint8Array {
  const entry = entries.find((each) => each.name === name);
  if (entry === undefined) throw new Error(`no golden bytes of ${name}`);
  return bytesFrom(entry.hex);
}

export const protobufSubject: CodecSubject<Specimen> = {
  codec: protobufCodec(SpecimenSchema),
  samples: [empty, everything, create(SpecimenSchema, { text: "é".repeat(70_000) })],
  generate: (random) =>
    create(SpecimenSchema, {
      text: textFrom(random),
      data: Uint8Array.from({ length: random() * 40 }, () => random() * 256),
      small: Math.floor((random() - 0.5) * 2 ** 32),
      wide: BigInt(Math.floor((random() - 0.5) * 2 ** 53)),
      exact: random(),
      numbers: Array.from({ length: random() * 9 }, () => Math.floor(random() * 2 ** 31)),
      totals: { [textFrom(random)]: 1n, __proto: 2n },
      parts: [{ names: [textFrom(random)] }],
      extras: { [textFrom(random)]: [random(), { deep: null }] },
    }),
  invalidValues: [
    undefined,
    null,
    "text",
    {},
    { $typeName: SpecimenSchema.typeName },
    { ...empty, $typeName: "dev.plexo.test.Other" },
    { ...empty, text: 5 },
    { ...empty, text: "\ud800" },
    { ...empty, flag: 1 },
    { ...empty, small: "5" },
    { ...empty, small: 2 ** 31 },
    { ...empty, small: 1.5 },
    { ...empty, wide: 5 },
    { ...empty, wide: 2n ** 63n },
    { ...empty, data: [1] },
    { ...empty, single: 1e300 },
    { ...empty, numbers: undefined },
    { ...empty, numbers: [undefined] },
    { ...empty, totals: new Map() },
    { ...empty, ranges: { a: everything.ranges[-3] } },
    { ...empty, ranges: { "1.5": everything.ranges[-3] } },
    { ...empty, parts: [{}] },
    { ...empty, shape: { case: "diameter", value: 1 } },
    { ...empty, shape: { case: "radius", value: "1" } },
    { ...empty, maybe: "0" },
    { ...empty, extras: { list: [undefined] } },
    { ...empty, extras: { at: new Date() } },
  ],
  invalidBytes: filled(
    [
      "0a", // a text without its length
      "0a05616263", // a text cut short
      "0a02c328", // a text that is not UTF-8
      "0affffffff0f", // a text of 2^32 - 1 bytes
      "6affffffff0f01", // so many numbers
      "00", // a field without a number
      "0f", // no such type on the wire
      "0b", // a group that does not end
      "a201ffffffff0f", // a message that is too long
    ].map(bytesFrom),
  ),
  golden: [
    { name: "empty", bytes: bytesOf("empty"), value: empty, canonical: true },
    {
      name: "a field of each kind",
      bytes: bytesOf("a field of each kind"),
      value: everything,
      canonical: true,
    },
  ],
};
