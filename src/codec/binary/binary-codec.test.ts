import { isDeepStrictEqual } from "node:util";
import { type } from "arktype";
import * as v from "valibot";
import { describe, expect, test } from "vitest";
import * as z from "zod";
import { CodecError, UsageError } from "../../util/errors.ts";
import { cborCodec } from "../cbor.ts";
import { msgpackCodec } from "../msgpack.ts";

const reading = z.object({ tank: z.string(), celsius: z.number() });
const misfit = { tank: "A", celsius: "11.4" } as never;

describe.each([
  ["msgpackCodec", msgpackCodec],
  ["cborCodec", cborCodec],
])("%s", (name, makeCodec) => {
  const anyCodec = makeCodec<unknown>();

  test.each([
    ["zod", reading],
    ["valibot", v.object({ tank: v.string(), celsius: v.number() })],
    ["arktype", type({ tank: "string", celsius: "number" })],
  ])("a schema of %s is checked on both sides", (_library, schema) => {
    const codec = makeCodec(schema);
    expect(codec.decode(codec.encode({ tank: "A", celsius: 11.4 }))).toEqual({
      tank: "A",
      celsius: 11.4,
    });
    expect(() => codec.encode(misfit)).toThrow(/value refused at \/celsius: .*number/);
    expect(() => codec.decode(anyCodec.encode(misfit))).toThrow(/payload refused at \/celsius/);
  });

  test("validate determines when the schema is checked", () => {
    const receiving = makeCodec(reading, { validate: "receive" });
    expect(() => receiving.decode(receiving.encode(misfit))).toThrow(CodecError);
    const trusting = makeCodec(reading, { validate: "none" });
    expect(trusting.decode(trusting.encode(misfit))).toEqual(misfit);
  });

  test("shows its schema, with the class of a value that JSON lacks", () => {
    expect(makeCodec(reading).schema?.notation).toBe("json-schema");
    const { properties } = JSON.parse(makeCodec(z.object({ at: z.date() })).schema.text);
    expect(properties).toEqual({ at: { instanceOf: "Date" } });
  });

  test("a schema that transforms works with toWire", () => {
    const codec = makeCodec(
      z.object({ at: z.number().transform((seconds) => new Date(seconds * 1_000)) }),
      { toWire: ({ at }) => ({ at: at.getTime() / 1_000 }) },
    );
    const moment = { at: new Date(5_000) };
    expect(anyCodec.decode(codec.encode(moment))).toEqual({ at: 5 });
    expect(codec.decode(codec.encode(moment))).toEqual(moment);
  });

  test("a property that is undefined is left out, so a schema that asks for its key refuses it", () => {
    expect(anyCodec.decode(anyCodec.encode({ a: undefined, b: [{ c: undefined }] }))).toEqual({
      b: [{}],
    });
    const strict = makeCodec(type({ note: "string | undefined" }));
    expect(() => strict.encode({ note: undefined })).toThrow(/value refused at \/note/);
  });

  test("a large integer is written as one, so that no other language takes it for a fraction", () => {
    const bytes = anyCodec.encode({ at: 1_715_000_000_123 });
    const asBigint = makeCodec<unknown>(undefined, { int64: "bigint" });
    expect(asBigint.decode(bytes)).toEqual({ at: 1_715_000_000_123n });
    expect(anyCodec.decode(bytes)).toEqual({ at: 1_715_000_000_123 });
  });

  test("with int64 bigint, too", () => {
    const codec = makeCodec<unknown>(undefined, { int64: "bigint" });
    for (const whole of [2 ** 32, -(2 ** 32) - 1, Number.MAX_SAFE_INTEGER]) {
      expect(codec.encode({ at: [whole] })).toEqual(codec.encode({ at: [BigInt(whole)] }));
    }
  });

  test("values of all sizes may stand before a large integer", () => {
    const float = Buffer.from([0xcb, 0xfb, 0x42, 0x78, 0xf5, 0x24, 0x31, 0, 0, 0]);
    const value = [
      [null, true, false, 1.5, -1, -40, 200, -200, 7e4, -7e4, 2 ** 64, 2n ** 60n, -(2n ** 60n)],
      ["", "🍺", "🍺".repeat(20), "é".repeat(200), "x".repeat(70_000)],
      [float, new Uint8Array(300), new Uint8Array(70_000)].map((bytes) => new Uint8Array(bytes)),
      [new Date(5_000), new Date(5), new Date(-5), new Date("9999-12-31T23:59:59Z")],
      Array.from({ length: 20 }, () => ({})),
      Array.from({ length: 70_000 }, () => 0),
      Object.fromEntries(Array.from({ length: 300 }, (_, index) => [`key ${index}`, index])),
    ];
    const atMs = 1_766_102_399_999;
    const read = anyCodec.decode(anyCodec.encode([value, atMs]));
    // Not toEqual, which takes seconds for this.
    expect(isDeepStrictEqual(read, [value, atMs])).toBe(true);
    const asBigint = makeCodec<unknown[]>(undefined, { int64: "bigint" });
    expect(asBigint.decode(anyCodec.encode([value, atMs]))[1]).toBe(BigInt(atMs));
  });

  test("a text keeps a byte order mark at its start, however long it is", () => {
    for (const text of ["\uFEFF", `\uFEFF🍺${"a".repeat(100)}`]) {
      expect(anyCodec.decode(anyCodec.encode({ [text]: text }))).toEqual({ [text]: text });
    }
  });

  test("a small bigint is refused where it would arrive as a number", () => {
    expect(() => anyCodec.encode({ id: 5n })).toThrow(/at \/id: 5n would arrive as a number/);
  });

  test("nesting is taken up to depthMax, on both sides", () => {
    const codec = makeCodec<unknown>(undefined, { depthMax: 2 });
    expect(codec.decode(codec.encode([[1]]))).toEqual([[1]]);
    expect(() => codec.encode([[[1]]])).toThrow(/more than 2 levels/);
    expect(() => codec.decode(anyCodec.encode([[[1]]]))).toThrow(/more than 2 levels/);
  });

  test("the deepest nesting that can be set fits the stack", () => {
    const codec = makeCodec<unknown>(undefined, { depthMax: 1_000 });
    let value: unknown = 2 ** 40;
    for (let level = 0; level < 1_000; level += 1) value = level % 2 === 0 ? [value] : { value };
    expect(codec.decode(codec.encode(value))).toEqual(value);
  });

  test("a value that contains itself is refused", () => {
    const tank: Record<string, unknown> = {};
    tank["next"] = [tank];
    expect(() => anyCodec.encode(tank)).toThrow(/or part of itself/);
  });

  test("wrong options and schemas throw an error at once", () => {
    expect(() => makeCodec<unknown>(undefined, { int64: "number" as never })).toThrow(UsageError);
    expect(() => makeCodec<unknown>(undefined, { depthMax: 0 })).toThrow(UsageError);
    expect(() => makeCodec<unknown>(undefined, { useRecords: true } as never)).toThrow(
      `${name} without a schema has no option useRecords`,
    );
    expect(() => makeCodec({ type: "object" } as never)).toThrow(
      `given to ${name} is not a Standard`,
    );
  });
});

