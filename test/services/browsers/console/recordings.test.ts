import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { readXlsx } from "hucre/xlsx";
import { expect, test } from "vitest";
import { newFolder, readRecording, writeCellar } from "../../../support/console/recordings.ts";
import { startConsole } from "../../../support/console/running-console.ts";
import { useBrowser } from "../harness.ts";
import { openConsole } from "./fixture.ts";
import {
  download,
  expectAccessible,
  expectText,
  expectTexts,
  expectTrue,
  picture,
  setTheme,
  sizes,
  Temperature,
} from "./page-steps.ts";

const browser = useBrowser("chromium");
const reading = (celsius: number) => ({ tank: "A", celsius, litres: 700 });

test("Record begins with the kept values, also stale ones, and survives a reload", async () => {
  const folder = newFolder();
  const { tab, program } = await openConsole(browser, { args: ["--record-dir", folder] });
  const [cellar, shed] = [await program("cellar"), await program("shed")];
  await cellar.transmit(Temperature, reading(11.4));
  await shed.transmit(Temperature, { tank: "D", celsius: 6.2, litres: 1 });
  await expectText(tab, "#tab-panel", /11\.4.*6\.2/);
  await shed.close();
  await expectText(tab, "#tab-panel", "Stale");
  await tab.locator("#record").click();
  await expectText(tab, ".notices", `in ${join(folder, "plexo-")}`);
  await tab.reload();
  await expectText(tab, "#record", "Stop recording");
  await cellar.transmit(Temperature, reading(12.5));
  await expectText(tab, "#tab-panel", "12.5");
  await setTheme(tab, "dark");
  await expectAccessible(tab);
  await picture(tab, "record");
  await tab.locator("#record").click();
  await expectText(tab, ".notices", "The recording is saved");
  await tab.locator(".notices ::-p-text(Dismiss)").click();
  await tab.reload();
  await expectText(tab, "#tab-panel", "12.5");
  expect(await tab.$(".notices ::-p-text(The recording is saved)")).toBeNull();

  const { info, values, events } = await readRecording(join(folder, readdirSync(folder)[0] ?? ""));
  expect(info.isComplete).toBe(true);
  expect(values).toHaveLength(3);
  expect(values).toContainEqual(reading(11.4));
  expect(values.at(-1)).toEqual(reading(12.5));
  expect(events).toContainEqual(expect.objectContaining({ kind: "status", key: "D" }));
});

test("a read-only console downloads the visible span, in the browser's time zone", async () => {
  const { tab, program, server } = await openConsole(browser, { args: ["--read-only"] });
  await tab.emulateTimezone("Asia/Tokyo");
  const cellar = await program("cellar");
  await cellar.transmit(Temperature, reading(11.4));
  await expectText(tab, "#tab-panel", "11.4");
  await expectTexts(tab, "#record", []);
  const { nowMs } = await server.call("status", {});
  await tab.evaluate(`location.hash = "at=${Math.ceil(nowMs)}"`);
  await expectText(tab, ".moment", "Paused");
  await cellar.transmit(Temperature, reading(99.5));
  const latest = () => server.call("values", { topic: "dev.cellar.Temperature.json", limit: 1 });
  await expect.poll(latest, { timeout: 30_000 }).toMatchObject({ entries: [{ text: "99.5" }] });

  const { values } = await readRecording(await download(tab, "#save-span", /^plexo-[\d-]+\.mcap$/));
  expect(values.at(-1)).toEqual(reading(11.4));
  const csv = readFileSync(await download(tab, "#save-csv", /^Temperature-[\d-]+\.csv$/), "utf8");
  expect(csv).toMatch(/Asia\/Tokyo[^]*11\.4/);
  expect(csv).not.toContain("99.5");
});

test("a recording can be scrubbed, played and exported", async () => {
  const path = await writeCellar(join(newFolder(), "monday.mcap"), { count: 1801 });
  const tab = await browser.open((await startConsole([path])).url);
  await tab.emulateTimezone("Asia/Tokyo");
  // The page of a recording does not render its time again by itself.
  await tab.reload();
  await tab.setViewport(sizes.desktop);
  await expectTexts(tab, ".plot-label", ["A 1,800"]);
  await expectText(tab, ".timeline", /Play.*Jan 15, 2027 17:30:00 Save these 30 minutes/);
  await expectTexts(tab, "#record, #why, #send", []);
  await expectText(tab, "#map", /^(?!.*nobody).*cellar/);
  await expectAccessible(tab);
  await picture(tab, "file");

  await tab.focus(".scrubber");
  await tab.keyboard.press("PageDown");
  await expectTexts(tab, ".plot-label", ["A 1,620"]);
  await tab.locator('[aria-label="Span"] button:first-child').click();
  await expectText(tab, "#save-span", "Save this minute");
  await download(tab, "#save-span", /^plexo-2027-01-15-172600\.mcap$/);
  await download(tab, "#save-xlsx", /^Temperature-plot-2027-01-15-172600\.xlsx$/);
  const xlsx = await download(tab, "#save-readings", /^Temperature-2027-01-15-172600\.xlsx$/);
  const [headings = [], ...rows] = (await readXlsx(readFileSync(xlsx))).sheets[0]?.rows ?? [];
  const column = headings.findIndex((heading) => String(heading).includes("°C"));
  // The first row is the kept value from before the span.
  expect(rows.map((row) => row[column])).toEqual(Array.from({ length: 62 }, (_, n) => 1559 + n));
  expect(rows.at(-1)?.[0]).toEqual(new Date("2027-01-15T17:27:00Z"));

  await tab.click("#pause");
  await expectText(tab, "#tab-panel", /1,6[2-9][1-9]/);
  await tab.click("#pause");
  await expectText(tab, "#pause", "Play");
  await tab.select("#speed", "1000");
  await tab.click("#pause");
  await expectTexts(tab, ".plot-label", ["A 1,800"]);
  await expectText(tab, "#pause", "Play");
  await tab.setViewport(sizes.phone);
  await expectTrue(tab, `document.querySelector(".panes").innerText.includes("Send") === false`);
  await expectAccessible(tab);
});
