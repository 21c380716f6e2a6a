import { expect, test } from "vitest";
import {
  clip,
  formatBytes,
  formatLine,
  formatNumber,
  formatReading,
  formatRoughBytes,
  shorten,
} from "./format.ts";

test.each([
  [19.834, "19.83", "19.83"],
  [1284.44, "1,284", "1,284.4"],
  [1.2e-7, "1.20e-7", "1.20e-7"],
  [2e12, "2.00e+12", "2,000,000,000,000"],
])("%d is written as %s, and in a summary as %s", (value, number, reading) => {
  expect([formatNumber(value), formatReading(value)]).toEqual([number, reading]);
});

test("a summary shows no negative zero", () => expect(formatReading(-0)).toBe("0"));

test.each([
  [41, "41 B", "41 B"],
  [2_000, "2.0 kB", "2 kB"],
  [35_400, "35.4 kB", "35 kB"],
  [1_260_000, "1.3 MB", "1.3 MB"],
])("%d bytes are written as %s, and in a summary as %s", (count, exact, rough) => {
  expect([formatBytes(count), formatRoughBytes(count)]).toEqual([exact, rough]);
});

test("a text that is too long ends in an ellipsis", () => {
  expect([clip("abc", 3), clip("abcd", 3)]).toEqual(["abc", "abc…"]);
  expect([shorten("abc", 3), shorten("abcd", 3)]).toEqual(["abc", "ab…"]);
  expect(formatLine(`a\n b${"c".repeat(200)}`)).toBe(`a b${"c".repeat(116)}…`);
});
