import { Ajv } from "ajv";
import { Ajv2020 } from "ajv/dist/2020.js";
import { describe, expect, test, vi } from "vitest";
import { CodecError, UsageError } from "../util/errors.ts";
import type { Validate } from "./codec.ts";
import { jsonSchemaCodec } from "./json-schema.ts";

const utf8 = new TextEncoder();

function bytesOf(wire: unknown): Uint8Array {
  return utf8.encode(JSON.stringify(wire));
}

const readingSchema = {
  type: "object",
  properties: { tank: { type: "string" }, celsius: { type: "number" } },
  required: ["tank", "celsius"],
} as const;
const misfit = { tank: "A", celsius: "11.4" } as never;

test("the declared members are encoded, and a valid payload is decoded unchanged", () => {
  const codec = jsonSchemaCodec(readingSchema);
  const reading = { tank: "A", celsius: 11.4 };
  const withMore = { ...reading, more: [1] };
  expect(codec.encode(reading)).toEqual(bytesOf(reading));
  expect(codec.encode(withMore)).toEqual(bytesOf(reading));
  expect(codec.decode(bytesOf(withMore))).toEqual(withMore);
});

test("an invalid value is refused, with its place and ajv's message", () => {
  const codec = jsonSchemaCodec(readingSchema);
  expect(() => codec.encode(misfit)).toThrow("value refused at /celsius: must be number");
  expect(() => codec.decode(bytesOf(misfit))).toThrow(
    "payload refused at /celsius: must be number",
  );
  expect(() => codec.decode(bytesOf({ celsius: 1 }))).toThrow(
    "payload refused at its root: must have required property 'tank'",
  );
  expect(() => codec.decode(bytesOf(misfit))).toThrow(CodecError);
});

test.each<[Validate, "refuses" | "takes", "refuses" | "takes"]>([
  ["both", "refuses", "refuses"],
  ["receive", "takes", "refuses"],
  ["none", "takes", "takes"],
])("validate: %s %s a misfit on encode and %s it on decode", (validate, encoding, decoding) => {
  const codec = jsonSchemaCodec(readingSchema, { validate });
  const encode = (): unknown => codec.encode(misfit);
  const decode = (): unknown => codec.decode(bytesOf(misfit));
  if (encoding === "refuses") expect(encode).toThrow(CodecError);
  else expect(encode()).toEqual(bytesOf(misfit));
  if (decoding === "refuses") expect(decode).toThrow(CodecError);
  else expect(decode()).toEqual(misfit);
});

describe("drafts", () => {
  const tuple07 = { type: "array", items: [{ type: "string" }], additionalItems: false };
  const tuple2020 = { type: "array", prefixItems: [{ type: "string" }], items: false };

  test.each([
    ["07, where no $schema is", tuple07],
    ["2020-12, where only prefixItems says so", tuple2020],
    ["07 by $schema", { $schema: "http://json-schema.org/draft-07/schema#", ...tuple07 }],
    [
      "2020-12 by $schema",
      { $schema: "https://json-schema.org/draft/2020-12/schema", ...tuple2020 },
    ],
  ])("%s", (_draft, schema) => {
    const codec = jsonSchemaCodec<[string]>(schema);
    expect(codec.decode(bytesOf(["a"]))).toEqual(["a"]);
    expect(() => codec.decode(bytesOf([1]))).toThrow(/refused at \/0/);
    expect(() => codec.decode(bytesOf(["a", "b"]))).toThrow(CodecError);
  });

  test("another draft is refused, and the error says what to do", () => {
    const schema = { $schema: "http://json-schema.org/draft-04/schema#" };
    expect(() => jsonSchemaCodec<unknown>(schema)).toThrow(/draft-04.*option ajv/);
  });

  test("two schemas with the same $id do not affect each other", () => {
    const strings = jsonSchemaCodec<string>({ $id: "http://a/reading", type: "string" });
    const numbers = jsonSchemaCodec<number>({ $id: "http://a/reading", type: "number" });
    expect(strings.decode(bytesOf("a"))).toBe("a");
    expect(numbers.decode(bytesOf(1))).toBe(1);
  });
});

