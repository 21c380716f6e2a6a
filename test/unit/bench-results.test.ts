import { expect, test } from "vitest";
import { ResultReader } from "../../bench/results/reader.ts";
import { summary } from "../../bench/side-by-side.ts";

function readerOf(ours: number[], higherIsBetter: boolean): ResultReader {
  const figures = new Map([
    ["plexo", summary("plexo", ours)],
    ["peer", summary("peer", [90, 100, 110])],
  ]);
  const section = { title: "run", how: "", unit: "", higherIsBetter, figures, targets: [] };
  return new ResultReader(new Map([["run", section]]));
}

const comparisons = [["row", "run", "plexo", "peer"]] as const;

test.each([
  [[190, 200, 210], true, "**2**"],
  [[190, 200, 210], false, "**0.5**"],
  [[105, 200, 295], true, "**2**"],
  [[295, 200, 105], true, "2, within the noise"],
  [[295, 200, 105], false, "0.5, within the noise"],
])("the rounds %j (higher is better: %s) have the ratio %s", (ours, higherIsBetter, ratio) => {
  const table = readerOf(ours, higherIsBetter).ratios(comparisons);
  expect(table).toContain(`| row | peer | 200 | 100 | ${ratio} |`);
});
