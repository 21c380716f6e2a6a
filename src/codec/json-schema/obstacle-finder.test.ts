import { Ajv2020 } from "ajv/dist/2020.js";
import { describe, expect, test } from "vitest";
import * as z from "zod";
import { meetings } from "../../../test/support/schema-changes.ts";
import { cborCodec } from "../cbor.ts";
import { compareSchemas } from "../compare-schemas.ts";
import { compressedCodec } from "../compressed.ts";
import { jsonCodec } from "../json.ts";
import { jsonSchemaCodec } from "../json-schema.ts";
import { msgpackCodec } from "../msgpack.ts";
import { judgeSchema } from "../schema-verdict.ts";

const number = z.number();
const optional = number.optional();
const inUnit = (unit: string): z.ZodNumber => z.number().meta({ unit });
const json = (shape) => jsonCodec(shape instanceof z.ZodType ? shape : z.object(shape));
const kindOf = (reader, writer, value): string | undefined =>
  judgeSchema(reader, writer.schema).findingOf?.(writer.encode(value)).kind;
const variant = (kind: z.ZodType, unit: string) => z.object({ kind, a: inUnit(unit) });
const tree = (unit: string): z.ZodType => {
  const node = z.object({ next: z.lazy(() => node).optional(), a: inUnit(unit).optional() });
  return node;
};

// biome-ignore format: a table
test.each([
  ["an optional field", (unit) => ({ a: inUnit(unit).optional() }), {}, { a: 0 }],
  ["a nullable field", (unit) => ({ a: number.nullable().meta({ unit }) }), { a: null }, { a: 1 }],
  ["an element", (unit) => z.array(z.object({ a: inUnit(unit).optional() })), [{}, {}], [{}, { a: 1 }]],
  ["a record", (unit) => z.record(z.string(), inUnit(unit)), {}, { "*": 1 }],
  ["a recursive type", tree, { next: { next: {} } }, { next: { next: { a: 1 } } }],
  ["a default", (unit) => ({ b: z.object({ a: inUnit(unit).default(1) }).optional() }), {}, { b: {} }],
  ["a computed default", (unit) => ({ b: z.object({ a: inUnit(unit).default(Math.random) }).optional() }), {}, { b: {} }],
  ["the parent's default", (unit) => ({ b: z.object({ a: inUnit(unit).optional() }).default({ a: 1 }) }), { b: {} }, {}],
  ["a tagged variant", (unit) => z.union([variant(z.enum(["x", "y"]), "K"), variant(z.literal("z"), unit)]),
    { kind: "y", a: 1 }, { kind: "z", a: 1 }],
  ["an untagged variant", (unit) => z.union([z.object({ b: number }), z.object({ a: inUnit(unit) })]), { b: 1 }, { a: 1 }],
])("another unit in %s affects only the values that have it", (_, shapeIn, right, wrong) => {
  const [reader, writer] = [json(shapeIn("l")), json(shapeIn("hl"))];
  expect([right, wrong].map((value) => kindOf(reader, writer, value))).toEqual(["compatible", "mismatch"]);
});

// biome-ignore format: a table
test.each([
  ["another default", { a: number.default(1) }, { a: number.default(2) }, { a: 1 }, {}],
  ["another constant time", { a: number.default(1.7e12) }, { a: number.default(1.8e12) }, { a: 1 }, {}],
  ["a rename", { a: optional }, { b: optional }, {}, { b: 1 }],
  ["a rename with a default", { o: z.object({ a: number.default(1) }).optional() },
    { o: z.object({ b: number.default(2) }).optional() }, {}, { o: {} }],
  ["a successor", { a: number.default(1) }, { a: optional, b: optional, c: optional }, { a: 2, b: 2 }, { c: 2 }],
  ["a successor of a computed default", { a: number.default(Date.now) }, { b: z.string().optional() }, {}, { b: "" }],
  ["a wider range with a fallback", { a: number.max(9).catch(0) }, { a: number }, { a: 9 }, { a: 10 }],
  ["a renamed enum value", { a: z.enum(["x", "y"]).catch("x") }, { a: z.enum(["x", "z"]) }, { a: "x" }, { a: "z" }],
  ["an unknown unit beside another unit", { a: inUnit("l").optional(), b: inUnit("SG").optional() },
    { a: inUnit("hl").optional(), b: inUnit("°P").optional() }, {}, { b: 1 }],
])("%s makes only some values doubtful", (_, taken, sent, right, wrong) => {
  const [reader, writer] = [json(taken), json(sent)];
  expect([right, wrong].map((value) => kindOf(reader, writer, value))).toEqual(["compatible", "doubtful"]);
});

