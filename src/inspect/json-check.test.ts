import { expect, test } from "vitest";
import { z } from "zod";
import { JsonCheck, matchNow } from "./json-check.ts";

function check(schema: object, value: unknown): string[] {
  const { misfits } = new JsonCheck(JSON.stringify(schema)).verdictOf(value, matchNow);
  return misfits.map(({ pointer, reason }) => `${pointer} ${reason}`.trim());
}

const tree = z.object({
  n: z.int(),
  get parts() {
    return z.array(tree).optional();
  },
});
const shape = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("box"), side: z.number() }),
  z.object({ kind: z.literal("ball"), radius: z.number(), unit: z.string() }),
]);

test.each([
  [z.object({ "a/b": z.string() }), { "a/b": "", c: 1 }, {}, "/a~1b is required"],
  [z.object({ valueOf: z.null() }), { valueOf: null }, {}, "/valueOf is required"],
  [z.strictObject({}), {}, { constructor: 1 }, "/constructor is not allowed"],
  [z.object({}), {}, [], "must be of type object"],
  [
    tree,
    { n: 1, parts: [{ n: 2 }] },
    { n: 1, parts: [{ n: 0.5 }] },
    "/parts/0/n must be of type integer",
  ],
  [shape, { kind: "box", side: 1 }, { kind: "ball", side: 1, unit: "" }, "/radius is required"],
  [z.string().nullable(), null, 1, /^must be of type string.* null$/],
  [z.enum(["a", "b"]), "b", "c", 'must be "a" or "b"'],
  [z.number().positive(), 0.1, 0, "must be greater than 0"],
  [z.number().max(3), 3, 4, "must be at most 3"],
  [z.number().multipleOf(0.01), 19.99, 0.001, "must be a multiple of 0.01"],
  [z.string().min(2), "ab", "a", "must have at least 2 characters"],
  [z.string().regex(/^a{$/), "a{", "b", "must match ^a{$"],
  [z.array(z.null()).max(1), [null], [null, null], "must have at most 1 items"],
  [z.tuple([z.string()], z.number()), ["", 1], ["", ""], "/1 must be of type number"],
  [z.record(z.string().max(1), z.number()), { a: 1 }, { ab: 1 }, "/ab is not allowed"],
])("the schemas of zod: %#", (type, good, bad, misfit) => {
  const schema = z.toJSONSchema(type, { io: "input" });
  expect([good, bad].map((each) => type.safeParse(each).success)).toEqual([true, false]);
  expect(check(schema, good)).toEqual([]);
  expect(check(schema, bad)).toEqual([
    typeof misfit === "string" ? misfit : expect.stringMatching(misfit),
  ]);
});

test.each([
  [{ items: [true], additionalItems: false }, [1], [1, 2], "/1 is not allowed"],
  [
    { patternProperties: { "^x": true }, additionalProperties: false },
    { x1: 1 },
    { y: 1 },
    "/y is not allowed",
  ],
  [
    JSON.parse('{"if":{"required":["a"]},"then":{"required":["b"]}}'),
    {},
    { a: 1 },
    "/b is required",
  ],
  [{ type: "string", nullable: true }, null, 1, "must be of type string"],
  [{ not: { const: 1 } }, 2, 1, "has a value that the schema excludes"],
  [{ uniqueItems: true }, [1, 2], [1, 1], "must not have equal items"],
  [
    { allOf: [{ $ref: "other.json" }, { minProperties: 1 }] },
    { a: 1 },
    {},
    "must have at least 1 members",
  ],
])("other keywords: %j", (schema, good, bad, misfit) => {
  expect(check(schema, good)).toEqual([]);
  expect(check(schema, bad)).toEqual([misfit]);
});

test("a schema that refers to itself without end throws", () => {
  expect(() => check({ $ref: "#" }, 1)).toThrow(RangeError);
});

test("few steps that each take long are stopped", () => {
  const $defs = { d0: { enum: Array.from({ length: 3_000 }, (_, index) => `v${index}`) } };
  for (let level = 1; level <= 17; level++) {
    const inner = { $ref: `#/$defs/d${level - 1}` };
    $defs[`d${level}`] = { anyOf: [inner, inner] };
  }
  const nested = new JsonCheck(JSON.stringify({ $defs, $ref: "#/$defs/d17" }));
  expect(nested.verdictOf("x", matchNow).unchecked).toEqual([expect.stringContaining("complex")]);
});

test.each([
  [{ instanceOf: "Date" }, "2026-01-01", "must be a Date (in JSON, an RFC 3339 time)"],
  [{ instanceOf: "Uint8Array" }, [1], "must be bytes (in JSON, base64)"],
  [
    { format: "uuid", pattern: "^[0-9a-f-]+$" },
    "x",
    "must match the type's pattern for the format uuid",
  ],
])("%j names its rule briefly", (schema, value, reason) => {
  expect(check(schema, value)).toEqual([reason]);
});

const names = Array.from({ length: 3_000 }, (_, index) => `v${index}`);
const wide = Object.fromEntries(names.map((name) => [name, true]));

test.each([
  ["enum", { enum: names }, "v2999"],
  ["const", { not: { const: {} } }, wide],
  ["required", { not: { required: names } }, {}],
  ["minLength", { minLength: 1 }, "x".repeat(100_000)],
  ["maxProperties", { not: { maxProperties: 0 } }, wide],
  ["uniqueItems", { uniqueItems: true }, [names]],
  ["patternProperties", { patternProperties: wide }, { a: 1 }],
])("the work of %s counts as steps", (_, rule, value) => {
  const uncheckedOf = (count: number) => {
    const allOf = Array.from({ length: count }, () => ({ $ref: "#/rule" }));
    const repeated = new JsonCheck(JSON.stringify({ rule, allOf }));
    return repeated.verdictOf(value, () => "no", 50_000).unchecked;
  };
  expect(uncheckedOf(1)).toEqual([]);
  expect(uncheckedOf(1_000)).toEqual([expect.stringContaining("the rest of the value")]);
});

test.each(['{"not":{"format":"ipv4"}}', '{"if":{"format":"ipv4"},"then":false}'])(
  "a skipped rule causes no refusal: %s",
  (schema) => {
    expect(new JsonCheck(schema).verdictOf("cellar", () => "no")).toEqual({
      misfits: [],
      unchecked: ["the format ipv4 of the value"],
    });
  },
);

test("bytes are one value, whatever their number", () => {
  const bytes = new JsonCheck('{"instanceOf":"Uint8Array"}');
  expect(bytes.verdictOf(new Uint8Array(100), () => "no", 10).unchecked).toEqual([]);
});
