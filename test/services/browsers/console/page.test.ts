import { spawn } from "node:child_process";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { startProgram } from "../../../support/console/network.ts";
import { endWithUs } from "../../../support/end-with-us.ts";
import { freePort } from "../../../support/free-port.ts";
import { hide, useBrowser } from "../harness.ts";
import { openConsole, textOf } from "./fixture.ts";
import {
  Alert,
  expectAccessible,
  expectText,
  expectTexts,
  expectTrue,
  picture,
  setTheme,
  sizes,
  Temperature,
  Valve,
} from "./page-steps.ts";

const browser = useBrowser("chromium");

async function openCellar() {
  const scene = await openConsole(browser);
  await scene.tab.setViewport(sizes.desktop);
  const sender = await scene.program("cellar");
  const set = (tank: string, celsius: number) =>
    sender.transmit(Temperature, { tank, celsius, litres: 700 });
  await set("A", 11.4);
  await set("B", 19.8);
  await expectTexts(scene.tab, ".plot-label", ["A 11.4", "B 19.8"]);
  // The schema may follow the first messages.
  await expectText(scene.tab, ".big", "°C");
  await sender.transmit(Valve, { isOpen: true });
  await expectText(scene.tab, ".tree", /Valve.*open/);
  return { ...scene, sender, set };
}

test("start: an empty network shows what to type, and the first plottable type opens by itself", async () => {
  const { tab, program, server, via } = await openConsole(browser);
  await expectText(tab, "main", "Waiting for the first message");
  await expectAccessible(tab);
  await picture(tab, "empty");
  const source = await textOf(tab, "pre");
  const sender = await program("cellar");
  await sender.transmit(Alert, { text: "no number here" });
  await expectText(tab, "#type", "no number or state to plot");
  await sender.transmit(Temperature, { tank: "A", celsius: 11.4, litres: 700 });
  await expectTexts(tab, ".plot-label", ["A 11.4"]);

  const hello = spawn(process.execPath, ["--input-type=module", "-e", source, "hello.mjs", via]);
  endWithUs(hello);
  onTestFinished(() => void hello.kill("SIGKILL"));
  await expectText(tab, ".tree", /dev\.hello 1 Temperature.*2[01][.\d]* °C/);
  const origins = `[...new Set(performance.getEntriesByType("resource").map(({ name }) => new URL(name).origin))]`;
  expect(await tab.evaluate(origins)).toEqual([server.origin]);
});

test("tree: live values with keys, units, marks and sparklines; a search by field and by program", async () => {
  const { tab, set, program } = await openCellar();
  await expectTexts(tab, ".is-key .value", ["11.4 °C", "19.8 °C"]);
  await set("A", 12.5);
  await expectTexts(tab, ".is-key:has(.spark) .value", ["12.5 °C", "19.8 °C"]);
  await expectTexts(tab, ".type:has([aria-label=kept]) .name", ["Temperature", "Valve"]);
  (await program("panel")).react(Alert, () => {});
  await expectText(tab, ".tree", /Alert.*nobody sends/);

  await tab.keyboard.type("/litres");
  await expectTexts(tab, ".type:not(.is-key) .name", ["Temperature"]);
  await expectText(tab, ".tree", "field litres");
  await tab.keyboard.press("Escape");
  await tab.keyboard.type("panel");
  await expectTexts(tab, ".type .name", ["Alert"]);
  await tab.keyboard.type("zzz");
  await expectText(tab, "#types", "Nothing matches");
});

