import { readFile } from "node:fs/promises";
import { createFileRegistry, fromBinary } from "@bufbuild/protobuf";
import { FileDescriptorSetSchema, TimestampSchema } from "@bufbuild/protobuf/wkt";
import { McapIndexedReader, TempBuffer } from "@mcap/core";
import fc from "fast-check";
import { expect, test } from "vitest";
import { z } from "zod";
import { goldenEvents } from "../../../test/support/record/golden-events.ts";
import { reading, temporaryPath, writeChunks } from "../../../test/support/recording-files.ts";
import { protobufCodec } from "../../codec/protobuf.ts";
import { identityOf } from "../../core/schema-identity.ts";
import { viewerSchemaOf } from "./viewer-schema.ts";

/** The rules by which Lichtblick accepts a JSON Schema; see parseJsonSchema.ts in its mcap-support. */
function isAccepted(schema, place = "root") {
  if (place === "field" && Array.isArray(schema.oneOf)) {
    return schema.oneOf.every((each) => typeof each.const === "number");
  }
  if (schema.type === "object") {
    return Object.values(schema.properties ?? {}).every((field) => isAccepted(field, "field"));
  }
  if (place === "root") return false;
  if (schema.type === "array") {
    return place === "field" && schema.items !== undefined && isAccepted(schema.items, "item");
  }
  if (schema.type === "string" && schema.contentEncoding !== undefined) {
    return place === "field" && schema.contentEncoding === "base64";
  }
  return ["boolean", "string", "number", "integer"].includes(schema.type);
}

function simplified(schema) {
  const found = viewerSchemaOf(reading, { notation: "json-schema", text: JSON.stringify(schema) });
  return found && JSON.parse(new TextDecoder().decode(found.data));
}

const number = { type: "number" };
const string = { type: "string" };
const object = (properties) => ({ type: "object", properties });
const point = z.object({ x: z.int() }).meta({ id: "ViewerPoint" });
const tree = z.object({
  name: z.string(),
  get children() {
    return z.array(tree);
  },
});

test.each([
  ["a nullable field", z.object({ a: z.number().nullable() }), { a: number }],
  [
    "a union of types",
    z.object({ a: z.union([z.number(), z.string()]), b: z.string() }),
    { b: string },
  ],
  [
    "a union at the root",
    z.discriminatedUnion("kind", [
      z.object({ kind: z.literal("a"), a: z.number() }),
      z.object({ kind: z.literal("b"), b: z.string() }),
    ]),
    { kind: string, a: number, b: string },
  ],
  [
    "a nullable record",
    z.object({ a: z.record(z.string(), z.number()).nullable() }),
    { a: object({}) },
  ],
  ["a reference", z.object({ a: point }), { a: object({ x: number }) }],
  ["recursion", tree, { name: string }],
  [
    "a tuple",
    z.object({ a: z.tuple([z.number(), z.number()]) }),
    { a: { type: "array", items: number } },
  ],
  ["nested arrays and unknown", z.object({ a: z.number().array().array(), b: z.unknown() }), {}],
  ["an encoding", z.object({ a: z.base64().array() }), { a: { type: "array", items: string } }],
])("a viewer accepts %s only when simplified", (_, type, properties) => {
  const schema = z.toJSONSchema(type);
  expect(isAccepted(schema)).toBe(false);
  expect(simplified(schema)).toEqual(object(properties));
  expect(isAccepted(simplified(schema))).toBe(true);
});

test("a root that is no object gets no schema, which a viewer accepts for JSON", () => {
  for (const type of [z.number(), z.string().array(), z.unknown()]) {
    expect(simplified(z.toJSONSchema(type))).toBeUndefined();
  }
  expect(viewerSchemaOf(reading, { notation: "json-schema", text: "{" })).toBeUndefined();
});

test("whatever a sender announces, the viewer's schema is accepted", () => {
  const types = ["object", "array", "string", "null", "integer", ["number", "null"], 7];
  const { node } = fc.letrec((tie) => ({
    node: fc.oneof(
      { maxDepth: 4 },
      fc.jsonValue({ maxDepth: 1 }),
      fc.record(
        {
          type: fc.constantFrom(...types),
          properties: fc.dictionary(fc.constantFrom("a", "b", "__proto__"), tie("node")),
          items: tie("node"),
          oneOf: fc.array(tie("node"), { maxLength: 2 }),
          $ref: fc.constantFrom("#", "#/properties/a", "#/none", "other.json"),
        },
        { requiredKeys: [] },
      ),
    ),
  }));
  fc.assert(fc.property(node, (a) => isAccepted(simplified(object({ a })))));
});

test("references that double at each level do not expand without end", () => {
  const $defs = Array.from({ length: 60 }, (_, at) => {
    const next = { $ref: `#/$defs/${at + 1}` };
    return object({ a: next, b: next, c: next, d: next });
  });
  expect(JSON.stringify(simplified({ $ref: "#/$defs/0", $defs })).length).toBeLessThan(1e6);
});

test("protobuf gets a binary FileDescriptorSet", () => {
  const codec = protobufCodec(TimestampSchema);
  const announced = identityOf(codec).schema;
  const { name, encoding, data } = viewerSchemaOf(`dev.Time.${codec.name}`, announced);
  expect(encoding).toBe("protobuf");
  const registry = createFileRegistry(fromBinary(FileDescriptorSetSchema, data));
  expect(registry.getMessage(name).fields.map((field) => field.name)).toEqual(["seconds", "nanos"]);
});

test("a topic's first channel in the summary has a schema, although a message preceded it", async () => {
  const path = await temporaryPath();
  await writeChunks(path, goldenEvents);
  const readable = new TempBuffer(Uint8Array.from(await readFile(path)));
  const { channelsById, schemasById } = await McapIndexedReader.Initialize({ readable });
  const channels = [...channelsById.values()].filter(({ topic }) => topic === reading);
  expect(channels.map(({ schemaId }) => schemaId !== 0)).toEqual([true, false]);
  const schemas = [...schemasById.values()].map(({ data }) => new TextDecoder().decode(data));
  expect(schemas.map((text) => isAccepted(JSON.parse(text)))).toEqual([true, true]);
});
