import { toStandardJsonSchema } from "@valibot/to-json-schema";
import { Ajv } from "ajv";
import { type } from "arktype";
import fc from "fast-check";
import * as v from "valibot";
import { describe, expect, test } from "vitest";
import * as z from "zod";
import * as mini from "zod/mini";
import * as z3 from "zod/v3";
import { tries } from "../../../test/support/tries.ts";
import { cborCodec } from "../cbor.ts";
import { jsonCodec } from "../json.ts";
import { jsonSchemaCodec } from "../json-schema.ts";
import { msgpackCodec } from "../msgpack.ts";
import { failingFast } from "./fail-fast.ts";

const count = 2_000;
const listOf = (item) => Array.from({ length: count }, () => item);
const recordOf = (item) => Object.fromEntries(listOf(item).map((each, at) => [`k${at}`, each]));

function errorOf(codec, data, writer = jsonCodec()) {
  try {
    codec.decode(writer.encode(data));
  } catch (error) {
    return error;
  }
  throw new Error("the payload was accepted");
}

const zodSmall = z.number().max(5);
const valibotSmall = v.pipe(v.number(), v.maxValue(5));
const valibotList = v.pipe(v.array(valibotSmall), v.minLength(1));

describe.each([
  ["zod", z.array(zodSmall), z.record(z.string(), zodSmall)],
  ["zod, lazy", z.lazy(() => z.tuple([], zodSmall)), z.object({}).catchall(zodSmall)],
  ["zod/mini", mini.array(zodSmall), mini.record(mini.string(), zodSmall)],
  ["zod 3", z3.array(z3.number().max(5)), z3.record(z3.number().max(5))],
  ["valibot", valibotList, v.record(v.string(), valibotSmall)],
  [
    "valibot with a JSON Schema",
    toStandardJsonSchema(valibotList),
    toStandardJsonSchema(v.record(v.string(), valibotSmall)),
  ],
  ["arktype", type("(number <= 5)[]"), type({ "[string]": "number <= 5" })],
])("%s", (_, list, record) => {
  test.each([
    ["a type", "text"],
    ["a range", 6],
  ])("reports only the first item of a large payload that violates %s", (_what, item) => {
    const { details } = errorOf(jsonCodec(list), listOf(item));
    expect([details.pointer, details.issues.length]).toEqual(["/0", 1]);
    const inRecord = errorOf(jsonCodec(record), recordOf(item)).details;
    expect([inRecord.pointer, inRecord.issues.length]).toEqual(["/k0", 1]);
  });

  test("reports all issues of a small payload, also after a large one", () => {
    const codec = jsonCodec(list);
    errorOf(codec, listOf(6));
    expect(errorOf(codec, [6, "a".repeat(100_000), 6]).details.issues).toHaveLength(3);
  });
});

test.each([msgpackCodec, cborCodec])("a binary format stops early too: %#", (codecOf) => {
  const { details } = errorOf(codecOf(z.array(zodSmall)), listOf(6), codecOf());
  expect(details.issues).toHaveLength(1);
});

test.each([
  ["zod", (check) => z.array(z.number().refine(check))],
  ["valibot", (check) => v.array(v.pipe(v.number(), v.check(check)))],
  ["arktype", (check) => type("number").narrow(check).array()],
])("%s does not check the rest of a list", (_, listWith) => {
  let checkCount = 0;
  errorOf(jsonCodec(listWith(() => ++checkCount < 0)), listOf(1));
  expect(checkCount).toBeLessThan(3);
});

test("arktype's morphs have a budget, because it queues them all", () => {
  const schema = type({ count: "number = 1" }).array();
  const bytes = jsonCodec().encode(listOf({}));
  expect(jsonCodec(schema, { valuesMax: 7 * count }).decode(bytes)).toEqual(listOf({ count: 1 }));
  expect(() => jsonCodec(schema, { valuesMax: 6 * count }).decode(bytes)).toThrow("(valuesMax)");
});

test("an arktype morph that calls its own schema gets that call's errors", () => {
  const orNull = (child) => {
    const result = schema(child);
    return result instanceof type.errors ? null : result;
  };
  const schema = type({ counts: "number[]", "child?": type("unknown").pipe(orNull) });
  const bytes = jsonCodec().encode({ counts: listOf(1), child: { counts: "none" } });
  expect(jsonCodec(schema).decode(bytes)).toEqual({ counts: listOf(1), child: null });
});

test("an Ajv with allErrors stops early, and keeps its options", () => {
  let checkCount = 0;
  const ajv = new Ajv({ allErrors: true });
  ajv.addKeyword({ keyword: "counted", validate: () => ++checkCount < 0 });
  const schema = { $id: "list", type: "array", items: { counted: true } };
  expect(errorOf(jsonSchemaCodec(schema, { ajv }), listOf(1)).details.pointer).toBe("/0");
  expect(checkCount).toBe(1);
  ajv.validate("list", [1, 2]);
  expect([ajv.errors.length, ajv.opts.allErrors]).toEqual([2, true]);
});

const nested = z.array(z.union([zodSmall, z.lazy(() => nested)]));
const keysWith = (letter) => z.record(z.string().startsWith(letter), zodSmall);
const valibotLists = v.union([
  v.array(v.string()),
  v.array(valibotSmall),
  v.record(v.string(), v.number()),
]);
const leaves = fc.constantFrom(1, 2, 6, "a");
const { data } = fc.letrec((tie) => ({
  data: fc.oneof(
    fc.array(leaves, { maxLength: 4 }),
    fc.dictionary(fc.constantFrom("a1", "a2", "b1", "b2", "c"), leaves, { maxKeys: 4 }),
    fc.array(fc.oneof(leaves, tie("data")), { maxLength: 3 }),
  ),
}));

test.each([
  ["a union", z.union([z.array(z.string()), z.array(zodSmall), keysWith("a")])],
  ["a fallback", z.array(z.array(zodSmall).catch([]))],
  ["a recursion in two options", z.union([nested.min(3), nested])],
  ["an intersection", keysWith("a").and(keysWith("b"))],
  [
    "a refinement",
    z.array(zodSmall).refine((list) => list.every((each) => each.toFixed() !== "2")),
  ],
  ["valibot", valibotLists],
  ["valibot's fallback", toStandardJsonSchema(v.array(v.fallback(valibotLists, [])))],
  ["arktype", type("string[] | (number <= 5)[]").or({ "a1?": "1", b1: "number" })],
  [
    "a morph",
    type("number <= 5")
      .pipe((each) => each + 1)
      .array(),
  ],
])("the verdict and the output stay the same with %s", (_, schema) => {
  const hasty = failingFast(schema, Infinity);
  const outcomeOf = (each, value) => {
    const result = each["~standard"].validate(value);
    return result.issues ? "refused" : result;
  };
  const outcomes = new Set();
  fc.assert(
    fc.property(data, (value) => {
      const expected = outcomeOf(schema, value);
      outcomes.add(expected === "refused");
      expect(outcomeOf(hasty, value)).toEqual(expected);
    }),
    { numRuns: tries(300) },
  );
  expect(outcomes.size).toBe(2);
});

test("a valibot fallback that reads its dataset gets all items of a large payload", () => {
  const numbers = v.fallback(v.array(v.number()), ({ value }) => value.filter(Number.isFinite));
  const bytes = jsonCodec().encode({ numbers: ["wrong", ...listOf(1)] });
  const schema = v.object({ numbers });
  for (const each of [schema, toStandardJsonSchema(schema)])
    expect(jsonCodec(each).decode(bytes)).toEqual({ numbers: listOf(1) });
});
