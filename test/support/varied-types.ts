/** Types that are hard for generators of OpenAPI clients, each with a value. */
import { create } from "@bufbuild/protobuf";
import { Namespace, Neuron, stringCodec } from "plexo";
import { avroCodec } from "plexo/avro";
import { capnpCodec } from "plexo/capnp";
import { cborCodec } from "plexo/cbor";
import { jsonCodec } from "plexo/json";
import { jsonSchemaCodec } from "plexo/json-schema";
import { msgpackCodec } from "plexo/msgpack";
import { protobufCodec } from "plexo/protobuf";
import * as z from "zod";
import type { Codec } from "../../src/codec/codec.ts";
import { jsonOfValue } from "../../src/inspect/schemas/value-to-json.ts";
import { SpecimenSchema } from "./protobuf/specimen_pb.ts";

export interface VariedType {
  readonly name: string;
  readonly neuron: Neuron;
  /** As a TypeScript program has it. */
  readonly value: unknown;
  /** As an HTTP client has it. */
  readonly json: string;
}

function varied<T>(name: string, codec: Codec<T>, value: unknown, json = value): VariedType {
  const neuron = new Neuron(name, new Namespace("dev"), codec, { keep: true });
  return { name, neuron, value, json: jsonOfValue(json) };
}

const object = (shape: z.ZodRawShape) => jsonCodec(z.object(shape));
const record = (name: string, types: object) => ({
  type: "record",
  name,
  fields: Object.entries(types).map(([field, type]: [string, unknown]) => ({ name: field, type })),
});

const at = new Date("2026-01-31T10:00:00.123Z");
const data = new Uint8Array([0, 251, 255, 7]);
const wide = 2n ** 53n + 1n;
const place = z.object({ room: z.string() }).meta({ id: "Place" });
const command = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("open"), percent: z.int() }),
  z.object({ kind: z.literal("close") }),
]);
const tree: z.ZodType = z.object({
  name: z.string(),
  parts: z.array(z.lazy(() => tree)).optional(),
});
const formula: z.ZodType = z.discriminatedUnion("op", [
  z.object({ op: z.literal("number"), amount: z.number() }),
  z.object({ op: z.literal("sum"), terms: z.array(z.lazy(() => formula)) }),
]);
const sizes = z.union([
  z.strictObject({ width: z.int() }),
  z.strictObject({ width: z.int(), height: z.int() }),
]);
const draft7 = {
  $schema: "http://json-schema.org/draft-07/schema#",
  type: "object",
  properties: {
    span: {
      type: "array",
      items: [{ $ref: "#/definitions/flow" }, { $ref: "#/definitions/flow" }],
      additionalItems: false,
      minItems: 2,
    },
  },
  definitions: { flow: { type: "number" } },
};
const order = `struct Order {  # 2 words, 2 pointers
  serial :UInt64;  # from bit 64
  levels :List(UInt8);  # pointer 1
  union {  # chosen from bit 32
    litres :UInt32;  # from bit 0
    casks :List(Text);  # pointer 0
  }
}`;
const scalars = {
  text: "a",
  data,
  flag: true,
  small: -1,
  zigzag: -2,
  count: 4e9,
  fixed: 1,
  single: 0.5,
  exact: 1234567.89,
  numbers: [1],
  names: ["b"],
  ranges: { 3: { low: 1, high: 2 } },
  parts: [],
  maybe: 0,
};

