/** The written file compiles whatever names, text and schemas others have. */
import { randomInt } from "node:crypto";
import fc from "fast-check";
import { SyntaxKind, tokenToString } from "typescript";
import { expect, test } from "vitest";
import { messageSchema } from "../../../src/codec/protobuf.ts";
import { isTopic } from "../../../src/core/topic.ts";
import { typesFile } from "../../../src/inspect/schemas/types-file/types-file.ts";
import { tries } from "../../support/tries.ts";
import { writeTypes } from "./written-file.ts";

const protobuf = `// Kind
syntax = "proto3";
import "google/protobuf/timestamp.proto";
message Kind {
  google.protobuf.Timestamp at = 1;
}
`;
/** Types that need all that a file can import. */
const kinds = [
  { topic: "dev.kinds.Json.json", notation: "json-schema", text: '{"type":"string"}' },
  { topic: "dev.kinds.Avro.avro", notation: "avro", text: '"int"' },
  { topic: "dev.kinds.Protobuf.protobuf", notation: "protobuf", text: protobuf },
  {
    topic: "dev.kinds.Capnp.capnp",
    notation: "capnp",
    text: "struct Kind {  # 0 words, 1 pointers\n  name :Text;  # pointer 0\n}",
  },
  ...["json", "msgpack", "cbor_gzip", "bytes", "string_UTF-8", "pickle"].map((codec) => ({
    topic: `dev.kinds.Plain.${codec}`,
  })),
];

test("no name of others is one that the file uses itself, or that the compiler takes", async () => {
  const tokens = Array.from({ length: SyntaxKind.LastKeyword + 1 }, (_, at) => tokenToString(at));
  const words = [
    ...tokens.slice(SyntaxKind.FirstKeyword),
    ...typesFile(kinds, { messageSchema }).match(/[A-Za-z_]\w*/g),
    "__esModule",
  ];
  const text = '{"properties":{"a":{"$ref":"#/$defs/A"}},"$defs":{"A":{"$ref":"#"}}}';
  const ofItself = { notation: "json-schema", text };
  const types = words.map((word) => ({ topic: `others.${word}.json`, ...ofItself }));
  const namespaces = words.map((word) => ({ topic: `${word}.A.pickle` }));
  const other = typesFile([...kinds, ...namespaces], { messageSchema });
  const { faults } = await writeTypes([...kinds, ...types], other);
  expect(faults).toBe("");
});

test("types that contain themselves, and combinations of many, compile with each codec", async () => {
  const self = { $ref: "#" };
  const one = { type: "number" };
  const choices = Array.from({ length: 20 }, (_, at) => ({
    anyOf: ["a", "b"].map((name) => ({ type: "object", properties: { [`${name}${at}`]: one } })),
  }));
  const schemas = [
    { anyOf: [{ type: "null" }, { type: "array", prefixItems: [one, self], minItems: 2 }] },
    { anyOf: [{ type: "null" }, { type: "array", prefixItems: [self], items: false }] },
    { anyOf: [{ type: "null" }, { type: "array", prefixItems: [one], items: self }] },
    { anyOf: [{ type: "null" }, { type: "array", items: self }] },
    { anyOf: [{ type: "null" }, { type: "object", additionalProperties: self }] },
    { type: "object", properties: { next: { type: "array", prefixItems: [self, one] } } },
    { allOf: choices },
    { properties: { a: { $ref: "#/$defs/a" } }, $defs: { a: { $ref: "#/$defs/a" } } },
    { $ref: "#/$defs/a", $defs: { a: { $ref: "#/$defs/b" }, b: { $ref: "#/$defs/a" } } },
    {
      anyOf: [{ type: "array", items: { $ref: "#/$defs/a" } }, { $ref: "#/$defs/a" }],
      $defs: { a: { anyOf: [self, one] } },
    },
  ];
  const types = schemas.flatMap((schema, at) =>
    ["json", "msgpack", "cbor", "cbor_gzip"].map((codec) => ({
      topic: `dev.Type${at}.${codec}`,
      notation: "json-schema",
      text: JSON.stringify({ $schema: "https://json-schema.org/draft/2020-12/schema", ...schema }),
    })),
  );
  expect((await writeTypes(types)).faults).toBe("");
});

test("names and text of others stay names and text", async () => {
  const text = fc.oneof(
    fc.string({ unit: "binary" }),
    fc.constantFrom(
      "*/ }",
      "${a}",
      "@ts-ignore",
      "\u2028",
      "\u202e",
      "__proto__",
      "constructor",
      "toString",
      "a b",
    ),
  );
  const part = fc.oneof(
    fc.constantFrom(
      "class",
      "Neuron",
      "string",
      "Date",
      "Record",
      "a-b",
      "1",
      "größe",
      "@ts-nocheck",
      "Door",
      "door",
    ),
    fc.string({ unit: "binary", minLength: 1, maxLength: 5 }),
  );
  const topic = fc
    .tuple(part, part, fc.constantFrom("json", "msgpack", "pickle", "string_UTF-8"))
    .map((parts) => parts.join("."))
    .filter(isTopic);
  const { schema } = fc.letrec((tie) => ({
    schema: fc.oneof(
      { maxDepth: 3 },
      fc.record({
        type: fc.constantFrom("string", "integer", ["null", "string"]),
        description: text,
      }),
      fc.record({
        enum: fc.array(fc.oneof(text, fc.integer(), fc.constant(null)), { minLength: 1 }),
      }),
      fc.record({
        $ref: fc.constantFrom("#", "#/$defs/a%20b", "#/$defs/class", "#/$defs/none", "other.json"),
      }),
      fc.record({ type: fc.constant("array"), items: tie("schema") }),
      fc.record({ anyOf: fc.array(tie("schema"), { minLength: 1, maxLength: 3 }) }),
      fc.record({ allOf: fc.array(tie("schema"), { minLength: 1, maxLength: 3 }) }),
      fc.record(
        {
          type: fc.constant("object"),
          description: text,
          properties: fc.dictionary(text, tie("schema"), { maxKeys: 4 }),
          required: fc.array(text, { maxLength: 2 }),
          additionalProperties: fc.oneof(fc.boolean(), tie("schema")),
          $defs: fc.record({ "a b": tie("schema"), class: tie("schema") }),
        },
        { requiredKeys: ["type"] },
      ),
    ),
  }));
  const known = fc.record({
    topic,
    notation: fc.constant("json-schema"),
    text: schema.map((each) => JSON.stringify(each)),
  });
  // One file with many of them, as the compiler reads all of plexo for each.
  const seed = fc.readConfigureGlobal().seed ?? randomInt(2 ** 31);
  const types = fc.sample(known, { numRuns: tries(200), seed });
  const { text: file, faults } = await writeTypes(types);
  expect(faults, `seed ${seed}`).toBe("");
  expect(file, `seed ${seed}`).not.toContain("no schema that can be read");
  expect(typesFile([...types].reverse())).toBe(file);
});
