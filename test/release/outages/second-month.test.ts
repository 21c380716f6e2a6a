/**
 * A brewery's settings and its list of tanks, through two power cuts. Tanks A and R have Python thermostats,
 * and B and K have probes on the mesh. K's probe breaks, and the brewer retires R.
 */
import { copyFileSync, mkdirSync } from "node:fs";
import { resolve } from "node:path";
import process from "node:process";
import type { Page } from "puppeteer-core";
import { expect, test } from "vitest";
import {
  download,
  expectAccessible,
  expectText,
  expectTexts,
  openType,
  sizes,
} from "../../services/browsers/console/page-steps.ts";
import { fill, press } from "../../services/browsers/console/panels.ts";
import { useBrowser } from "../../services/browsers/harness.ts";
import { exportTopic } from "../../services/outages/exported.ts";
import { Installation, type Program } from "../../services/outages/installation.ts";
import { readBack } from "../spreadsheets/read-back.ts";
import { Laptop } from "./laptop.ts";
import {
  expectCoolsTo,
  expectWarmsTo,
  installThermostat,
  startThermostat,
  statesOf,
} from "./thermostat.ts";

const browser = useBrowser("chromium");
const [temperature, setPoint] = ["dev.brewery.Temperature.json", "dev.brewery.SetPoint.json"];
const saved = ".cache/outages/second-month";
const cardOf = (tank: string) => `.tiles .tile:has([aria-label^="Plot Tank ${tank} "])`;

const openConsole = ({ address, token }: Laptop) =>
  browser.open(`http://${address}/#token=${token}`);

/** Without the link, no program learns that its connection has ended. */
async function cutPower(brewery: Installation, programs: readonly Program[]): Promise<void> {
  await brewery.dropLink();
  await Promise.all(programs.map((program) => program.end("SIGKILL")));
}

async function sendSetPoint(laptop: Laptop, tank: string, celsius: number): Promise<void> {
  const tab = await openConsole(laptop);
  await tab.setViewport(sizes.desktop);
  await tab.locator("::-p-text(Types)").click();
  await expectText(tab, "body", "SetPoint");
  await openType(tab, setPoint);
  await fill(tab, '#send [name="/tank"]', tank);
  await fill(tab, '#send [name="/celsius"]', `${celsius}`);
  await press(tab, "#send .go");
  await expectText(tab, "#send .recent", "Sent");
  await tab.close();
}

/** Checks the overview at both sizes, and saves screenshots, also if it is wrong. */
async function expectCards(
  tab: Page,
  name: string,
  tanks: string,
  problems: string,
): Promise<void> {
  const titlesOf = (letters: string) => Array.from(letters, (tank) => `Tank ${tank}`);
  for (const size of ["phone", "desktop"] as const) {
    await tab.setViewport(sizes[size]);
    try {
      await expectTexts(tab, ".tiles h2", titlesOf(tanks));
      await expectTexts(tab, ".tiles .tile:has(.is-warning) h2", titlesOf(problems));
      const count = expect.stringMatching(`^${problems.length} ?problem`);
      await expectTexts(tab, "#problems", problems === "" ? [] : [count]);
      await expectAccessible(tab);
    } finally {
      await tab.screenshot({ path: `${saved}-${name}-${size}.png` });
    }
  }
}

async function removeOnPhone(tab: Page, tank: string): Promise<void> {
  await tab.setViewport(sizes.phone);
  await tab.locator(`${cardOf(tank)} button::-p-text(Remove)`).click();
  await tab.locator("dialog label::-p-text(Delete)").click();
  await tab.screenshot({ path: `${saved}-remove-phone.png` });
  await tab.locator("dialog .go").click();
  await tab.waitForSelector("dialog[open]", { hidden: true });
}

