import { expect, onTestFinished, test, vi } from "vitest";
import {
  clip,
  formatBytes,
  formatClock,
  formatLine,
  formatNumber,
  formatRoughBytes,
  shorten,
} from "./format.ts";

test.each([
  [19.834, "19.834"],
  [59.5 / 3, "19.83"],
  [0.1 + 0.2, "0.3"],
  [Math.fround(1013.2), "1,013.2"],
  [-122.419416, "-122.419416"],
  [2.5e-11, "2.5e-11"],
  [1e20 / 3, "3.333e+19"],
  [2e12, "2,000,000,000,000"],
  [-0, "0"],
])("%d is written as %s", (value, text) => expect(formatNumber(value)).toBe(text));

test("a latitude has the digits that its visible range needs", () => {
  expect(formatNumber(48.137154123456, 0.001)).toBe("48.13715");
});

test.each([
  ["2026-12-21T13:35:00Z", "14:35:00"],
  ["2026-12-20T22:59:59Z", "Dec 20, 23:59:59"],
  ["2025-12-21T13:35:00Z", "Dec 21, 2025, 14:35:00"],
  ["2026-10-25T00:30:00Z", "Oct 25, 02:30:00 UTC+2"],
  ["2026-10-25T01:30:00Z", "Oct 25, 02:30:00 UTC+1"],
  ["2026-10-25T02:00:00Z", "Oct 25, 03:00:00"],
])("on 21 December 2026 in Berlin, %s is written as %s", (time, text) => {
  vi.stubEnv("TZ", "Europe/Berlin");
  vi.setSystemTime("2026-12-21T18:00:00Z");
  onTestFinished(() => void vi.unstubAllEnvs().useRealTimers());
  expect(formatClock(Date.parse(time))).toBe(text);
});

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
