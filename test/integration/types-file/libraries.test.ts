/** The JSON Schemas of zod and arktype are stricter than their checks, or lack parts. */
import { type } from "arktype";
import { test } from "vitest";
import * as z from "zod";
import { cborCodec } from "../../../src/codec/cbor.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { msgpackCodec } from "../../../src/codec/msgpack.ts";
import { expectCases } from "./cases.ts";

/** A case about the member `a`. */
function member(schema, lists, makeCodec = jsonCodec) {
  const whole =
    schema["~standard"].vendor === "zod" ? z.object({ a: schema }) : type({ a: schema });
  const wrapped = Object.entries(lists).map(([name, values]) => [name, values.map((a) => ({ a }))]);
  return { codec: makeCodec(whole), ...Object.fromEntries(wrapped) };
}

/** A codec that announces the library's schema as it is. */
function verbatim(schema) {
  const text = JSON.stringify(schema["~standard"].jsonSchema.input({ target: "draft-2020-12" }));
  return { ...jsonCodec(schema), schema: { notation: "json-schema", text } };
}

const withBigints = (makeCodec) => (schema) => makeCodec(schema, { int64: "bigint" });
const [at, bytes] = [new Date(5_000), Uint8Array.of(1, 2)];
const strict = (shape, id) => z.strictObject(shape).meta({ id });

test("a written neuron accepts what its source accepts, and keeps the types strict", {
  tags: "long",
}, async () => {
  await expectCases({
    Plain: member(z.object({ size: z.number().optional() }), {
      valid: [{ size: 1 }],
      tolerated: [{ sise: 1 }],
      mistyped: [{ sise: 1 }, { size: "1" }],
    }),
    ArkPlain: member(type({ "size?": "number" }), { valid: [{}], mistyped: [{ sise: 1 }] }),
    Loose: member(z.looseObject({ size: z.number() }), { valid: [{ size: 1, more: "" }] }),
    Keys: member(z.partialRecord(z.enum(["x", "y"]), z.number()), {
      valid: [{ x: 1 }],
      mistyped: [{ z: 1 }, { x: "" }],
    }),
    NoFlags: member(z.string().regex(/^[a-f]+$/), { valid: ["ab"], refused: ["AB"] }),
    ArkNoFlags: member(type(/^[a-f]+$/), { valid: ["ab"], refused: ["AB"] }),
    AnyCase: member(z.string().regex(/^[a-f]+$/i), { valid: ["AB"], refused: [1] }),
    ArkAnyCase: member(type(/^[a-f]+$/i), { valid: ["AB"] }),
    VerbatimAnyCase: member(z.string().regex(/^[a-f]+$/i), { valid: ["AB"] }, verbatim),
    Lines: member(z.string().regex(/^b$/m), { valid: ["a\nb"] }),
    DotAll: member(z.string().regex(/^a.b$/s), { valid: ["a\nb"] }),
    KeyFlags: member(z.record(z.string().regex(/^a$/i), z.number()), { valid: [{ A: 1 }] }),
    Halves: member(z.string().regex(/^.{2}$/), { valid: ["🍺", "ab"], refused: ["a"] }),
    ArkUnits: member(type("string >= 2"), { valid: ["🍺"], refused: ["a"] }),
    ArkObject: member(type("object"), { tolerated: [[]], refused: [1] }),
    Trimmed: member(z.string().trim().max(2), { tolerated: [" ab "], refused: [1] }),
    Lowered: member(z.string().toLowerCase().regex(/^a$/), { tolerated: ["A"] }),
    Url: member(z.url().max(10), { tolerated: ["  http://a.b  "] }),
    Address: member(z.ipv6(), { valid: ["::ffff:1.2.3.4"] }),
    Cents: member(z.number().multipleOf(0.01), { valid: [123_456_789_012.35] }),
    Coerced: member(z.coerce.number().nullable(), { tolerated: ["1"], mistyped: ["1"] }),
    Caught: member(z.number().catch(0).describe("A"), {
      tolerated: ["a", undefined],
      mistyped: ["a"],
    }),
    Preprocessed: member(z.preprocess(Number, z.number()), { tolerated: ["1"] }),
    Intersection: member(strict({ x: z.number() }, "X").and(strict({ y: z.number() }, "Y")), {
      valid: [{ x: 1, y: 1 }],
      mistyped: [{ x: 1, y: 1, z: 1 }],
    }),
    Unvalidated: member(z.number(), { tolerated: ["a"], mistyped: ["a"] }, (schema) =>
      jsonCodec(schema, { validate: "none" }),
    ),
    Custom: member(z.object({ id: z.custom(), size: z.number() }), {
      valid: [{ id: [1], size: 1 }],
      mistyped: [{ id: 1, size: "" }],
    }),
    DateAsText: member(z.coerce.date(), { tolerated: ["2020-01-02", 5] }),
    Moment: member(z.date().nullable(), { valid: [at, null], mistyped: ["a", {}] }, msgpackCodec),
    Bytes: member(z.instanceof(Uint8Array), { valid: [bytes], mistyped: [[1]] }, cborCodec),
    Big: member(z.bigint().default(1n), { valid: [5n], mistyped: [5] }, withBigints(msgpackCodec)),
    OnlyBig: { codec: withBigints(cborCodec)(z.bigint()), valid: [5n], mistyped: [5] },
    BigLiteral: member(z.literal(5n), { valid: [5n], mistyped: [5] }, withBigints(cborCodec)),
    NumberOrBig: member(z.number().or(z.bigint()), { valid: [2 ** 40, 2n ** 60n] }, cborCodec),
    NotCarried: member(
      z.object({ size: z.nan(), map: z.map(z.string(), z.date()).optional() }),
      { valid: [{ size: Number.NaN }], mistyped: [{ size: "" }] },
      msgpackCodec,
    ),
    ArkBinary: member(
      type({ at: "Date", big: "bigint", bytes: "TypedArray.Uint8" }),
      {
        valid: [{ at, big: 5n, bytes }],
        mistyped: [
          { at: 1, big: 5n, bytes },
          { at, big: 5, bytes },
          { at, big: 5n, bytes: "" },
        ],
      },
      withBigints(msgpackCodec),
    ),
  });
});
