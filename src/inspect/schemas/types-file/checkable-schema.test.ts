import { expect, test } from "vitest";
import { checkablePartOf } from "./checkable-schema.ts";

function checkable(schema) {
  const { schema: kept, unchecked } = checkablePartOf(JSON.stringify(schema));
  return { kept, unchecked };
}

const unchecked = ["additionalProperties", "patternProperties"];

test("patterns for names are omitted if one is invalid, with what holds for all other names", () => {
  const schema = { type: "object", patternProperties: { "^x\\-": {}, "^y": {} } };
  expect(checkable({ ...schema, additionalProperties: false })).toEqual({
    kept: { type: "object" },
    unchecked,
  });
  expect(checkable(schema)).toEqual({ kept: { type: "object" }, unchecked: ["patternProperties"] });
});

test("patterns for names are omitted beside names, and never tried with them", () => {
  const properties = { b: { type: "string" } };
  const patternProperties = { "^a": { type: "number" } };
  const additionalProperties = false;
  const schema = { properties, patternProperties, additionalProperties };
  expect(checkable(schema)).toEqual({ kept: { properties }, unchecked });
  const apart = [
    { patternProperties, additionalProperties },
    { properties, additionalProperties },
  ];
  for (const kept of apart) expect(checkable(kept)).toEqual({ kept, unchecked: [] });
});

test("a reference may have any number of steps", () => {
  const schema = { $ref: `#${"/items".repeat(50_000)}` };
  expect(checkable(schema)).toEqual({ kept: {}, unchecked: ["$ref"] });
});