test("CBOR: a date may have its seconds in an integer of any width, or a float", () => {
  const codec = cborCodec<Date>();
  for (const seconds of ["05", "1805", "190005", "1a00000005", "1b0000000000000005", "f94500"]) {
    expect(codec.decode(Buffer.from(`c1${seconds}`, "hex"))).toEqual(new Date(5_000));
  }
  expect(codec.decode(Buffer.from("c13b0000000000000004", "hex"))).toEqual(new Date(-5_000));
  expect(() => codec.decode(Buffer.from("c11bffffffffffffffff", "hex"))).toThrow(CodecError);
});

const cbor = (hex: string): unknown => cborCodec().decode(Buffer.from(hex, "hex"));
const msgpack = (hex: string): unknown => msgpackCodec().decode(Buffer.from(hex, "hex"));

test("a time is cut off to the millisecond, so the last moment of a day belongs to it", () => {
  const last = new Date("2026-12-18T23:59:59.999Z");
  expect(msgpack("d7ffee6b27fc6b25c8ff")).toEqual(last);
  expect(cbor("c1fb41dac9723fffffef")).toEqual(last);
  const beforeEpoch = new Date(-1);
  expect(msgpack("c70cff3b9ac9ffffffffffffffffff")).toEqual(beforeEpoch);
  expect(cbor("c1fbbeb0c6f7a0b5ed8d")).toEqual(beforeEpoch);
});

test("an integer key and a text that look the same are refused, in either order", () => {
  for (const read of [() => msgpack("8201a161a131a162"), () => msgpack("82a131a16101a162")]) {
    expect(read).toThrow(/the keys 1 and "1"/);
  }
  for (const read of [() => cbor("a201616161316162"), () => cbor("a261316161016162")]) {
    expect(read).toThrow(/the keys 1 and "1"/);
  }
  expect(msgpack("8201a161a132a162")).toEqual({ 1: "a", 2: "b" });
});

test("a property that others write as undefined is left out", () => {
  expect(msgpack("82a16ed40000a16d01")).toStrictEqual({ m: 1 });
  expect(cbor("a2616ef7616d01")).toStrictEqual({ m: 1 });
});

test("CBOR: text and bytes may come in pieces", () => {
  expect(cbor("7f6550696c732064f09f8dbaff")).toBe("Pils 🍺");
  expect(cbor("bf7f616e616fff7fffff")).toEqual({ no: "" });
  expect(cbor("5f42010243030405ff")).toEqual(Uint8Array.of(1, 2, 3, 4, 5));
});

test.each([
  ["c482200f", 1.5],
  ["c482211907cf", 19.99],
  ["c4820301", 1_000],
  ["c4821401", 10n ** 20n],
  ["c482281b18f27e99ba99ffff", 1_797_638_399.999_999_8], // Not the next day.
  ["c482203863", -10],
  ["d5f93e00", 1.5],
  ["d818430a0b0c", Uint8Array.of(10, 11, 12)],
  ["d82065687474703a", "http:"],
  ["d825500123456789ab4def8123456789abcdef", "01234567-89ab-4def-8123-456789abcdef"],
  ["d8404101", Uint8Array.of(1)],
  ["d864195145", "2026-12-18"],
  ["d903ec6a323032362d31322d3138", "2026-12-18"],
  ["d9d9f7f6", null],
])("CBOR: the tag of %s stands for %s", (hex, value) => {
  expect(cbor(hex)).toStrictEqual(value);
});

test("CBOR: a date survives where its seconds times 1000 are half a millisecond off", () => {
  const codec = cborCodec<Date>();
  const date = new Date("-139843-05-29T07:56:02.149Z");
  const seconds = Buffer.alloc(8);
  seconds.writeDoubleBE(date.getTime() / 1_000);
  const bytes = codec.encode(date);
  expect(Buffer.from(bytes).toString("hex")).toBe(`c1fb${seconds.toString("hex")}`);
  expect(codec.decode(bytes)).toEqual(date);
});
