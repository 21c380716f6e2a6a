import { expect, test } from "vitest";
import { useBrowser } from "../harness.ts";
import { openConsole } from "./fixture.ts";
import { expectTrue, Temperature } from "./page-steps.ts";

const browser = useBrowser("chromium");

/** Opens the overview of twelve tanks, with these fields ticked. */
async function openPlot(rows: readonly (readonly [tank: string, field: string])[]) {
  const { tab, program } = await openConsole(browser);
  const cellar = await program("cellar");
  for (const tank of "ABCDEFGHIJKL")
    await cellar.transmit(Temperature, { tank, celsius: 9, litres: 700 });
  const plot = rows.map((row) => ["plot", JSON.stringify([Temperature.name, ...row])]);
  await tab.evaluate(`location.hash = "page=overview&${new URLSearchParams(plot).toString()}"`);
  await expectTrue(tab, `document.querySelectorAll(".plot-end").length === ${rows.length}`);
  return tab;
}

test.each([
  { width: 390, height: 720 },
  { width: 320, height: 568 },
  { width: 844, height: 390 },
  { width: 568, height: 320 },
  { width: 1280, height: 600 },
])("at $width×$height, a plot of two units shows its time axis and its legend", async (size) => {
  const tab = await openPlot([
    ["A", "celsius"],
    ["B", "celsius"],
    ["A", "litres"],
  ]);
  await tab.setViewport(size);
  await expectTrue(
    tab,
    `document.querySelector(".plot-axes").clientWidth === document.querySelector(".plot").clientWidth`,
  );
  const hiddenPixels = `Math.max(0, ...[...document.querySelectorAll(".plot, .plot-legend")].map(
    (part) => Math.floor(part.getBoundingClientRect().bottom - selection.getBoundingClientRect().bottom)))`;
  await expect.poll(() => tab.evaluate(hiddenPixels)).toBe(0);
  await expectTrue(tab, `selection.getBoundingClientRect().bottom <= innerHeight`);
  await expectTrue(tab, `document.querySelector(".overview-cards").clientHeight >= 60`);
});

test("a row stays in view when its tick makes the plot higher", async () => {
  const tab = await openPlot([["A", "celsius"]]);
  await tab.setViewport({ width: 320, height: 568 });
  const box = await tab.waitForSelector('[aria-label="Plot Tank C Temperature: litres"]');
  await box?.evaluate((element) => element.closest("label")?.scrollIntoView({ block: "end" }));
  await box?.click();
  await expectTrue(tab, `document.querySelectorAll(".plot-end").length === 2`);
  await expect.poll(() => box?.isIntersectingViewport({ threshold: 0.99 })).toBe(true);
});

test("twelve ticked rows have twelve colours, in both themes", async () => {
  const tab = await openPlot("ABCDEFGHIJKL".split("").map((tank) => [tank, "celsius"]));
  for (const theme of ["light", "dark"]) {
    await tab.evaluate(`document.documentElement.dataset.theme = "${theme}"`);
    const colors = await tab.$$eval(".plot-end", (ends) =>
      ends.map((end) => getComputedStyle(end).color),
    );
    expect(new Set(colors).size).toBe(12);
  }
});
