/** A file must load whatever the schemas of others are. */
import fc from "fast-check";
import { expect, test } from "vitest";
import { tries } from "../../../../test/support/tries.ts";
import { avroCodec } from "../../../codec/avro.ts";
import { jsonSchemaCodec } from "../../../codec/json-schema.ts";
import { declareAvro } from "./avro-types.ts";
import { checkablePartOf } from "./checkable-schema.ts";
import { Declarations } from "./declarations.ts";
import { Names } from "./identifiers.ts";

const oddities = fc.constantFrom<unknown>(
  ...[null, true, -1, 0.5, 3, "", "a", "^a", "(", "string", "object", "#", "#/$defs/a", "b.json"],
  ...[[], ["a", "a"], ["string", "null"], [1], {}, { a: 1 }, { a: {} }, { "^a": {} }, [{}]],
);

test("what is left of any JSON Schema compiles", () => {
  const keywords = fc.constantFrom(
    ..."$ref $defs $id $anchor $async definitions type enum const properties patternProperties".split(
      " ",
    ),
    ..."additionalProperties additionalItems required items prefixItems minItems maxItems".split(
      " ",
    ),
    ..."uniqueItems minimum maximum exclusiveMinimum multipleOf minLength pattern format".split(
      " ",
    ),
    ..."anyOf allOf oneOf not if then else contains minContains nullable propertyNames".split(" "),
    ..."unevaluatedProperties dependencies dependentRequired discriminator instanceOf $schema".split(
      " ",
    ),
  );
  const { part } = fc.letrec((tie) => ({
    part: fc.dictionary(
      keywords,
      fc.oneof(
        { maxDepth: 3 },
        oddities,
        tie("part"),
        fc.array(tie("part"), { maxLength: 2 }),
        fc.dictionary(fc.constantFrom("a", "b"), tie("part")),
      ),
      { maxKeys: 5 },
    ),
  }));
  fc.assert(
    fc.property(part, (given) => {
      const { schema } = checkablePartOf(JSON.stringify(given));
      const $schema = "https://json-schema.org/draft/2020-12/schema";
      expect(() => jsonSchemaCodec({ $schema, ...schema })).not.toThrow();
    }),
    { numRuns: tries(400) },
  );
});

test.each([
  [{ a: { $ref: "#/$defs/a" } }],
  [{ a: { $ref: "#/$defs/b" }, b: { $ref: "#/$defs/a" } }],
  [{ a: { anyOf: [{ $ref: "#/$defs/b" }] }, b: { allOf: [{ $ref: "#/$defs/a/anyOf/0" }] } }],
  [{ a: { $ref: "#/$defs/b/allOf/0" }, b: { allOf: [{ anyOf: [{ $ref: "#/$defs/b" }] }] } }],
])("references in a loop fill no stack, and the rest is checked: %j", ($defs) => {
  const given = { properties: { a: { $ref: "#/$defs/a" } }, required: ["a"], $defs };
  const { schema, unchecked } = checkablePartOf(JSON.stringify(given));
  const codec = jsonSchemaCodec({
    $schema: "https://json-schema.org/draft/2020-12/schema",
    ...schema,
  });
  expect(codec.decode(codec.encode({ a: 1 }))).toEqual({ a: 1 });
  expect(() => codec.encode({})).toThrow("required");
  expect(unchecked).toEqual(["$ref"]);
});

test("what is left of any schema of Avro makes a codec", () => {
  const names = fc.constantFrom("A", "B", "x.A", "int", "null", "string", "a-b", "", "union");
  const { part } = fc.letrec((tie) => ({
    part: fc.oneof(
      { maxDepth: 4 },
      fc.constantFrom("null", "int", "long", "string", "bytes", "A", "B", "x.A"),
      fc.array(tie("part"), { maxLength: 3 }),
      fc.record({ type: fc.constant("array"), items: tie("part") }),
      fc.record({ type: fc.constant("map"), values: tie("part") }),
      fc.record({ type: fc.constant("fixed"), name: names, size: fc.integer({ min: -1, max: 4 }) }),
      fc.record({
        type: fc.constant("enum"),
        name: names,
        symbols: fc.array(names, { maxLength: 3 }),
        default: oddities,
      }),
      fc.record(
        {
          type: fc.constantFrom("record", "error"),
          name: names,
          namespace: fc.oneof(names, oddities),
          aliases: oddities,
          fields: fc.array(fc.record({ name: names, type: tie("part"), default: oddities }), {
            maxLength: 3,
          }),
        },
        { requiredKeys: ["type", "name", "fields"] },
      ),
      fc.record({
        type: tie("part"),
        logicalType: fc.constantFrom("decimal", "date", 5),
        precision: oddities,
      }),
    ),
  }));
  let madeCount = 0;
  fc.assert(
    fc.property(part, (given) => {
      const schema = declareAvro(new Declarations(new Names()), "Root", JSON.stringify(given), []);
      if (schema === undefined) return;
      madeCount += 1;
      expect(() => avroCodec(schema)).not.toThrow();
    }),
    { numRuns: tries(3000) },
  );
  expect(madeCount).toBeGreaterThan(tries(3000) / 20);
});

test("a record of Avro that refers to itself makes a codec, also with a logical type", () => {
  const field = { name: "next", type: { type: "A", logicalType: "decimal" } };
  const given = { type: "record", name: "x.A", namespace: "y", fields: [field] };
  const schema = declareAvro(new Declarations(new Names()), "Root", JSON.stringify(given), []);
  expect(() => avroCodec(schema)).not.toThrow();
});
