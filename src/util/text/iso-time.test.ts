import { expect, test } from "vitest";
import { IsoTimes } from "./iso-time.ts";

test("each time equals that of Date, in any order and across midnight", () => {
  const times = new IsoTimes("T");
  for (const dayMs of [0, Date.UTC(2026, 0, 5), Date.UTC(-1, 0), Date.UTC(10_000, 0), 0]) {
    for (const ms of [0, -1, -0.5, 7, 59_999.9, 45_296_078, 86_399_999, 86_400_000, 1]) {
      expect(`${times.format(dayMs + ms)}Z`).toBe(new Date(dayMs + ms).toISOString());
    }
  }
});

test("an invalid time throws, and does not affect the next one", () => {
  const times = new IsoTimes(" ");
  for (const timeMs of [Number.NaN, Infinity, 9e15, 9e15])
    expect(() => times.format(timeMs)).toThrow(RangeError);
  expect(times.format(1)).toBe("1970-01-01 00:00:00.001");
});
