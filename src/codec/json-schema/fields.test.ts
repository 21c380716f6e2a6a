import fc from "fast-check";
import { expect, test } from "vitest";
import { readFields } from "./fields.ts";
import { lookUp } from "./subschema.ts";

const read = (schema) => readFields({ notation: "json-schema", text: JSON.stringify(schema) });

test("a reference is a JSON pointer to a schema among the document's own members", () => {
  const $defs = { "a/b~": { a: 1 }, é: { b: 1 }, "50%": { c: 1 }, "x%20y": { d: 1 }, no: false };
  const root = { $defs, anyOf: [true], nothing: null };
  const found = ["a~1b~0", "%C3%A9", "50%", "x%20y", "no"].map((id) =>
    lookUp(root, `#/$defs/${id}`),
  );
  expect(found).toEqual(Object.values($defs));
  expect([lookUp(root, "#"), lookUp(root, "#/anyOf/0")]).toEqual([root, true]);
  for (const reference of ["#/__proto__", "#/nothing", "#/anyOf", "#name", "other#/$defs", "", 5]) {
    expect(lookUp(root, reference)).toBeUndefined();
  }
});

test("allOf combines fields, required names and the narrowest limits", () => {
  const root = read({
    allOf: [
      { $ref: "#/$defs/base" },
      { properties: { a: { minimum: 5, maximum: 20 }, b: {} }, required: ["b"] },
    ],
    $defs: {
      base: { properties: { a: { type: "number", minimum: 0, maximum: 9 } }, required: ["a"] },
    },
  });
  expect([...root.fields().keys()].sort()).toEqual(["a", "b"]);
  expect(root.required.toSorted()).toEqual(["a", "b"]);
  expect(root.fields().get("a").keywords).toEqual({ type: "number", minimum: 5, maximum: 9 });
});

test("a union with null has the type and range of its other branch; other unions have none", () => {
  const number = { type: "number", minimum: 1 };
  const nullable = read({ anyOf: [{ type: "null" }, number] });
  expect([nullable.types, nullable.isNullable, nullable.keywords.minimum]).toEqual([
    ["number"],
    true,
    1,
  ]);
  const either = read({ anyOf: [number, { type: "string" }] });
  expect([either.types, either.isNullable, either.keywords.minimum]).toEqual([
    [],
    false,
    undefined,
  ]);
});

test("a union of constants is an enumeration, however long", () => {
  const values = Array.from({ length: 200 }, (_, index) => `v${index}`);
  const oneOf = values.map((value) => ({ const: value }));
  expect(read({ anyOf: [{ oneOf }, { type: "null" }] }).keywords.enum).toEqual(values);
  expect(read({ oneOf: [...oneOf, { type: "number" }] }).keywords.enum).toBeUndefined();
});

test("a path leads into unions, records and tuples, which list no fields", () => {
  const metres = { type: "number", unit: "m" };
  const union = read({ oneOf: [{ properties: { a: {} } }, { properties: { b: metres } }] });
  expect([union.fields().size, union.at(["a"]).unit, union.at(["b"]).unit]).toEqual([
    0,
    undefined,
    "m",
  ]);
  expect(read({ additionalProperties: metres }).at(["any"]).unit).toBe("m");
  const tuple = read({ type: "array", prefixItems: [{}, metres] });
  expect([tuple.at(["0"]).unit, tuple.at(["1"]).unit]).toEqual([undefined, "m"]);
  expect(read({ unit: "m", properties: { 0: {} } }).at(["0"]).unit).toBeUndefined();
});

test("another notation has no fields, and a malformed or cyclic schema declares nothing", () => {
  expect(readFields({ notation: "avro", text: "{}" })).toBeUndefined();
  expect(readFields({ notation: "json-schema", text: "{" }).variants).toEqual([]);
  expect(read({ $ref: "#", allOf: [{ $ref: "#" }], anyOf: [{ $ref: "#" }] }).types).toEqual([]);
  const name = fc.constantFrom(
    "$ref",
    "allOf",
    "anyOf",
    "properties",
    "items",
    "type",
    "required",
    "unit",
  );
  const { schema } = fc.letrec((tie) => ({
    schema: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(null, true, 1, "#", "#/items", "null"),
      fc.array(tie("schema"), { maxLength: 3 }),
      fc.dictionary(name, tie("schema"), { maxKeys: 4 }),
    ),
  }));
  fc.assert(
    fc.property(schema, (each) => {
      const root = read(each);
      for (const field of [root, root.at(["items", "0"]), ...root.fields().values()]) {
        expect([...field.types, ...field.required].every((text) => typeof text === "string")).toBe(
          true,
        );
      }
    }),
  );
});

test("a value has the unit of its variant, and none if it fits variants that disagree", () => {
  const variant = (name, list) => ({ required: [name], properties: { list } });
  const element = read({
    anyOf: [
      variant("a", { type: "array", unit: "m", items: { type: "number" } }),
      variant("b", { type: "array", items: { type: "number", unit: "s" } }),
      variant("c", { type: "array", items: { type: "number" } }),
    ],
  }).at(["list", "0"]);
  expect([element.unit, element.units.toSorted()]).toEqual([undefined, ["m", "s"]]);
  const tags = [{ a: 1 }, { b: 1 }, { c: 1 }, { a: 1, b: 1 }, {}];
  const units = tags.map((tag) => element.unitIn({ ...tag, list: [1] }));
  expect(units).toEqual(["m", "s", undefined, undefined, undefined]);
});

test("a text beside a number does not get its unit", () => {
  const field = read({ anyOf: [{ type: "string" }, { type: "number", unit: "m" }] });
  expect([field.unit, field.unitIn(1), field.unitIn("none")]).toEqual(["m", "m", undefined]);
});
