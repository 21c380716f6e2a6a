/** The written file is compiled, and exchanges messages with the codecs that its schemas came from. */
import { execFileSync } from "node:child_process";
import { type } from "arktype";
import { expect, test } from "vitest";
import * as z from "zod";
import { avroCodec } from "../../../src/codec/avro.ts";
import { bytesCodec } from "../../../src/codec/bytes.ts";
import { capnpCodec } from "../../../src/codec/capnp.ts";
import { cborCodec } from "../../../src/codec/cbor.ts";
import { compressedCodec } from "../../../src/codec/compressed.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { jsonSchemaCodec } from "../../../src/codec/json-schema.ts";
import { msgpackCodec } from "../../../src/codec/msgpack.ts";
import { protobufCodec } from "../../../src/codec/protobuf.ts";
import { stringCodec } from "../../../src/codec/string.ts";
import * as structs from "../../support/capnp/specimen.capnp.ts";
import { specimenSchema } from "../../support/conformance/subjects/avro.ts";
import { SpecimenSchema } from "../../support/protobuf/specimen_pb.ts";
import { everything } from "../../support/protobuf/specimens.ts";
import { writeTypes } from "./written-file.ts";

const reading = z.object({
  tank: z.string().describe("Its letter."),
  celsius: z.number(),
  note: z.string().nullable(),
  at: z.iso.datetime(),
  kind: z.enum(["air", "beer"]).optional(),
});
const tree = z.object({
  name: z.string(),
  get children() {
    return z.array(tree);
  },
});
const event = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("open"), by: z.string() }),
  z.object({ kind: z.literal("closed"), pair: z.tuple([z.number(), z.string()]) }),
]);
const door = type({ name: "string", "width?": "number", extra: "unknown" });
const order = {
  $schema: "http://json-schema.org/draft-07/schema#",
  title: "Order",
  type: "object",
  properties: {
    id: { type: "integer", minimum: 1 },
    customer: { $ref: "#/definitions/person" },
    lines: {
      type: "array",
      items: { type: "object", properties: { beer: { type: "string" } }, required: ["beer"] },
    },
    place: {
      type: "array",
      items: [{ type: "number" }, { type: "number" }],
      additionalItems: false,
    },
  },
  required: ["id", "lines"],
  additionalProperties: false,
  definitions: {
    person: {
      type: "object",
      properties: { name: { type: "string" }, boss: { $ref: "#/definitions/person" } },
      required: ["name"],
    },
  },
};

const temperature = { tank: "A", celsius: 4, note: null, at: "2026-01-02T03:04:05Z" };
const family = { name: "a", children: [{ name: "b", children: [] }] };

const specimen = {
  text: "größe",
  data: Uint8Array.of(0, 255),
  digest: Uint8Array.of(1, 2, 3, 4),
  flag: true,
  small: -5,
  wide: 2n ** 62n,
  single: 0.5,
  exact: 0.1,
  colour: "BLACK",
  numbers: [1, -1],
  totals: { a: 5n },
  note: null,
  inner: null,
};

/** Codecs, by the name that the type has in the file, with values. */
const peers = {
  Temperature: [jsonCodec(reading), temperature, { ...temperature, kind: "beer" }],
  Tree: [msgpackCodec(tree), family],
  Event: [jsonCodec(event), { kind: "open", by: "me" }, { kind: "closed", pair: [1, "a"] }],
  Door: [jsonCodec(door), { name: "a", extra: [1] }],
  Order: [
    jsonSchemaCodec(order),
    {
      id: 1,
      lines: [{ beer: "Pils" }],
      customer: { name: "a", boss: { name: "b" } },
      place: [1, 2],
    },
  ],
  Packed: [compressedCodec(jsonCodec(reading), "gzip"), temperature],
  Small: [cborCodec(reading), temperature],
  Everything: [jsonCodec(z.json()), { a: [1, null, { b: "c" }] }],
  Prices: [jsonCodec(z.record(z.string(), z.number())), { Pils: 3.5 }],
  Specimen: [avroCodec(specimenSchema, { int64: "bigint" }), specimen],
  Message: [protobufCodec(SpecimenSchema), everything],
  Place: [
    capnpCodec(structs.Place, { enums: {} }),
    { name: "here", at: { x: 1, y: -2 }, visits: 3 },
  ],
  Choice: [capnpCodec(structs.AnyOrder), { cents: 2n ** 60n }],
  Mixed: [
    avroCodec([
      "null",
      "int",
      "double",
      { type: "array", items: ["null", "boolean"] },
      {
        type: "record",
        name: "dev.Ale",
        doc: "*/",
        fields: [{ name: "next", type: ["null", "Ale"] }],
      },
    ]),
    null,
    { int: 1 },
    { double: 0.5 },
    { array: [null, true] },
    { "dev.Ale": { next: { next: null } } },
  ],
  Note: [stringCodec, "Prost 🍺"],
  Image: [bytesCodec, Uint8Array.of(1, 2)],
  Unknown: [jsonCodec(), { a: 1 }],
};

function toldOf([name, [codec]]) {
  const { notation, text } = codec.schema ?? {};
  return { topic: `dev.brewery.${name}.${codec.name}`, notation, text };
}

const program = `
  import { create } from "@bufbuild/protobuf";
  import * as types from "./types.ts";
  export const temperature: types.Temperature = ${JSON.stringify(temperature)};
  export const fewer: types.Temperature = { ...temperature, kind: undefined };
  // @ts-expect-error: a number
  export const wrong: types.Temperature = { ...temperature, celsius: "warm" };
  // @ts-expect-error: not among the choices
  export const other: types.Temperature = { ...temperature, kind: "wine" };
  export const family: types.Tree = ${JSON.stringify(family)};
  export const pairOf = (event: types.Event): number => (event.kind === "open" ? 0 : event.pair[0]);
  export const boss = (order: types.Order): string | undefined => order.customer?.boss?.name;
  export const specimen = (it: types.Specimen): [bigint, "AMBER" | "BLACK"] => [it.wide, it.colour];
  export const mixed: types.Mixed = { "dev.Ale": { next: null } };
  export const message: types.Message = create(types.MessageSchema, {
    wide: 5n,
    at: { seconds: 5n },
    shape: { case: "radius", value: 2.5 },
    parts: [{ note: "" }],
    maybe: 0,
    totals: { a: 5n },
    extras: { list: [1, null] },
  });
  export const place: types.Place = { name: "here", visits: 3 };
  export const choice: types.Choice = { cents: 5n };
  // @ts-expect-error: a bigint
  create(types.MessageSchema, { wide: 5 });
  // @ts-expect-error: it may be anything
  export const text = (door: types.Door): string => door.extra;
`;

test("a file compiles in a strict project, and its neurons talk to those it came from", async () => {
  const { text, faults, neurons } = await writeTypes(Object.entries(peers).map(toldOf), program);
  expect(faults).toBe("");
  for (const [name, [peer, ...values]] of Object.entries(peers)) {
    const { codec } = neurons[name];
    for (const value of values) {
      expect(codec.decode(peer.encode(value))).toEqual(value);
      expect(peer.decode(codec.encode(value))).toEqual(value);
    }
  }
  expect(formatted(text)).toBe(text);
});

/** The text as the formatter of this repository has it. */
function formatted(text) {
  const args = ["node_modules/@biomejs/biome/bin/biome", "format", "--stdin-file-path=types.ts"];
  return execFileSync(process.execPath, args, { input: text, encoding: "utf8" });
}
