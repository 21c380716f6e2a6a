/** What the usual libraries of other languages write when nothing is set. */
import { create } from "@bufbuild/protobuf";
import { timestampDate } from "@bufbuild/protobuf/wkt";
import { describe, expect, test } from "vitest";
import { type AvroSchema, avroCodec } from "../../../src/codec/avro.ts";
import { capnpCodec } from "../../../src/codec/capnp.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { protobufCodec } from "../../../src/codec/protobuf.ts";
import { Colour, Specimen } from "../../support/capnp/specimen.capnp.ts";
import { defaults } from "../../support/capnp/specimens.ts";
import { bytesFrom, golden } from "../../support/conformance/values.ts";
import { SpecimenSchema } from "../../support/protobuf/specimen_pb.ts";

interface Written {
  readonly made_by: string;
  readonly hex: string;
}

// "as": golden files are part of this repository, so their form is known.
const written = golden("other-writers.json") as {
  readonly json: readonly (Written & { readonly expected: unknown })[];
  readonly avro_schema: AvroSchema;
  readonly avro: readonly Written[];
  readonly protobuf: readonly Written[];
  readonly capnp: readonly Written[];
};
const endOfYearMs = Date.parse("2026-12-31T23:59:59.999Z");
const nowMs = 1_797_822_000_123;
const name = "Märzen 🍺";
const hops = ["Citra", "𝄞"];

describe("JSON", () => {
  test.each(written.json)("of $made_by is read", ({ hex, expected }) => {
    expect(jsonCodec<unknown>().decode(bytesFrom(hex))).toEqual(expected);
  });
});

describe("Avro", () => {
  test.each(written.avro)("of $made_by is read", ({ hex }) => {
    const beer = {
      name,
      bottledAt: endOfYearMs,
      nowMs,
      celsius: 11.4,
      bitterness: 0.5,
      litres: -50,
      isFull: true,
      label: Uint8Array.of(0, 255),
      code: Uint8Array.of(1, 2),
      colour: "DARK",
      hops,
      grams: { Citra: -(2 ** 52) - 1 },
      note: "",
    };
    expect(avroCodec(written.avro_schema).decode(bytesFrom(hex))).toEqual(beer);
    const reader = avroCodec(
      { type: "record", name: "Beer", fields: [] },
      {
        writers: [written.avro_schema],
      },
    );
    expect(reader.decode(bytesFrom(hex))).toEqual({});
  });
});

describe("Protocol Buffers", () => {
  test.each(written.protobuf)("of $made_by is read", ({ hex }) => {
    const specimen = protobufCodec(SpecimenSchema).decode(bytesFrom(hex));
    expect(specimen.at && timestampDate(specimen.at).getTime()).toBe(endOfYearMs);
    expect(specimen).toEqual(
      create(SpecimenSchema, {
        text: name,
        data: Uint8Array.of(0, 255),
        wide: BigInt(nowMs),
        exact: 11.4,
        colour: 2,
        names: hops,
        numbers: [-1, 300],
        totals: { Citra: -(2n ** 52n) - 1n },
        at: { seconds: BigInt(Math.floor(endOfYearMs / 1_000)), nanos: 999_000_000 },
        extras: { now: nowMs, emoji: "🍺" },
      }),
    );
  });
});

describe("Cap'n Proto", () => {
  test.each(written.capnp)("of $made_by is read", ({ hex }) => {
    expect(capnpCodec(Specimen, { enums: {} }).decode(bytesFrom(hex))).toMatchObject({
      text: name,
      int64: BigInt(endOfYearMs),
      uint64: BigInt(nowMs),
      float64: 11.4,
      colour: Colour.BLUE,
      texts: hops,
      data: Uint8Array.of(0, 255),
      count: 5,
      greeting: defaults.greeting,
    });
  });
});