async function expectSpreadsheet(tab: Page): Promise<void> {
  const lines = ["A Temperature", "A Set point", "B Temperature", "K Temperature"];
  for (const line of lines) await tab.locator(`[aria-label^="Plot Tank ${line}"]`).click();
  await tab.waitForSelector(`.plot-end:nth-of-type(${lines.length})`);
  await expectCards(tab, "plot", "ABK", "K");
  const path = await download(tab, "#selection button::-p-text(Spreadsheet)", /\.xlsx$/);
  copyFileSync(path, `${saved}.xlsx`);
  const [headings, ...rows] = (await readBack(path))["plot"];
  expect(headings).toEqual([
    expect.stringMatching(/^time/),
    ...lines.map((line) => `Tank ${line} (°C)`),
  ]);
  expect(rows.pop()).toEqual([expect.stringMatching(/^interval/)]);
  // A line chart needs evenly spaced times, and only numbers beside them.
  const times = rows.map(([time]) => Date.parse(`${(time as { date: string }).date}Z`));
  const steps = new Set(times.slice(1).map((timeMs, at) => timeMs - times[at]));
  expect([...steps]).toEqual([expect.toSatisfy((stepMs) => stepMs > 0)]);
  const [measured, wanted, healthy, broken] = lines.map((_, at) =>
    rows.flatMap((row) => (row[at + 1] as number | null) ?? []),
  );
  expect([...measured, ...wanted].every(Number.isFinite)).toBe(true);
  expect([wanted[0], wanted.at(-1)]).toEqual([12, 8]);
  expect(measured[0]).toBeGreaterThan(13);
  expect(Math.abs((measured.at(-1) ?? 0) - 8)).toBeLessThan(1);
  expect([new Set(healthy), new Set(broken)]).toEqual([new Set([18]), new Set([4])]);
  // The broken probe's line ends, and no restart continues it.
  const afterPost = rows.slice(rows.findIndex((row) => row[2] === 8));
  expect(afterPost.flatMap((row) => row[4] ?? [])).toEqual([]);
}

test("a brewery keeps its settings and its list of tanks", {
  timeout: 600_000,
}, async (context) => {
  mkdirSync(".cache/outages", { recursive: true });
  const brewery = await Installation.open(context, "a mesh with a key");
  const startProbe = (...args: string[]) =>
    brewery.start("shed", [
      process.execPath,
      resolve("test/release/outages/programs/probe.js"),
      ...args,
    ]);
  let serve = await brewery.startServe();
  const laptop = await Laptop.open(context, brewery);
  installThermostat(brewery);
  const thermostat = await startThermostat(brewery, "A", 13);
  const retiring = await startThermostat(brewery, "R", 16);
  const [probe, breakingProbe] = [startProbe("B", "18"), startProbe("K", "4")];

  // Nothing is cooled until the brewer gives set-points.
  await expectWarmsTo(thermostat, 13.5);
  let tab = await openConsole(laptop);
  await expectCards(tab, "start", "ABKR", "");
  expect(statesOf(thermostat).filter(({ isCooling }) => isCooling)).toEqual([]);
  await sendSetPoint(laptop, "A", 12);
  await sendSetPoint(laptop, "R", 15);
  await Promise.all([expectCoolsTo(thermostat, 12), expectCoolsTo(retiring, 15)]);

  await breakingProbe.end("SIGKILL");
  await expectCards(tab, "broken-probe", "ABKR", "K");
  await tab.close();

  // The server loses power right after it has confirmed a new set-point.
  const posted = await laptop.request("POST", `/topics/${setPoint}`, { tank: "A", celsius: 8 });
  expect(posted).toMatchObject({ kept: true, key: "A", warnings: [] });
  await cutPower(brewery, [serve]);
  // Without its server, a thermostat stops cooling.
  await expectWarmsTo(retiring, 16);
  await brewery.restoreLink();
  serve = await brewery.startServe();
  await Promise.all([expectCoolsTo(thermostat, 8), expectCoolsTo(retiring, 15)]);
  tab = await openConsole(laptop);
  await expectCards(tab, "first-cut", "ABKR", "K");

  await retiring.end("SIGKILL");
  await expectCards(tab, "switched-off", "ABKR", "KR");
  await removeOnPhone(tab, "R");
  await expectTexts(tab, ".tiles h2", ["Tank A", "Tank B", "Tank K"]);
  await tab.close();

  // The whole brewery loses power, so only the server's disk remembers anything.
  await cutPower(brewery, [serve, thermostat, probe]);
  await brewery.restoreLink();
  const rebooted = await startThermostat(brewery, "A", 11);
  startProbe("B", "18");
  await brewery.startServe();
  await expectCoolsTo(rebooted, 8);
  tab = await openConsole(laptop);
  await expectCards(tab, "second-cut", "ABK", "K");
  await expectText(tab, cardOf("A"), /\b8(\.0+)? °C Change/);
  await expectText(tab, cardOf("K"), /stale.* 4(\.0+)? °C/);
  const stateOf = async (topic: string) => {
    const { entries } = (await laptop.request("GET", `/state/${topic}`)) as {
      entries: { key: string; isStale: boolean }[];
    };
    return entries.map(({ key, isStale }) => `${key} is ${isStale ? "stale" : "fresh"}`).sort();
  };
  expect(await stateOf(temperature)).toEqual(["A is fresh", "B is fresh", "K is stale"]);
  expect(await stateOf(setPoint)).toEqual(["A is fresh"]);
  const history = await exportTopic(brewery.folder, temperature);
  const retired = history.filter((row) => row.tank === "R" && row["celsius (°C)"]);
  expect(retired.length).toBeGreaterThan(10);

  await expectSpreadsheet(tab);
});