export const variedTypes: readonly VariedType[] = [
  varied("Sale", object({ epochMs: z.number(), price: z.number().meta({ unit: "€" }) }), {
    epochMs: 1767000000123,
    price: 1234567.89,
  }),
  varied("Count", object({ total: z.int() }), { total: Number.MAX_SAFE_INTEGER }),
  varied("Label", object({ "text-line": z.string(), class: z.boolean() }), {
    "text-line": 'Gärung <🍺> "1"',
    class: false,
  }),
  varied(
    "Gaps",
    object({
      empty: z.int().nullable(),
      cleared: z.int().nullish(),
      unset: z.int().nullish(),
      zero: z.int().optional(),
    }),
    { empty: null, cleared: null, zero: 0 },
  ),
  varied(
    "Settings",
    object({
      limits: z.object({ high: z.int() }).default({ high: 1 }),
      retries: z.int().default(3),
    }),
    { limits: { high: 2 }, retries: 0 },
  ),
  varied("Pump", object({ state: z.enum(["on", "off"]), power: z.enum(["mW", "MW"]) }), {
    state: "off",
    power: "MW",
  }),
  varied(
    "Gear",
    object({
      step: z.literal([1, 2]),
      mode: z.literal(["auto", 0]),
      side: z.union([z.literal("left"), z.literal("right")]),
    }),
    { step: 2, mode: 0, side: "right" },
  ),
  varied("Grid", object({ rows: z.array(z.array(z.number())) }), { rows: [[0.1], []] }),
  varied("Stock", object({ places: z.record(z.string(), place) }), {
    places: { ale: { room: "A" } },
  }),
  varied("Move", object({ from: place, to: place.nullable() }), {
    from: { room: "A" },
    to: { room: "B" },
  }),
  varied("Position", object({ at: z.tuple([z.number(), z.number()]) }), {
    at: [48.1372222, 11.5755555],
  }),
  varied("Row", object({ cells: z.tuple([z.string(), z.int(), place]) }), {
    cells: ["a", 1, { room: "A" }],
  }),
  varied("Series", object({ points: z.tuple([z.string()], z.number()) }), {
    points: ["a", 1.5, 2],
  }),
  varied("Command", jsonCodec(command), { kind: "close" }),
  varied("Plan", object({ steps: z.array(command) }), {
    steps: [{ kind: "open", percent: 5 }, { kind: "close" }],
  }),
  varied("Target", object({ level: z.union([z.string(), z.number()]) }), { level: 1234567.89 }),
  varied("Box", object({ size: sizes }), { size: { width: 1, height: 2 } }),
  varied("Both", jsonCodec(z.intersection(place, z.object({ floor: z.int() }))), {
    room: "A",
    floor: 2,
  }),
  varied("Recipe", jsonCodec(tree), { name: "a", parts: [{ name: "b", parts: [] }] }),
  varied("Formula", jsonCodec(formula), { op: "sum", terms: [{ op: "number", amount: 0.1 }] }),
  varied("Extra", object({ anything: z.json() }), { anything: { list: [1, null, "a"] } }),
  varied("Bottling", object({ at: z.iso.datetime() }), { at: at.toISOString() }),
  varied("Shift", object({ at: z.iso.datetime({ offset: true }), day: z.iso.date() }), {
    at: "2026-01-31T10:00:00+01:00",
    day: "2026-01-31",
  }),
  varied("Batch", object({ id: z.uuid() }), { id: "0198c5a2-7b3e-7c11-8f00-3d2f6a9b1c44" }),
  varied("Level", jsonCodec(z.number()), 1234567.89),
  varied("Valve", jsonSchemaCodec(draft7), { span: [0.1, 1234567.89] }),
  varied("Line", stringCodec, "grüß dich"),
  varied("Photo", msgpackCodec(z.object({ at: z.date(), data: z.instanceof(Uint8Array) })), {
    at,
    data,
  }),
  varied("Visits", cborCodec(z.object({ times: z.array(z.date()) })), { times: [at] }),
  varied("Meter", cborCodec(z.object({ total: z.bigint() }), { int64: "bigint" }), { total: wide }),
  varied(
    "Cask",
    avroCodec(
      record("Cask", {
        wood: { type: "enum", name: "Wood", symbols: ["oak", "ash"] },
        seal: "bytes",
        size: ["null", "int", "double"],
        tags: { type: "map", values: "float" },
        next: ["null", "Cask"],
      }),
    ),
    { wood: "ash", seal: data, size: { double: 1234567.89 }, tags: { a: 0.5 }, next: null },
  ),
  varied("Tick", avroCodec(record("Tick", { ns: "long" }), { int64: "bigint" }), { ns: -wide }),
  varied("Order", capnpCodec(order), { serial: 2n ** 64n - 1n, levels: [1, 255], casks: ["a"] }),
  varied(
    "Specimen",
    protobufCodec(SpecimenSchema),
    create(SpecimenSchema, {
      ...scalars,
      wide,
      wideCount: 1n,
      colour: 2,
      totals: { a: 1n },
      shape: { case: "radius", value: 0 },
      at: { seconds: 1769853600n, nanos: 123e6 },
    }),
    {
      ...scalars,
      wide: `${wide}`,
      wideCount: "1",
      colour: "COLOUR_BLACK",
      totals: { a: "1" },
      radius: 0,
      at,
    },
  ),
];
