import { expect, test } from "vitest";
import { alignedData, withHolds } from "./aligned-data.ts";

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
