import { Buffer } from "node:buffer";
import { CodecError, UsageError } from "plexo";
import { describe, expect, test } from "vitest";
import { payloadReaderOf, printPayload } from "./payload-text.ts";

const notUtf8 = Uint8Array.of(0x7b, 0xff);

describe("printPayload", () => {
  test.each([
    ["json", '{"n":1}', '"value":{"n":1}'],
    // No digit is lost, though JSON.parse would round.
    ["json", "[9007199254740993, 1.0]", '"value":[9007199254740993, 1.0]'],
    ["json", '\ufeff {\r\n\t"a" : "b c",\n  "d":[]\n}\n', '"value":{"a" : "b c","d":[]}'],
    ["json", '{"a":\t1,\t"b":2}', '"value":{"a":1,"b":2}'],
    ["json", '"\u2028\u009b\\n"', '"value":"\\u2028\\u009b\\n"'],
    ["string_UTF-8", 'é "\n\u001b', '"value":"é \\"\\n\\u001b"'],
    ["string_UTF-8", "", '"value":""'],
    ["string_UTF-8", "\ufeffa", '"value":"\\ufeffa"'],
    ["bytes", "az", '"hex":"617a"'],
    ["bytes", "", '"hex":""'],
    ["msgpack", "{}", '"hex":"7b7d"'],
    ["capnp", "a", '"hex":"61"'],
    ["structured-clone", "a", '"hex":"61"'],
    // Not known: by the name, then by what the bytes look like.
    ["my-JSON", "[1]", '"value":[1]'],
    ["my-json", "[1", '"value":"[1"'],
    ["yaml", "a: 1\n", '"value":"a: 1\\n"'],
    ["yaml", "\u0000", '"hex":"00"'],
    ["__proto__", "{}", '"value":"{}"'],
  ])("a payload of %s, %j, prints as %s", (codecName, payload, printed) => {
    expect(printPayload(codecName, Buffer.from(payload))).toBe(printed);
  });

  test("only the payload's own bytes of a larger buffer are printed", () => {
    expect(printPayload("bytes", Uint8Array.of(1, 2, 3, 4).subarray(1, 3))).toBe('"hex":"0203"');
  });

  test.each([
    ["json", Buffer.from("{"), '"hex":"7b"'],
    ["json", Buffer.from(""), '"hex":""'],
    ["json", notUtf8, '"hex":"7bff"'],
    ["string_UTF-8", notUtf8, '"hex":"7bff"'],
  ])(
    "a payload that is not valid %s is printed with an error and in hex: %j",
    (codecName, bytes, hex) => {
      const printed: unknown = JSON.parse(`{${printPayload(codecName, bytes)}}`);
      expect(printed).toEqual({ error: expect.stringMatching(/./), ...JSON.parse(`{${hex}}`) });
      expect(Object.keys(Object(printed))).toEqual(["error", "hex"]);
    },
  );

  test("bytes of a codec that is not known are never an error", () => {
    expect(printPayload("my-json", notUtf8)).toBe('"hex":"7bff"');
  });

  test("JSON nested a hundred thousand levels deep prints", () => {
    const deep = Buffer.from("[".repeat(1e5) + "]".repeat(1e5));
    expect(printPayload("json", deep)).toHaveLength(2e5 + '"value":'.length);
  });
});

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