test("plots: a line for each key, a cursor, other fields, and a comparison by menu and by drag", async () => {
  const { tab } = await openCellar();
  // The colour of the first line, which only uPlot draws on the canvas.
  await setTheme(tab, "light");
  await expectTrue(
    tab,
    `((canvas) => new Uint32Array(canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data.buffer).includes(0xffc96325))(document.querySelector("canvas"))`,
  );
  await tab.focus(".plot-cursor");
  await tab.keyboard.press("End");
  await expectTexts(tab, ".plot-reading", ["11.4", "19.8"]);

  await tab.select("#compare", JSON.stringify([Temperature.name, null, "litres"]));
  await expectTexts(tab, ".plot-label", ["A 11.4", "B 19.8", "litres A 700", "litres B 700"]);
  await tab.click(".plot-compared button");
  await tab.evaluate(`{
    const init = { dataTransfer: new DataTransfer(), bubbles: true, cancelable: true };
    [...document.querySelectorAll(".type")].at(-1).dispatchEvent(new DragEvent("dragstart", init));
    document.querySelector(".plot").dispatchEvent(new DragEvent("drop", init));
  }`);
  await expectTexts(tab, ".plot-label", ["A 11.4", "B 19.8", "Valve open"]);
  await picture(tab, "compare");
  await tab.click(".plot-compared button");
  await tab.click(".plot-fields button:last-child");
  await expectTexts(tab, ".plot-label", ["A 700", "B 700"]);
  await expectTexts(tab, ".big", ["700", "700"]);
});

test("going back: a pause holds tree, cards and plot, survives a reload, and scrubs", async () => {
  const { tab, set, server } = await openCellar();
  await tab.click("#pause");
  await expectTrue(tab, `location.hash.includes("at=")`);
  await set("A", 30);
  await expect
    .poll(
      async () =>
        (await server.call("values", { topic: Temperature.name, limit: 1 })).entries[0]?.text,
    )
    .toMatch("30");
  await tab.reload();
  await expectText(tab, ".moment", "Paused");
  await expectText(tab, ".card", "11.4");
  await expectTexts(tab, ".plot-label", ["A 11.4", "B 19.8"]);
  await expectText(tab, ".is-key", "11.4");
  await picture(tab, "paused");

  await tab.waitForSelector(".scrubber svg");
  await tab.focus(".scrubber");
  await tab.keyboard.press("End");
  await expectText(tab, ".card", "30");
  await expectText(tab, ".moment", "Live");
  await tab.click(".scrubber", { offset: { x: 0, y: 20 } });
  await expectText(tab, "#type", "No value is known for this moment");
  await tab.click("#pause");
  await expectTexts(tab, ".plot-label", ["A 30.0", "B 19.8"]);
});

test("stale values: the reason, the sender and the time, in card, tree and plot", async () => {
  const { tab, program } = await openCellar();
  const shed = await program("shed");
  await shed.transmit(Temperature, { tank: "D", celsius: 6.2, litres: 1 });
  await expectText(tab, ".cards", "shed, ");
  shed.markStale(Temperature, "D");
  await expectText(tab, ".card.is-stale", "shed reported its device or source as unavailable");
  await expectTexts(tab, ".plot-stale", ["shed lost the source"]);
  await shed.transmit(Temperature, { tank: "D", celsius: 6.2, litres: 1 });
  await expectText(tab, ".cards", "shed, ");
  await shed.close();
  await expectText(tab, ".card.is-stale", /Stale for \d+ s 6\.2.*shed closed.*\d\d:\d\d:\d\d/);
  await expectTexts(tab, ".is-key[data-tone=stale] .value", ["6.2 °C, stale"]);
  await expectTexts(tab, ".plot-stale", ["shed closed"]);

  for (const [size, theme] of [
    ["desktop", "light"],
    ["desktop", "dark"],
    ["tablet", "dark"],
    ["phone", "light"],
  ] as const) {
    await tab.setViewport(sizes[size]);
    await setTheme(tab, theme);
    await expectAccessible(tab);
  }
  await setTheme(tab, "dark");
  for (const pane of ["types", "map", "why", "send"]) {
    await tab.click(`nav [data-pane=${pane}]`);
    await tab.waitForSelector(`#${pane}`, { visible: true });
    await tab.waitForSelector("#type", { hidden: true });
    await expectAccessible(tab);
  }
});

