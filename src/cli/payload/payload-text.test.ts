import { Buffer } from "node:buffer";
import { CodecError, UsageError } from "plexo";
import { describe, expect, test } from "vitest";
import { payloadReaderOf } from "./payload-text.ts";

describe("payloadReaderOf", () => {
  test.each([
    ["json", '  {"n": 9007199254740993}\t', '{"n": 9007199254740993}'],
    ["json", "null", "null"],
    ["string_UTF-8", "  a ", "  a "],
    ["string_UTF-8", "", ""],
    ["bytes", " 00fFa1 ", "\u0000\u00ff\u00a1"],
    ["bytes", "", ""],
    ["msgpack", '{"a":1}', "\u0081\u00a1a\u0001"],
    ["msgpack", ' "9007199254740993"', "\u00b09007199254740993"],
    ["cbor", "1152921504606846976", "\u00fb\u0043\u00b0\0\0\0\0\0\0"],
  ])("a line of %s, %j, becomes %j", async (codecName, line, payload) => {
    const encoding = /json|string/.test(codecName) ? "utf8" : "latin1";
    const bytes = (await payloadReaderOf(`dev.X.${codecName}`))(line);
    expect([...(bytes ?? [])]).toEqual([...Buffer.from(payload, encoding)]);
  });

  test.each(["", " \t"])("a blank line, %j, is not a JSON message", async (line) => {
    for (const codecName of ["json", "cbor"]) {
      expect((await payloadReaderOf(`dev.X.${codecName}`))(line)).toBeUndefined();
    }
  });

  test.each([
    ["json", "{n:1}", /^not JSON: /],
    ["json", "1 2", /^not JSON: /],
    ["json", "\u00a01", /^not JSON: /],
    ["bytes", "0g", /^not hex: "g"/],
    ["bytes", "00 01", /^not hex: " "/],
    ["bytes", "012", /^not hex: 3 digits/],
    ["cbor", "{", /^not JSON: /],
    ["msgpack", '{"n":9007199254740993}', /^9007199254740993 would be rounded/],
  ])("a line that is not valid %s, %j, is refused", async (codecName, line, message) => {
    const reader = await payloadReaderOf(`dev.X.${codecName}`);
    const read = (): unknown => reader(line);
    expect(read).toThrow(CodecError);
    expect(read).toThrow(message);
  });

  test("the error for a topic without a codec shows one with it", async () => {
    for (const topic of ["dev.brewery.Note", "dev/brewery/Note"]) {
      await expect(payloadReaderOf(topic)).rejects.toThrow(/such as dev\.brewery\.Note\.json/);
    }
    await expect(payloadReaderOf("dev/Note/bytes")).rejects.toThrow(/such as dev\.Note\.bytes/);
  });

  test.each(["avro", "yaml", "toString"])("lines of %s cannot be typed in", async (codecName) => {
    const reading = payloadReaderOf(`dev.X.${codecName}`);
    await expect(reading).rejects.toThrow(UsageError);
    await expect(reading).rejects.toThrow(/json, string_UTF-8, bytes, msgpack, cbor$/);
  });
});
