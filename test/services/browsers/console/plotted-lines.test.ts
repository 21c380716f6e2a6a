import { readFileSync } from "node:fs";
import { readXlsx } from "hucre/xlsx";
import { expect, test } from "vitest";
import { useBrowser } from "../harness.ts";
import { openConsole } from "./fixture.ts";
import { download, expectText, expectTexts, expectTrue, sizes, Temperature } from "./page-steps.ts";

const browser = useBrowser("chromium");

test("the downloads of a selected key have only its line, and a limited axis survives a reload and changes no value", async () => {
  const { tab, program } = await openConsole(browser);
  await tab.setViewport(sizes.desktop);
  const cellar = await program("cellar");
  await cellar.transmit(Temperature, { tank: "A", celsius: 25.5, litres: 700 });
  await cellar.transmit(Temperature, { tank: "B", celsius: 18.5, litres: 700 });
  await tab.evaluate(`location.hash = "topic=${Temperature.name}&key=A"`);
  await expectTexts(tab, ".plot-label", ["A 25.5"]);

  await tab.locator(".plot-ranges summary").click();
  await tab.type('[aria-label^="Minimum"]', "0\n");
  await tab.type('[aria-label^="Maximum"]', "10\n");
  await expectTrue(tab, `/^°C0.*10$/.test(document.querySelector(".plot-axes").textContent)`);
  await expectTexts(tab, ".plot-label", ["A 25.5"]);

  await expectTrue(tab, `decodeURIComponent(location.hash).includes('"0","10"')`);
  await tab.reload();
  await expectTrue(tab, `/^°C0.*10$/.test(document.querySelector(".plot-axes")?.textContent)`);
  await expectTrue(tab, `document.querySelector('[aria-label^="Maximum"]').value === "10"`);

  const csv = readFileSync(await download(tab, "#save-csv", /\.csv$/), "utf8");
  expect(csv).toMatch(/\)","celsius A \(°C\)","sender","note"\r\n[^]*,25\.5,/);
  expect(csv).not.toContain(",18.5,");
  const xlsx = await readXlsx(readFileSync(await download(tab, "#save-xlsx", /\.xlsx$/)));
  const rows = xlsx.sheets[0]?.rows ?? [];
  expect(rows[0]?.slice(1)).toEqual(["celsius A (°C)"]);
  expect(rows.at(-2)).toEqual([expect.any(Date), 25.5]);
});

test("the selected key applies to the readings of every tab, and of split lines", async () => {
  const { tab, program } = await openConsole(browser);
  await tab.setViewport(sizes.desktop);
  const cellar = await program("cellar");
  await cellar.transmit(Temperature, { tank: "A", celsius: 25.5, litres: 700 });
  await cellar.transmit(Temperature, { tank: "B", celsius: 18.5, litres: 700 });
  await expectText(tab, "#tab-panel", /25\.5.*18\.5/);
  for (const [part, shown] of [
    ["tab=messages", ".messages"],
    ["by=tank", ".plot-split"],
  ]) {
    await tab.evaluate(`location.hash = "topic=${Temperature.name}&key=A&${part}"`);
    await tab.waitForSelector(shown);
    const csv = readFileSync(await download(tab, "#save-csv", /\.csv$/), "utf8");
    expect(csv).toContain(",25.5,");
    expect(csv).not.toContain(",18.5,");
  }
});

test("a plot asks only for the chosen span, and a new type fills its width", async () => {
  const { tab, program } = await openConsole(browser);
  await tab.setViewport(sizes.desktop);
  await tab.evaluate(`{
    const send = fetch;
    globalThis.spansMs = [];
    globalThis.fetch = (path, options) => {
      for (const { name, input } of JSON.parse(options.body))
        if (name === "plot") spansMs.push(input.spanMs);
      return send(path, options);
    };
  }`);
  await tab.evaluate(`location.hash = "topic=${Temperature.name}&span=30d"`);
  const cellar = await program("cellar");
  await cellar.transmit(Temperature, { tank: "A", celsius: 25.5, litres: 700 });
  await expectTexts(tab, ".plot-label", ["A 25.5"]);
  const count = Number(await tab.evaluate("spansMs.length"));
  await expectTrue(tab, `spansMs.length > ${count} + 1`);
  expect(await tab.evaluate("[...new Set(spansMs)]")).toEqual([30 * 86_400_000]);
  await tab.focus(".plot-cursor");
  await tab.keyboard.press("End");
  // The cursor has seconds only in a plot of up to a day.
  await expectTrue(
    tab,
    String.raw`/:\d\d:\d\d/.test(document.querySelector(".plot-cursor").ariaValueText)`,
  );
});