test.each([
  ["MessagePack", msgpackCodec],
  ["CBOR", cborCodec],
  [
    "ajv",
    (schema) =>
      jsonSchemaCodec(z.toJSONSchema(schema), { ajv: new Ajv2020({ keywords: ["unit"] }) }),
  ],
  ["gzip", (schema) => compressedCodec(jsonCodec(schema), "gzip", { thresholdBytes: 0 })],
])("judges the payloads of %s", (_, codecOf) => {
  const [reader, writer] = ["l", "hl"].map((unit) =>
    codecOf(z.object({ a: inUnit(unit).optional(), note: z.string() })),
  );
  const note = "x".repeat(200);
  expect(kindOf(reader, writer, { note })).toBe("compatible");
  expect(kindOf(reader, writer, { note, a: 1 })).toBe("mismatch");
});

describe("the worst finding applies", () => {
  const harmful = meetings.filter(
    ({ title, outcome }) => /JSON|MessagePack|CBOR/.test(title) && "path" in outcome,
  );
  test.each(harmful)("to $title", ({ reader, writer, outcome }) => {
    expect(kindOf(reader.codec(), writer.codec(), writer.value)).toBe(outcome.kind);
  });

  test.each(["{", "5", '{"a":"text"}'])("to the invalid payload %s", (text) => {
    const { findingOf } = judgeSchema(json(tree("l")), json(tree("hl")).schema);
    expect(findingOf(Buffer.from(text)).kind).toBe("mismatch");
  });

  const branch = (next: object): object => ({
    type: "object",
    properties: { next, a: { type: "number", unit: "hl" } },
  });
  test.each([
    ["exponential", { anyOf: [branch({ $ref: "#" }), branch({ $ref: "#" })] }],
    ["endless", branch({ $ref: "#", default: {} })],
  ])("if the search is %s", (_, schema) => {
    const writer = { notation: "json-schema", text: JSON.stringify(schema) };
    const payload = Buffer.from(`${'{"next":'.repeat(50)}{}${"}".repeat(50)}`);
    expect(judgeSchema(json(tree("l")), writer).findingOf(payload).kind).toBe("mismatch");
  });
});

test("a tag with a fallback does not keep a new variant out", () => {
  const heat = variant(z.enum(["x", "y"]).catch("x"), "°C");
  const writer = json(z.union([variant(z.literal("z"), "bar"), heat]));
  expect(kindOf(json(heat), writer, { kind: "z", a: 1 })).toBe("mismatch");
});

const patternProperties = { "^a": { type: "number" }, "^b": { type: "string" } };

// biome-ignore format: a table
test.each([
  ["a new field beside a custom check", json({ a: z.custom() }), json({ a: z.custom(), b: optional })],
  ["a record for a loose object", json(z.looseObject({})), json(z.record(z.string(), z.unknown()))],
  ["a title beside two name patterns", jsonSchemaCodec({ type: "object", patternProperties }),
    jsonSchemaCodec({ type: "object", patternProperties, title: "A" })],
])("%s is no obstacle", (_, one, other) => {
  expect(compareSchemas(one.schema, other.schema)).toEqual([]);
  expect(compareSchemas(other.schema, one.schema)).toEqual([]);
});
