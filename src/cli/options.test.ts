import { expect, test } from "vitest";
import { sizeParser } from "./options.ts";

test.each([
  ["20GB", 20e9],
  ["20 GB", 20e9],
  ["1.5 MiB", 1_572_864],
  ["10k", 10_000],
])("%j is %d bytes", (text, bytes) => expect(sizeParser(10)(text)).toBe(bytes));

test.each(["20", "20 ", "GB", "20 G B", "9 kB"])("%j is refused as a size", (text) => {
  expect(() => sizeParser(10)(text)).toThrow("Give a size such as 500MB or 2GiB, at least 10kB");
});
