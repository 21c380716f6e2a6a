import { InvalidArgumentError } from "commander";
import { describe, expect, test } from "vitest";
import {
  parseDuration,
  parsePeriod,
  parsePositiveDuration,
  parsePositiveTimeout,
  parseTimeout,
} from "./duration.ts";

describe("parseDuration", () => {
  test.each([
    ["10s", 10_000],
    ["500ms", 500],
    ["2m", 120_000],
    ["1.5h", 5_400_000],
    ["3", 3_000],
    ["0", 0],
    ["0.0004s", 0],
    ["2147483647ms", 2_147_483_647],
    ["596h", 2_145_600_000],
    ["15min", 900_000],
    ["720h", 2_592_000_000],
    ["7d", 604_800_000],
    ["0.5d", 43_200_000],
    ["1w", 604_800_000],
  ])("%s is %d ms", (text, durationMs) => {
    expect(parseDuration(text)).toBe(durationMs);
  });

  test.each([
    "",
    "s",
    "-1s",
    "1 s",
    "10S",
    "1y",
    "1constructor",
    "1e3",
    "Infinity",
    "1s2",
    ".5s",
    "1.s",
    "٣s",
  ])("%j is not a duration", (text) => {
    expect(() => parseDuration(text)).toThrow(InvalidArgumentError);
  });

  test.each(["2147483648ms", "597h", "9".repeat(400)])(
    "%s is longer than a timer can be, and would fire at once",
    (text) => {
      expect(() => parseTimeout(text)).toThrow(/too long; at most 596h/);
    },
  );
});

test("all options take the same spellings, within their own limits", () => {
  for (const parse of [parsePositiveDuration, parseTimeout, parsePositiveTimeout]) {
    expect(["15min", "7d", "1w"].map(parse)).toEqual([900_000, 604_800_000, 604_800_000]);
  }
  expect([parseTimeout("0"), parseTimeout("2147483647ms")]).toEqual([0, 2_147_483_647]);
  for (const parse of [parsePositiveDuration, parsePositiveTimeout, parsePeriod]) {
    expect(() => parse("0d")).toThrow("Give at least 1ms");
  }
  expect(() => parseDuration("9".repeat(400))).toThrow(/too long/);
});

test("a period of weeks starts on a Monday, and any other on 1 January 1970", () => {
  const mondayMs = Date.UTC(1970, 0, 5);
  expect(["1w", "2w", "7d", "720h"].map(parsePeriod)).toEqual([
    { lengthMs: 604_800_000, offsetMs: mondayMs },
    { lengthMs: 1_209_600_000, offsetMs: mondayMs },
    { lengthMs: 604_800_000, offsetMs: 0 },
    { lengthMs: 2_592_000_000, offsetMs: 0 },
  ]);
});