test.each([
  ["an unknown type", { type: "text" }, /schema\/type must be equal to one of/],
  ["a misspelt keyword", { type: "object", requierd: ["a"] }, /unknown keyword: "requierd"/],
  [
    "a format, which nobody checks here",
    { type: "string", format: "hostname" },
    /unknown format "hostname".*ajv-formats.*option ajv/,
  ],
  [
    "a keyword that only others know",
    { type: "string", example: "Pils" },
    /option ajv: new Ajv\(\{ keywords: \["example"\] \}\)/,
  ],
  ["a reference to nowhere", { $ref: "#/$defs/none" }, /can't resolve reference/],
  ["promises", { $async: true, type: "string" }, /\$async, and codecs are synchronous/],
])("a schema with %s is refused when the codec is made", (_what, schema, reason) => {
  expect(() => jsonSchemaCodec<unknown>(schema)).toThrow(UsageError);
  expect(() => jsonSchemaCodec<unknown>(schema)).toThrow(reason);
});

test.each([
  ["date-time", "2026-01-31T10:00:00.5+01:00", ["2026-01-31T10:00:00", "2026-01-31T24:00:00Z"]],
  ["date", "2028-02-29", ["2026-02-29", "2026-13-01", "2026-1-1"]],
  ["time", "10:00:00", ["10:60:00"]],
  ["duration", "-P1DT0.5S", ["P", "P1DT", "1D"]],
  ["uuid", "0f8fad5b-d9cb-469f-a165-70867728950e", ["0f8fad5b"]],
])("the format %s is checked", (format, right, wrong) => {
  const codec = jsonSchemaCodec<string>({ type: "string", format });
  expect(codec.decode(bytesOf(right))).toBe(right);
  for (const each of wrong) expect(() => codec.decode(bytesOf(each))).toThrow(/must match format/);
});

test("what every object inherits is no data", () => {
  const text = { type: "string" };
  const optional = jsonSchemaCodec({ type: "object", properties: { constructor: text } });
  expect(optional.decode(optional.encode({}))).toEqual({});
  const required = jsonSchemaCodec<object>({ type: "object", required: ["constructor"] });
  expect(() => required.decode(bytesOf({}))).toThrow(/required property 'constructor'/);
  expect(required.decode(bytesOf({ constructor: 1 }))).toEqual({ constructor: 1 });
});

test("a decimal number is a multiple of a decimal fraction", () => {
  const codec = jsonSchemaCodec({ type: "number", multipleOf: 0.01 });
  for (const price of [19.99, 0.07, -1.1, 1_234_567.89]) {
    expect(codec.decode(codec.encode(price))).toBe(price);
  }
  expect(() => codec.encode(19.991)).toThrow(/multiple of 0.01/);
});

test("making a codec prints nothing", () => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => undefined);
  jsonSchemaCodec({ minimum: 1, type: ["string", "number"] });
  expect(warn).not.toHaveBeenCalled();
  warn.mockRestore();
});

describe("with an Ajv of the user's", () => {
  test("its formats are used", () => {
    const ajv = new Ajv({ formats: { tank: /^[A-Z]$/ } });
    const codec = jsonSchemaCodec({ type: "string", format: "tank" }, { ajv });
    expect(codec.decode(bytesOf("A"))).toBe("A");
    expect(() => codec.decode(bytesOf("AA"))).toThrow(/must match format "tank"/);
  });

  test("its drafts are used", () => {
    const schema = { prefixItems: [{ type: "string" }], type: "array", minItems: 1, items: false };
    const codec = jsonSchemaCodec<[string]>(schema, { ajv: new Ajv2020() });
    expect(() => codec.decode(bytesOf([1]))).toThrow(CodecError);
  });

  test.each(["coerceTypes", "removeAdditional", "useDefaults"])(
    "one with %s may change received values, but never sent ones",
    (option) => {
      const ajv = new Ajv({ [option]: true });
      expect(() => jsonSchemaCodec(readingSchema, { ajv })).toThrow(UsageError);
      expect(() => jsonSchemaCodec(readingSchema, { ajv })).toThrow(option);
      expect(() => jsonSchemaCodec(readingSchema, { ajv, validate: "receive" })).not.toThrow();
    },
  );

  test("a keyword that throws makes a CodecError with its error as cause", () => {
    const cause = new TypeError("bad keyword");
    const ajv = new Ajv();
    ajv.addKeyword({
      keyword: "throws",
      validate: () => {
        throw cause;
      },
    });
    const codec = jsonSchemaCodec<unknown>({ throws: true }, { ajv });
    expect(() => codec.decode(bytesOf(1))).toThrow(
      expect.objectContaining({ code: "PLEXO_CODEC", cause }),
    );
  });
});

test("a schema that refers to itself without end makes a CodecError", () => {
  const codec = jsonSchemaCodec<unknown>({
    $ref: "#/definitions/a",
    definitions: { a: { allOf: [{ $ref: "#/definitions/a" }] } },
  });
  expect(() => codec.decode(bytesOf(1))).toThrow(/the schema threw: Maximum call stack/);
});
