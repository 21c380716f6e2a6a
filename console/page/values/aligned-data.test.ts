import { expect, test } from "vitest";
import { alignedData } from "./aligned-data.ts";

test("a gap lasts until the next value of its own line, whatever other lines have", () => {
  const [times, broken, whole] = alignedData([
    { times: [0, 1, 9], values: [19, null, 16] },
    { times: [2, 3], values: [4, 5] },
  ]);
  expect(times).toEqual([0, 1, 2, 3, 9]);
  expect(broken).toEqual([19, null, null, null, 16]);
  expect(whole).toEqual([undefined, undefined, 4, 5, undefined]);
});
