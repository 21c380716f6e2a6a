/** Valid values of schemas that people write compile, and values that they forbid do not. */
import { Ajv } from "ajv";
import { Ajv2020 } from "ajv/dist/2020.js";
import { test } from "vitest";
import { jsonSchemaCodec } from "../../../src/codec/json-schema.ts";
import { expectCases } from "./cases.ts";

const [text, number] = [{ type: "string" }, { type: "number" }];
const object = (properties, more = {}) => ({ type: "object", properties, ...more });
const closed = { additionalProperties: false };
const draft07 = (schema) => jsonSchemaCodec(schema, { ajv: new Ajv({ strict: false }) });
const draft2020 = (schema) =>
  jsonSchemaCodec(
    { $schema: "https://json-schema.org/draft/2020-12/schema", ...schema },
    { ajv: new Ajv2020({ strict: false }) },
  );
// oxlint-disable-next-line unicorn/no-thenable -- a keyword of JSON Schema
const when = (condition, met, unmet = true) => ({ if: condition, then: met, else: unmet });
const kinds = Array.from({ length: 30 }, (_, at) => `kind${at}`);

test("types follow conditions, combinations, patterns and references", {
  tags: "long",
}, async () => {
  await expectCases({
    Conditional: {
      codec: draft07({
        ...object({ kind: { enum: ["tank", "keg"] } }, { required: ["kind"] }),
        ...when(
          { properties: { kind: { const: "tank" } } },
          { properties: { litres: number }, required: ["litres"] },
          { properties: { deposit: number } },
        ),
      }),
      valid: [
        { kind: "tank", litres: 9 },
        { kind: "keg", litres: "any", deposit: 1 },
      ],
      mistyped: [{ kind: "tank" }, { kind: "tank", litres: "9" }, { kind: "keg", deposit: "1" }],
    },
    ByKind: {
      codec: draft07({
        ...object({ kind: { enum: kinds }, data: { type: "object" } }, { required: ["kind"] }),
        allOf: kinds.map((kind) =>
          when(
            object({ kind: { const: kind } }),
            object({ data: object({ [kind]: number }, closed) }),
          ),
        ),
      }),
      valid: [{ kind: "kind29", data: { kind29: 1 } }],
      mistyped: [{ kind: "kind29", data: { kind28: 1 } }],
    },
    ManyConditions: {
      codec: draft2020({
        ...object({ id: number }, { unevaluatedProperties: false }),
        allOf: kinds.map((kind) =>
          when({ required: [kind] }, object({ [kind]: text, [`${kind}Size`]: number })),
        ),
      }),
      valid: [{}, { kind0: "a", kind29: "b", kind29Size: 1 }],
      mistyped: [{ id: "1" }],
    },
    Dependent: {
      codec: draft07(object({ card: text }, { dependencies: { card: object({ cvc: number }) } })),
      valid: [{ card: "a", cvc: 1 }, { cvc: "any" }],
      mistyped: [{ card: "a", cvc: "1" }],
    },
    Open: { codec: draft07(object({ a: text })), undeclared: [{ b: 1 }], mistyped: [{ a: 1 }] },
    Closed: { codec: draft07(object({ a: text }, closed)), valid: [{}], mistyped: [{ b: "" }] },
    Unevaluated: {
      codec: draft2020({
        allOf: [object({ a: text }), object({ b: number })],
        unevaluatedProperties: false,
      }),
      valid: [{ a: "", b: 1 }],
      mistyped: [{ a: "", c: 1 }],
    },
    Nested: {
      codec: draft07({
        allOf: [object({ in: object({ a: text }) }), object({ in: object({ b: number }) })],
      }),
      valid: [{ in: { a: "", b: 1 } }],
      mistyped: [{ in: { a: 1 } }, { in: { b: "" } }],
    },
    BesideChoice: {
      codec: draft07({
        ...object({ id: number }, { required: ["id"] }),
        oneOf: [object({ a: text }, { required: ["a"] }), { required: ["b"] }],
      }),
      valid: [
        { id: 1, a: "" },
        { id: 1, b: null },
      ],
      mistyped: [{ id: 1 }, { a: "" }],
    },
    Extensions: {
      codec: draft07(object({ size: number }, { patternProperties: { "^x-": text }, ...closed })),
      valid: [{ size: 1, "x-by": "me" }],
      mistyped: [{ sise: 1 }, { "x-by": 1 }],
    },
    Patterns: {
      codec: draft07(
        object({ size: number }, { patternProperties: { "^ab?$": text, "^ac*": text }, ...closed }),
      ),
      valid: [{ size: 1, a: "" }],
      mistyped: [{ a: true }],
    },
    PatternsAndChoice: {
      codec: draft07({
        type: "object",
        patternProperties: { "^a": number },
        anyOf: [object({ b: text }, { required: ["b"] }), { required: ["a"] }],
      }),
      valid: [{ a: 1 }],
      refused: [{ a: "" }],
    },
    Others: {
      codec: draft07(object({ size: number }, { additionalProperties: text })),
      valid: [{ size: 1, a: "" }],
      mistyped: [{ a: true }],
    },
    References: {
      codec: draft2020({
        $id: "https://example.org/root.json",
        ...object({
          byId: { $ref: "inner.json" },
          byAnchor: { $ref: "#size" },
          byUrl: { $ref: "https://example.org/root.json#/$defs/own" },
          inChoice: { $ref: "#/$defs/choice/oneOf/1" },
          elsewhere: { $ref: "#/components/a~1b" },
        }),
        components: { "a/b": number },
        $defs: {
          own: { $anchor: "size", ...number },
          choice: { oneOf: [text, number] },
          inner: {
            $id: "inner.json",
            ...object({ a: { $ref: "#/$defs/own" } }),
            $defs: { own: text },
          },
        },
      }),
      valid: [{ byId: { a: "" }, byAnchor: 1, byUrl: 1, inChoice: 1, elsewhere: 1 }],
      mistyped: [
        { byId: { a: 1 } },
        { byAnchor: "" },
        { byUrl: "" },
        { inChoice: "" },
        { elsewhere: "" },
      ],
      refused: [{ byId: { a: 1 } }, { byAnchor: "" }, { inChoice: "" }, { elsewhere: "" }],
    },
    Recursive: {
      codec: draft07({
        allOf: [object({ next: { $ref: "#" }, a: text }), object({ next: object({ b: number }) })],
      }),
      valid: [{ next: { next: { a: "", b: 1 } } }],
      mistyped: [{ next: { next: { b: "" } } }],
    },
    Coercing: {
      codec: jsonSchemaCodec(object({ a: number }), {
        ajv: new Ajv({ coerceTypes: true }),
        validate: "receive",
      }),
      tolerated: [{ a: "1" }],
      mistyped: [{ a: "1" }],
    },
  });
});
