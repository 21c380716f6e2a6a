import { describe, expect, test } from "vitest";
import { UsageError } from "../errors.ts";
import { checkCount, checkMilliseconds, checkRange } from "./ranges.ts";

describe("a count", () => {
  test.each([1, 1_000, Number.POSITIVE_INFINITY])("of %s is taken", (value) => {
    expect(checkCount("limit", value)).toBe(value);
  });

  test.each([0, -1, 1.5, Number.NaN, Number.NEGATIVE_INFINITY])("of %s is refused", (value) => {
    expect(() => checkCount("limit", value)).toThrow(UsageError);
    expect(() => checkCount("limit", value)).toThrow(`limit is ${value}`);
  });
});

describe("a number with two bounds", () => {
  test.each([1, 5, 9])("of %s is taken", (value) => {
    expect(checkRange("level", value, 1, 9)).toBe(value);
  });

  test.each([0, 10, 1.5, Number.NaN, Number.POSITIVE_INFINITY])("of %s is refused", (value) => {
    expect(() => checkRange("level", value, 1, 9)).toThrow(
      `level is ${value}; give a whole number from 1 to 9`,
    );
  });
});

describe("a time", () => {
  test.each([0, 0.5, Number.POSITIVE_INFINITY])("of %s ms is taken", (value) => {
    expect(checkMilliseconds("lingerMs", value)).toBe(value);
  });

  test.each([-1, Number.NaN])("of %s ms is refused", (value) => {
    expect(() => checkMilliseconds("lingerMs", value)).toThrow(`lingerMs is ${value}`);
  });
});