test("layouts: the keyboard reaches every view, the URL holds it, and back and forward follow", async () => {
  const { tab, server } = await openCellar();
  const press = async (...keys: Parameters<typeof tab.keyboard.press>[0][]) => {
    for (const key of keys) await tab.keyboard.press(key);
  };
  await press("/", "ArrowDown", "ArrowDown", "Enter");
  await expectTexts(tab, ".plot-label", ["A 11.4"]);
  await press("End", "c");
  await expectTexts(tab, ".plot-label", ["A 11.4", "Valve open"]);
  await expectTrue(tab, `location.hash.includes("compare=")`);
  await press("Enter");
  await expectText(tab, "#type h1", "Valve");
  // The buttons Spreadsheet, Readings and CSV come before the tabs.
  await tab.waitForSelector("#save-readings");
  await press("Tab", "Tab", "Tab", "Tab", "ArrowRight");
  await expectTexts(tab, "[role=tab][aria-selected=true]:focus", ["Messages"]);
  expect(await tab.evaluate("location.hash")).toBe(`#topic=${Valve.name}&tab=messages`);

  await tab.evaluate("history.go(-2)");
  await expectTexts(tab, ".plot-label", ["A 11.4", "Valve open"]);
  const copied = String(await tab.evaluate("location.href"));
  expect(copied).not.toContain(server.token);
  await tab.evaluate("history.forward()");
  await expectText(tab, "#type h1", "Valve");

  await setTheme(tab, "light");
  await tab.click("#theme");
  await tab.reload();
  await expectTrue(tab, `getComputedStyle(document.body).backgroundColor === "rgb(17, 19, 21)"`);

  const other = await browser.open(copied);
  await expectText(other, "main", "This page needs a token");
  await expectAccessible(other);
  await picture(other, "no-token");
  await other.type("input", `${server.url}\n`);
  await expectTexts(other, ".plot-label", ["A 11.4", "Valve open"]);
});

test("load: 1,000 busy types are a screenful of rows, with one poll at a time and none while hidden", async () => {
  // Over TCP: on a loaded machine, multicast takes too long to set up so many types.
  const url = `pair://127.0.0.1:${await freePort()}`;
  const network = { via: `${url}?bind`, program: (name: string) => startProgram(name, url) };
  const { tab, program, server } = await openConsole(browser, { network });
  await tab.setViewport(sizes.desktop);
  await tab.evaluate(`{
    const original = fetch;
    globalThis.polls = { open: 0, openMax: 0, hiddenCount: 0 };
    globalThis.fetch = (...args) => {
      polls.openMax = Math.max(polls.openMax, ++polls.open);
      polls.hiddenCount += document.hidden;
      return original(...args).finally(() => polls.open--);
    };
  }`);
  const sender = await program("plant");
  const [plant, codec] = [new Namespace("dev.plant"), jsonCodec(z.number())];
  const neurons = Array.from(
    { length: 1000 },
    (_, index) => new Neuron(`Sensor${1000 + index}`, plant, codec),
  );
  // Each round waits for the console, so that a slow machine lowers the rate and builds up no backlog.
  const ending = new AbortController();
  const sending = (async () => {
    while (!ending.signal.aborted) {
      await Promise.all(neurons.map((neuron, index) => sender.transmit(neuron, index)));
      await sender.flush();
      await server.call("status", {});
      await sleep(500);
    }
  })();
  onTestFinished(() => (ending.abort(), sending));
  await expectText(tab, ".group", "1000");
  await tab.focus(".tree");
  await tab.keyboard.press("End");
  await expectText(tab, ".tree", /Sensor1999.* 999/);
  expect(await tab.evaluate(`document.querySelectorAll("[role=treeitem]").length`)).toBeLessThan(
    50,
  );

  await hide(tab);
  // Two rings of a hidden tab's timer, in which a polling page would have polled.
  await tab.evaluate("new Promise((done) => setTimeout(() => setTimeout(done, 150), 150))");
  expect(await tab.evaluate("polls")).toMatchObject({ openMax: 1, hiddenCount: 0 });
});

test("labels: unrounded values on a narrow axis have the digits that tell them apart", async () => {
  const { tab, program } = await openConsole(browser);
  await tab.setViewport(sizes.desktop);
  const sender = await program("cellar");
  await sender.transmit(Temperature, { tank: "A", celsius: 18.1371541234, litres: 700 });
  await sender.transmit(Temperature, { tank: "B", celsius: 18.1391123456, litres: 700 });
  await expectTexts(tab, ".plot-label", ["A 18.1372", "B 18.1391"]);
});
