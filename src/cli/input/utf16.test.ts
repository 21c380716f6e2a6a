import { Buffer } from "node:buffer";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { CodecError } from "plexo";
import { describe, expect, test } from "vitest";
import { asUtf8, looksLikeUtf16 } from "./utf16.ts";

const text = "\ufeffMärzen 🍺\r\nPils\r\n";
const littleEndian = Buffer.from(text, "utf16le");

/** The result for an input that arrives in pieces of `length` bytes. */
async function recoded(input: Uint8Array, length: number): Promise<string> {
  const pieces = Array.from({ length: Math.ceil(input.length / length) }, (_, index) =>
    input.subarray(index * length, (index + 1) * length),
  );
  return (await buffer(asUtf8(Readable.from(pieces)))).toString();
}

describe("asUtf8", () => {
  test.each([1, 2, 3, 5, 1_000])(
    "reads UTF-16 with a mark in pieces of %d bytes",
    async (length) => {
      const bigEndian = Buffer.from(littleEndian).swap16();
      expect(await recoded(littleEndian, length)).toBe(text.slice(1));
      expect(await recoded(bigEndian, length)).toBe(text.slice(1));
    },
  );

  test.each([[""], ["a"], ["\ufeffa\n"], ["þÿ"]])(
    "passes on %j in UTF-8 unchanged",
    async (input) => {
      expect(await recoded(Buffer.from(input), 1)).toBe(input);
    },
  );

  test("passes on a first byte that no second one follows", async () => {
    expect(await buffer(asUtf8(Readable.from([Buffer.of(0xff)])))).toEqual(Buffer.of(0xff));
  });

  test("refuses half a character after the mark", async () => {
    await expect(recoded(littleEndian.subarray(0, 5), 5)).rejects.toThrow(CodecError);
  });
});

test("looksLikeUtf16 finds each script whose letters are valid UTF-8 in pairs", () => {
  for (const word of ["Pils", "P", "Пиво", "שלום", "a b", "Пиво 5"]) {
    for (const bytes of [Buffer.from(word, "utf16le"), Buffer.from(word, "utf16le").swap16()]) {
      expect(looksLikeUtf16(bytes.toString())).toBe(true);
    }
  }
  for (const line of ["", "P", "Pils", "\0", "a\0b c"]) expect(looksLikeUtf16(line)).toBe(false);
});
