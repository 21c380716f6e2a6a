import { expect, test } from "vitest";
import { RowChanges } from "./row-changes.ts";

test("each difference is told once, also that a row has gone, and that it is back", () => {
  const news = new RowChanges("id");
  const [cellar, hall] = ["cellar", "hall"].map((id) => ({ id, count: 1 }));
  const take = (...rows) => news.diff(rows).map((line) => JSON.parse(line));
  expect(take(cellar, hall)).toEqual([cellar, hall]);
  expect(take(cellar, hall)).toEqual([]);
  expect(take({ id: "cellar", count: 2 }, hall)).toEqual([{ id: "cellar", count: 2 }]);
  expect(take(hall)).toEqual([{ id: "cellar", isGone: true }]);
  expect(take(hall)).toEqual([]);
  expect(take(hall, cellar)).toEqual([cellar]);
});
