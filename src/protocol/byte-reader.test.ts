import { expect, test } from "vitest";
import { ByteReader } from "./byte-reader.ts";
import { ByteWriter } from "./byte-writer.ts";

test("a repeated text is never confused with the one before", () => {
  // The character codes of "Ã©" are the bytes of "é".
  const texts = ["tank", "tank", "tanK", "tan", "", "Ã©", "é", "é", "x".repeat(128), "\n"];
  const writer = new ByteWriter(1);
  for (const text of texts) writer.text(text);
  const reader = new ByteReader(writer.finish());
  expect(texts.map(() => reader.repeatedText())).toEqual(texts);
  expect(() => new ByteReader(Uint8Array.of(1)).repeatedText()).toThrow("ends too early");
});
