import { toStandardJsonSchema } from "@valibot/to-json-schema";
import { type } from "arktype";
import * as v from "valibot";
import { describe, expect, test, vi } from "vitest";
import * as z from "zod";
import * as mini from "zod/mini";
import { z as z3 } from "zod/v3";
import { CodecError, UsageError } from "../../util/errors.ts";
import { cborCodec } from "../cbor.ts";
import { jsonCodec } from "../json.ts";
import { msgpackCodec } from "../msgpack.ts";

describe.each(Object.entries({ jsonCodec, msgpackCodec, cborCodec }))("%s", (_, codecOf) => {
  test.each([
    ["z.void", z.void()],
    ["z.undefined", z.undefined()],
    ["an optional z.void", z.void().optional()],
    ["void of zod 3", z3.void()],
    ["void of valibot", v.void()],
    ["undefined of arktype", type("undefined")],
  ])("sends %s as null, and refuses a value", (_name, schema) => {
    const [codec, plain] = [codecOf(schema), codecOf()];
    expect(plain.decode(codec.encode(undefined))).toBeNull();
    expect(codec.decode(plain.encode(null))).toBeUndefined();
    expect(JSON.parse(codec.schema.text)).toEqual({ type: "null" });
    expect(() => codec.encode(0)).toThrow(CodecError);
    expect(() => codec.decode(plain.encode(0))).toThrow(CodecError);
  });

  test("does not confuse null and undefined if a schema has both", () => {
    const codec = codecOf(z.void().nullable());
    expect(codec.decode(codec.encode(null))).toBeNull();
    expect(() => codec.encode(undefined)).toThrow(CodecError);
  });
});

describe.each(Object.entries({ jsonCodec, msgpackCodec, cborCodec }))(
  "units in %s",
  (_, codecOf) => {
    const inValibot = v.pipe(v.number(), v.metadata({ unit: "°C" }));
    const inMini = mini.number().check(mini.meta({ unit: "°C" }));
    const remedy = /cannot be compared.*toStandardJsonSchema.*zod\/mini/;

    test.each([
      ["valibot", v.object({ values: v.optional(v.array(inValibot)) })],
      ["a union of valibot", v.union([v.string(), v.tuple([inValibot])])],
      ["zod/mini", mini.object({ values: mini.optional(mini.array(inMini)) })],
      ["zod/mini's registry", mini.number().register(mini.globalRegistry, { unit: "°C" })],
      ["zod/mini inside zod", z.object({ value: inMini })],
      ["zod inside zod/mini", mini.object({ value: z.number().meta({ unit: "°C" }) })],
    ])("are refused with %s, which exports no JSON Schema", (_name, schema) => {
      expect(() => codecOf(schema)).toThrow(UsageError);
      expect(() => codecOf(schema)).toThrow(remedy);
    });

    test.each([
      ["v.lazy", (get) => v.object({ value: v.lazy(get) }), inValibot],
      ["mini.lazy", (get) => mini.object({ value: mini.lazy(get) }), inMini],
      [
        "a getter of valibot",
        (get) =>
          v.object({
            get value() {
              return get();
            },
          }),
        inValibot,
      ],
      [
        "a getter of zod/mini",
        (get) =>
          mini.object({
            get value() {
              return get();
            },
          }),
        inMini,
      ],
    ])("behind %s are refused at each message", (_name, schemaOf, part) => {
      const get = vi.fn(() => part);
      const codec = codecOf(schemaOf(get));
      expect(get).not.toHaveBeenCalled();
      expect(() => codec.encode({ value: 68 })).toThrow(remedy);
      expect(() => codec.decode(codecOf().encode({ value: 68 }))).toThrow(remedy);
    });

    test.each([
      ["a wrapped valibot schema", toStandardJsonSchema(v.object({ unit: inValibot }))],
      ["a field named unit", v.object({ unit: v.pipe(v.number(), v.metadata({ title: "Unit" })) })],
      ["a description", mini.object({ unit: mini.number().check(mini.describe("unit")) })],
      ["a lazy part that reads its input", v.lazy((input) => input.unit && v.any())],
    ])("do not prevent %s", (_name, schema) => {
      const codec = codecOf(schema);
      expect(codec.decode(codec.encode({ unit: 7 }))).toEqual({ unit: 7 });
    });
  },
);
