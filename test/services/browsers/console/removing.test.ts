import { Neuron, openGanglion, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { fileStore } from "plexo/store";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { makeFolder, startServe } from "../../../support/console/running-serve.ts";
import { useBrowser } from "../harness.ts";
import { cellar, expectAccessible, expectText, expectTexts, picture, sizes } from "./page-steps.ts";

const browser = useBrowser("chromium");
const codec = jsonCodec(z.object({ tank: z.string(), celsius: z.number().meta({ unit: "°C" }) }));
const Probe = new Neuron("Probe", cellar, codec, { keep: "tank" });
const SetPoint = new Neuron("SetPoint", cellar, codec, { keep: "tank", durable: true });
const [probeTopic, setPointTopic] = ["dev.cellar.Probe.json", "dev.cellar.SetPoint.json"];
const tank = "<b>B</b>";
const removeButton = ".tile-title button";

/** A notice above the cards goes when the log has loaded. They move then, so a click could miss. */
async function openLoaded(server: Awaited<ReturnType<typeof startServe>>) {
  await expect.poll(() => server.call("status", {})).not.toHaveProperty("loadedShare");
  return browser.open(server.url);
}

/** Tank A is in use. The other tank has a stale reading, and a set point that the thermostat owns. */
async function openCellar() {
  const path = makeFolder();
  const tokens = ["--token-file", path("admin"), "--read-token-file", path("read")];
  const log = ["--log", path("log.mcap"), "--max-size", "1GB"];
  const flags = ["pair://127.0.0.1:0?bind", "--store", path("store"), ...log, ...tokens];
  const server = await startServe(flags);
  const ganglia = [await openGanglion(server.socketUrl, { token: server.token })];
  const thermostat = new Plexus({ name: "thermostat", ganglia, store: fileStore(path("state")) });
  onTestFinished(() => thermostat.close({ lingerMs: 20 }));
  await thermostat.transmit(SetPoint, { tank, celsius: 12 });
  await thermostat.transmit(Probe, { tank: "A", celsius: 9 });
  await thermostat.transmit(Probe, { tank, celsius: 11 });
  const tab = await openLoaded(server);
  await expectText(tab, ".tiles", /11 °C.*12 °C/);
  thermostat.markStale(Probe, tank);
  await expectTexts(tab, removeButton, ["Remove"]);
  const setForSite = async () => {
    await server.call("send", { topic: setPointTopic, json: JSON.stringify({ tank, celsius: 4 }) });
    await expectText(tab, ".tiles", "4 °C");
  };
  return { server, flags, thermostat, tab, setForSite };
}

test("an administrator retires a tank by keyboard, but not one that has just reported", async () => {
  const { server, thermostat, tab, setForSite } = await openCellar();
  thermostat.withdraw(SetPoint, tank);
  await expectTexts(tab, ".tile-row > b", ["11 °C", "9 °C"]);
  await setForSite();
  const wall = await browser.open(server.reader.url);
  await expectText(wall, ".tiles", "stale since");
  await expectTexts(wall, removeButton, []);
  const removal = { stale: [{ topic: probeTopic, key: tank }], settings: [] };
  await expect(server.reader.call("remove", removal)).rejects.toThrow("read-only");

  await tab.bringToFront();
  const plot = encodeURIComponent(JSON.stringify([probeTopic, tank, "celsius"]));
  await tab.evaluate(`location.hash = "page=overview&plot=${plot}&range=60000&at=${Date.now()}"`);
  await expectTexts(tab, removeButton, []);
  await tab.evaluate(`location.hash = "page=overview"`);
  await tab.setViewport(sizes.phone);
  await tab.locator(removeButton).click();
  await tab.waitForSelector("dialog :focus");
  await tab.keyboard.press("Escape");
  await expectTexts(tab, "dialog", []);
  await tab.keyboard.press("Enter");
  await expectTexts(tab, "dialog :is(h2, li, label, :focus)", [
    `Remove from Tank ${tank}?`,
    "Probe: 11 °C",
    "Delete Set point: 4 °C",
    "Cancel",
  ]);
  await expectAccessible(tab);

  await thermostat.transmit(Probe, { tank, celsius: 10 });
  await expectTexts(tab, removeButton, []);
  await tab.focus("dialog input");
  for (const key of ["Space", "Tab", "Tab", "Enter"] as const) await tab.keyboard.press(key);
  await expectText(tab, "dialog [role=alert]", "nothing was removed");
  await expectText(tab, ".tiles", /10 °C.*4 °C/);

  thermostat.markStale(Probe, tank);
  await expectTexts(tab, removeButton, ["Remove"]);
  await picture(tab, "remove-dialog");
  await tab.keyboard.press("Enter");
  await expectTexts(tab, "main:focus h2", ["Tank A"]);
  await wall.bringToFront();
  await expectTexts(wall, ".tiles h2", ["Tank A"]);
});

test("a setting is neither offered nor deleted while a running program's older value would replace it", async () => {
  const { server, tab, thermostat, setForSite } = await openCellar();
  const setPoints = thermostat.state(SetPoint);
  await setForSite();
  await expect.poll(() => setPoints.entry(tank)?.value.celsius).toBe(4);
  await tab.locator(removeButton).click();
  await expectTexts(tab, "dialog :is(li, label)", ["Probe: 11 °C"]);
  await tab.keyboard.press("Escape");
  const removal = {
    stale: [{ topic: probeTopic, key: tank }],
    settings: [{ topic: setPointTopic, key: tank }],
  };
  await expect(server.call("remove", removal)).rejects.toThrow(
    "nothing was removed: thermostat still publishes",
  );
  await expectTexts(tab, ".tile-row > b", ["11 °C", "4 °C", "9 °C"]);
  expect(setPoints.entry(tank)?.value.celsius).toBe(4);

  thermostat.withdraw(SetPoint, tank);
  // This reading shows that the server has the withdrawal.
  await thermostat.transmit(Probe, { tank: "A", celsius: 8 });
  await expectText(tab, ".tiles", "8 °C");
  for (const selector of [removeButton, "dialog input", "dialog .go"])
    await tab.locator(selector).click();
  await expectTexts(tab, "main:focus h2", ["Tank A"]);
});

test("deleting a setting does not bring back that of a program that has ended", async () => {
  const { tab, thermostat, setForSite } = await openCellar();
  await setForSite();
  await thermostat.close();
  await expectTexts(tab, removeButton, ["Remove", "Remove"]);
  for (const selector of [removeButton, "dialog input", "dialog .go"])
    await tab.locator(selector).click();
  await expectTexts(tab, "main h2", ["Tank A"]);
});

test("restored values have the time of the restart, and a setting goes only if it is ticked", async () => {
  const { server, flags, thermostat, tab: earlier } = await openCellar();
  await Promise.all([thermostat.close(), earlier.close()]);
  await server.stop();
  const stoppedMs = Date.now();
  const restarted = await startServe(flags);
  const tab = await openLoaded(restarted);
  await expectText(tab, ".tiles", /Set point.*restored at .*12 °C/);
  const { cards } = await restarted.call("overview", { search: "", limit: 1, selected: [] });
  expect(cards[0].rows[0].restoredMs).toBeGreaterThanOrEqual(stoppedMs);
  await picture(tab, "remove-restored");
  for (const selector of [removeButton, "dialog .go"]) await tab.locator(selector).click();
  await expectTexts(tab, "main:focus .tile-row > b", ["12 °C", "9 °C"]);
  for (const selector of [removeButton, "dialog input", "dialog .go"])
    await tab.locator(selector).click();
  await expectTexts(tab, "main h2", ["Tank A"]);
});
