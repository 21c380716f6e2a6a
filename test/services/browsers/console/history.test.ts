import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readXlsx } from "hucre/xlsx";
import { expect, test } from "vitest";
import { createRecordingFile } from "../../../../src/record/file/writer.ts";
import { newFolder } from "../../../support/console/recordings.ts";
import { startConsole } from "../../../support/console/running-console.ts";
import { useBrowser } from "../harness.ts";
import {
  download,
  expectAccessible,
  expectText,
  expectTexts,
  expectTrue,
  sizes,
} from "./page-steps.ts";

const browser = useBrowser("chromium");
const topic = "dev.cellar.Temperature.json";

/** A reading each hour of a week in which Berlin's clocks go back: two tanks in °C, and a probe in °F. */
async function writeWeek(): Promise<string> {
  const path = join(newFolder(), "week.mcap");
  const file = await createRecordingFile(path);
  const startMs = Date.parse("2020-10-21T00:00+02:00");
  const about = { topic, kept: undefined, answerTopic: undefined };
  for (const [sender, unit] of [
    ["a", "°C"],
    ["b", "°F"],
  ] as const) {
    const text = JSON.stringify({
      type: "object",
      properties: { degrees: { type: "number", unit } },
    });
    await file.write({
      kind: "type",
      timeMs: startMs,
      sender,
      ...about,
      schema: { notation: "json-schema", text },
    });
  }
  let sequence = 0;
  for (let hour = 0; hour <= 7 * 24; hour++) {
    for (const [sender, tank, degrees] of [
      ["a", "A", 4],
      ["a", "B", 20],
      ["b", "C", 68],
    ] as const) {
      await file.write({
        kind: "message",
        role: "message",
        timeMs: startMs + hour * 3_600_000,
        topic,
        sender,
        sequence: sequence++,
        key: undefined,
        sentAtMs: undefined,
        payload: Buffer.from(JSON.stringify({ tank, degrees })),
      });
    }
  }
  await file.close();
  return path;
}

test("a week: an axis for each unit, a split, a range with its download, and zoom", async () => {
  const tab = await browser.open((await startConsole([await writeWeek()])).url);
  await tab.emulateTimezone("Europe/Berlin");
  await tab.setViewport(sizes.desktop);
  await expectTexts(tab, ".plot-unit", ["°C", "°F"]);
  await tab.locator(".plot-split .link").click();
  await expectTexts(
    tab,
    ".plot-label",
    [/A 4$/, /B 20$/, /C.* 68$/].map((each) => expect.stringMatching(each)),
  );

  await tab.click("#choose-range");
  await tab.locator("#range [name=from]").fill("2020-10-25T00:00");
  await tab.locator("#range [name=to]").fill("2020-10-26T00:00");
  await expectAccessible(tab);
  await tab.click("#range .go");
  await expectText(tab, "#save-span", "Save these 25 hours");
  const csv = readFileSync(await download(tab, "#save-csv", /\.csv$/), "utf8");
  expect(new Set(csv.match(/^2020-10-\d\d/gm))).toEqual(new Set(["2020-10-25", "2020-10-26"]));
  const xlsx = await readXlsx(readFileSync(await download(tab, "#save-xlsx", /\.xlsx$/)));
  const [headings, ...rows] = xlsx.sheets[0]?.rows ?? [];
  expect(headings).toEqual([
    "time (Europe/Berlin)",
    "degrees A (°C)",
    "degrees B (°C)",
    "degrees C (°F)",
  ]);
  expect(rows.pop()?.[0]).toBe("interval: 5 min");
  expect(rows.map((row) => row.slice(1))).toEqual(
    Array.from({ length: 25 * 12 + 1 }, () => [4, 20, 68]),
  );
  await tab.focus(".plot-cursor");
  await tab.keyboard.press("Home");
  await expectTexts(tab, ".plot-time", ["Oct 25, 2020, 00:00"]);
  await tab.keyboard.press("+");
  await expectText(tab, "#reset-zoom", "Oct 25, 2020, 00:00 – 11:30");
  await tab.evaluate("history.back()");
  await expectText(tab, "#save-span", "Save these 25 hours");
  await tab.click("#reset-zoom");
  await expectText(tab, "#save-span", "Save these 7 days");

  await expectTrue(tab, `document.querySelector(".plot-cursor").ariaLabel.includes("7 days")`);
  await tab.mouse.move(700, 500);
  await tab.mouse.down();
  await tab.mouse.move(900, 500);
  await tab.mouse.up();
  await expectText(tab, "#reset-zoom", /^Oct 23, 2020, .* – Oct 24, 2020, /);
  await tab.reload();
  await expectText(tab, "#type", /Split by tank.*Oct 23, 2020/);
});
