import { expect, test } from "vitest";
import { alignedData, pointsWithoutLine, withHolds } from "./aligned-data.ts";

test("a gap lasts until the next value of its own line, whatever other lines have", () => {
  const [times, broken, whole] = alignedData([
    { times: [0, 1, 9], values: [19, null, 16] },
    { times: [2, 3], values: [4, 5] },
  ]);
  expect(times).toEqual([0, 1, 2, 3, 9]);
  expect(broken).toEqual([19, null, null, null, 16]);
  expect(whole).toEqual([undefined, undefined, 4, 5, undefined]);
});

test("a kept value holds until the next one or a gap, however soon that comes", () => {
  expect(withHolds({ times: [0, 30, 34, 40, 50], values: [20, 120, 20, null, 120] })).toEqual({
    times: [0, 30, 30, 34, 34, 40, 40, 50],
    values: [20, 20, 120, 120, 20, 20, null, 120],
  });
});

test("a value that was fresh for a moment gets a dot, and one with a visible line does not", () => {
  const { times, values } = withHolds({ times: [0, 0.1, 50, 90], values: [4, null, 5, null] });
  const dots = pointsWithoutLine(values, (index) => times[index]);
  expect(new Set(dots.map((index) => values[index]))).toEqual(new Set([4]));
});
