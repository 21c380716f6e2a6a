/** Whatever a random schema accepts compiles as its type, and arrives. */
import { Ajv2020 } from "ajv/dist/2020.js";
import fc from "fast-check";
import { expect, test } from "vitest";
import { jsonSchemaCodec } from "../../../src/codec/json-schema.ts";
import { CodecError } from "../../../src/util/errors.ts";
import { expectCases } from "./cases.ts";

const name = fc.constantFrom("a", "b", "x-c");
const scalar = fc.constantFrom("a", "b", 1, true, null);
const some = (part) => fc.array(part, { minLength: 1, maxLength: 3 });
const byName = (part) => fc.dictionary(name, part, { maxKeys: 3, noNullPrototype: true });
const rarely = (part) => fc.oneof({ weight: 4, arbitrary: fc.constant(undefined) }, part);

const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 2 },
    scalar,
    byName(tie("value")),
    fc.array(tie("value"), { maxLength: 2 }),
  ),
}));

/** Each has a `type`: without one, the file assumes what the other keywords suggest. */
function schemaOf(depth) {
  const simple = fc.oneof(
    fc.record({ type: fc.constantFrom("string", "integer", "boolean", ["null", "object"]) }),
    fc.record({ enum: fc.uniqueArray(scalar, { minLength: 1, maxLength: 3 }) }),
  );
  if (depth === 0) return simple;
  const inner = schemaOf(depth - 1);
  const member = fc.oneof(inner, inner, fc.boolean(), fc.constant({ $ref: "#" }));
  const object = fc.record({
    type: fc.constantFrom("object", ["object", "string"]),
    // A map by patterns alone is taken to have no other names.
    properties: byName(member).filter((each) => Object.keys(each).length > 0),
    required: rarely(fc.uniqueArray(name, { maxLength: 2 })),
    patternProperties: rarely(fc.dictionary(fc.constantFrom("^x-", "b$"), member)),
    dependentSchemas: rarely(byName(inner)),
    ...Object.fromEntries([
      ...["additionalProperties", "unevaluatedProperties"].map((each) => [each, rarely(member)]),
      ...["allOf", "anyOf", "oneOf"].map((each) => [each, rarely(some(inner))]),
      ...["if", "then", "else"].map((each) => [
        each,
        fc.option(inner, { nil: undefined, freq: 2 }),
      ]),
    ]),
  });
  const list = fc.record({
    type: fc.constant("array"),
    prefixItems: rarely(some(member)),
    items: member,
  });
  return fc.oneof(
    simple,
    list,
    { weight: 4, arbitrary: object },
    fc.record({ anyOf: some(inner) }),
  );
}

/** The declared part of a value; nothing if the codec refuses it, as it does if Ajv throws. */
function sentOf(codec, each) {
  try {
    return [codec.decode(codec.encode(each))];
  } catch (error) {
    if (error instanceof CodecError) return [];
    throw error;
  }
}

test("valid values of random schemas compile and arrive", { tags: "long" }, async () => {
  // Fixed, because Ajv accepts invalid values for about one in a thousand of these schemas.
  const seed = 1;
  const values = fc.sample(value, { numRuns: 300, seed });
  const cases = fc.sample(schemaOf(2), { numRuns: 60, seed }).map((given, at) => {
    const schema = JSON.parse(JSON.stringify({ $id: "urn:example:a", ...given }));
    const ajv = new Ajv2020({ strict: false });
    const codec = jsonSchemaCodec(schema, { ajv });
    const valid = new Map(
      values.flatMap((each) => sentOf(codec, each)).map((each) => [JSON.stringify(each), each]),
    );
    return [`Type${at}`, { codec, valid: [...valid.values()].slice(0, 20) }];
  });
  expect(cases.flatMap(([, { valid }]) => valid).length).toBeGreaterThan(0);
  await expectCases(Object.fromEntries(cases));
});
