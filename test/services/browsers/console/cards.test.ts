import { connectAsync } from "mqtt";
import { Namespace, Neuron, openGanglion, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { fileStore } from "plexo/store";
import type { Page } from "puppeteer-core";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { makeFolder, startServe } from "../../../support/console/running-serve.ts";
import { startMosquitto } from "../../mqtt/broker.ts";
import { useBrowser } from "../harness.ts";
import { openConsole } from "./fixture.ts";
import {
  expectAccessible,
  expectText,
  expectTexts,
  expectTrue,
  picture,
  sizes,
  Temperature,
} from "./page-steps.ts";

const browser = useBrowser("chromium");
const laptop = { width: 1366, height: 768 };
const probeIds = ["00000566CC39", "0000059352D4"];

/** A server with a Tasmota that has two probes. */
async function openFridge() {
  const broker = await startMosquitto();
  const device = await connectAsync(broker.url, { reconnectPeriod: 0 });
  onTestFinished(() => device.endAsync(true));
  const server = await startServe([`${broker.url}?devices`, "--store", makeFolder()("store")]);
  const tab = await browser.open(server.url);
  const probes = probeIds.map((Id, at) => [`DS18B20-${at + 1}`, { Id, Temperature: 4.0625 + at }]);
  const sensor = JSON.stringify({ ...Object.fromEntries(probes), TempUnit: "C" });
  await expect
    .poll(() => device.publishAsync("tele/fridge/SENSOR", sensor).then(() => tab.$(".tile-row")))
    .not.toBeNull();
  return { server, tab };
}

test("a device's row shows its key, and copies it without the clipboard API", async () => {
  const { tab } = await openFridge();
  await tab.setViewport(sizes.phone);
  // As on plain HTTP beyond loopback.
  await tab.evaluate("delete Navigator.prototype.clipboard");
  const key = `tasmota/fridge/DS18B20-${probeIds[0]}/Temperature`;
  await tab.waitForSelector('[aria-label^="Key of"]');
  await tab.tap(`[aria-label^="Key of"][title="${key}"]`);
  await expectTexts(tab, ".tile-key code", [key]);
  await tab.keyboard.press("Tab");
  await tab.keyboard.press("Enter");
  await expectTexts(tab, ".tile-key button:focus", ["Copied"]);
  await expectAccessible(tab);
  await picture(tab, "key");

  await tab.evaluate(`document.body.appendChild(document.createElement("textarea")).focus()`);
  await tab.keyboard.down("Control");
  await tab.keyboard.press("v");
  expect(await tab.$eval("textarea", ({ value }) => value)).toBe(key);
});

/** Waits until the tree shows, uncut, the digits in which the probes' ids differ. */
async function expectIdsInTree(tab: Page, topic: string): Promise<void> {
  await tab.evaluate(`location.hash = "topic=${topic}&pane=types"`);
  await expectText(tab, ".tree", /°C.*°C/);
  const visibleIds = `[...document.querySelectorAll(".is-key .name")].flatMap((name) => {
    const text = document.createTreeWalker(name, NodeFilter.SHOW_TEXT).nextNode();
    const { 0: id, index } = /566CC39|59352D4/.exec(text.data);
    const range = new Range();
    range.setStart(text, index);
    range.setEnd(text, index + id.length);
    const [inner, outer] = [range.getBoundingClientRect(), name.getBoundingClientRect()];
    return inner.width > 0 && inner.left >= outer.left && inner.right <= outer.right ? id : [];
  }).sort()`;
  for (const size of [sizes.phone, laptop]) {
    await tab.setViewport(size);
    await expect.poll(() => tab.evaluate(visibleIds)).toEqual(["566CC39", "59352D4"]);
    const rows = `[...document.querySelectorAll(".is-key")].map((row) => row.getBoundingClientRect())`;
    await expectTrue(tab, `${rows}[0].bottom === ${rows}[1].top`);
  }
}

test("the tree shows where the names of two probes differ", async () => {
  const { tab } = await openFridge();
  await expectIdsInTree(tab, "plexo.devices.Reading.json");
  await picture(tab, "probe-names");
});

test("the tree shows where two long keys differ", async () => {
  const { tab, program } = await openConsole(browser);
  const cellar = await program("cellar");
  for (const id of probeIds) {
    const tank = `tasmota/fridge/DS18B20-${id}/Temperature`;
    await cellar.transmit(Temperature, { tank, celsius: 9.25, litres: 700 });
  }
  await expectIdsInTree(tab, Temperature.name);
  await picture(tab, "probe-keys");
});

test("a card rounds a reading, but neither its plot nor a setting", async () => {
  const { server, tab } = await openFridge();
  const target = jsonCodec(z.object({ volts: z.number().meta({ unit: "V" }) }));
  const Limit = new Neuron("Limit", new Namespace("dev.shed"), target, {
    keep: true,
    durable: true,
  });
  const ganglia = [await openGanglion(server.socketUrl, { token: server.token })];
  const panel = new Plexus({ name: "panel", ganglia, store: fileStore(makeFolder()("state")) });
  onTestFinished(() => panel.close({ lingerMs: 20 }));
  await panel.transmit(Limit, { volts: 4.04171234567 });
  await expectTexts(tab, ".tile-row > b", ["4.06 °C", "5.06 °C", "4.04171234567 V"]);
  await tab.locator(".tile-row input").click();
  await expectTexts(tab, ".plot-label", [expect.stringContaining("4.0625")]);
});

/** Clicks a row's checkbox, and checks that the row stays under the pointer. */
async function toggleInPlace(tab: Page, tank: string, tickedCount: number): Promise<void> {
  const box = `[aria-label="Plot ${tank} Temperature"]`;
  const before = await (await tab.waitForSelector(box))?.boundingBox();
  const [x, y] = [(before?.x ?? 0) + 8, (before?.y ?? 0) + 8];
  await tab.mouse.click(x, y);
  await expectTrue(tab, `document.querySelectorAll(".plot-end").length === ${tickedCount}`);
  expect((await (await tab.$(box))?.boundingBox())?.y).toBeCloseTo(before?.y ?? 0, 0);
  expect(await tab.evaluate(`document.elementFromPoint(${x}, ${y}).matches('${box}')`)).toBe(true);
  if (tickedCount === 0) return;
  const plot = await tab.$("#selection .plot");
  expect(await plot?.isIntersectingViewport({ threshold: 0.99 })).toBe(true);
}

// Sixteen cards fill a laptop's screen, but do not scroll.
test.each([
  { ...sizes.phone, cardCount: 8 },
  { ...laptop, cardCount: 16 },
  { ...laptop, cardCount: 24 },
])(
  "at $width px with $cardCount cards, a tick shows its plot, and neither moves nor covers its row",
  async ({ cardCount, ...size }) => {
    const { tab, program } = await openConsole(browser);
    await tab.setViewport(size);
    const cellar = await program("cellar");
    const tanks = "ABCDEFGHIJKLMNOPQRSTUVWX".split("", cardCount);
    for (const tank of tanks) await cellar.transmit(Temperature, { tank, celsius: 9, litres: 700 });
    await tab.locator(".pages button:first-child").click();
    await expectTrue(tab, `document.querySelectorAll(".tiles h2").length === ${tanks.length}`);
    const [first, second, last] = ["Tank A", "Tank B", `Tank ${tanks.at(-1)}`];
    const scrollTo = (tile: string) =>
      tab.$eval(`.tiles .tile:${tile}`, (each) => each.scrollIntoView({ block: "nearest" }));

    await toggleInPlace(tab, first, 1);
    await toggleInPlace(tab, second, 2);
    await scrollTo("last-child");
    await toggleInPlace(tab, last, 3);
    await expectAccessible(tab);
    await picture(tab, "plot-below");
    await tab.setViewport(size);
    await tab.locator('[aria-label="Clear the selection"]').click();
    await tab.waitForSelector("#selection", { hidden: true });

    await scrollTo("last-child");
    await toggleInPlace(tab, last, 1);
    await toggleInPlace(tab, last, 0);
    await toggleInPlace(tab, last, 1);
    await scrollTo("first-child");
    await toggleInPlace(tab, first, 2);
    await picture(tab, "plot-above");
  },
);

test("the keyboard scrolls the cards while the page has the focus, as after Remove", async () => {
  const { tab, program } = await openConsole(browser);
  await tab.setViewport(sizes.phone);
  const cellar = await program("cellar");
  for (const tank of "ABCDEFGHIJ")
    await cellar.transmit(Temperature, { tank, celsius: 9, litres: 700 });
  await tab.locator(".pages button:first-child").click();
  await expectTrue(tab, `document.querySelectorAll(".tiles h2").length === 10`);
  await tab.focus("main");
  await tab.keyboard.press("PageDown");
  await expectTrue(tab, `document.querySelector(".overview-cards").scrollTop > 0`);
});

test("the console opens in a browser whose language is no language tag", async () => {
  const { tab, program } = await openConsole(browser);
  // WebKit on Linux reports this with LANG=C.UTF-8.
  await tab.evaluateOnNewDocument(
    `Object.defineProperty(Navigator.prototype, "language", { get: () => "C" })`,
  );
  await tab.reload();
  const cellar = await program("cellar");
  await cellar.transmit(Temperature, { tank: "A", celsius: 25.5, litres: 700 });
  await expectTexts(tab, ".plot-label", ["A 25.5"]);
});
