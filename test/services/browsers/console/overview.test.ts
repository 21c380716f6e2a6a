import { connectAsync } from "mqtt";
import { Neuron, openGanglion, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { FailSafe, SetFlag } from "plexo/mqtt";
import { fileStore } from "plexo/store";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { makeFolder, startServe } from "../../../support/console/running-serve.ts";
import { startMosquitto } from "../../mqtt/broker.ts";
import { useBrowser } from "../harness.ts";
import {
  cellar,
  expectAccessible,
  expectText,
  expectTexts,
  expectTrue,
  sizes,
} from "./page-steps.ts";

const browser = useBrowser("chromium");
const target = z.object({ tank: z.string(), celsius: z.number().max(30).meta({ unit: "°C" }) });
const SetPoint = new Neuron("SetPoint", cellar, jsonCodec(target), { keep: "tank", durable: true });
const entity = "switch/cellar/pump";

test("the first page of plexo serve switches a relay, changes a set point and plots both", async () => {
  const broker = await startMosquitto();
  const device = await connectAsync(broker.url, { reconnectPeriod: 0 });
  onTestFinished(() => device.endAsync(true));
  const commands: string[] = [];
  device.on("message", (_topic, payload) => commands.push(String(payload)));
  await device.subscribeAsync("pump/set");
  const config = {
    name: "Pump",
    stat_t: "pump",
    cmd_t: "pump/set",
    dev: { ids: "c", name: "Cellar" },
  };
  await device.publishAsync(`homeassistant/${entity}/config`, JSON.stringify(config), {
    retain: true,
  });
  const path = makeFolder();
  const tokens = ["--token-file", path("admin"), "--read-token-file", path("read")];
  const server = await startServe([`${broker.url}?discover`, "--store", path("store"), ...tokens]);
  const ganglia = [await openGanglion(server.socketUrl, { token: server.token })];
  const thermostat = new Plexus({ name: "thermostat", ganglia, store: fileStore(path("state")) });
  onTestFinished(() => thermostat.close({ lingerMs: 20 }));
  const setPoints = thermostat.state(SetPoint);
  await thermostat.transmit(SetPoint, { tank: "A", celsius: 12 });

  const tab = await browser.open(server.url);
  await tab.setViewport(sizes.phone);
  await expectTexts(tab, ".tiles h2", ["Cellar", "Tank A"]);
  await expect
    .poll(() => device.publishAsync("pump", "OFF").then(() => tab.$("[role=switch]")))
    .not.toBeNull();
  await tab.locator("[role=switch]").click();
  await expect.poll(() => commands).toEqual(["ON"]);
  await expectText(tab, ".tile", /Off asked to switch on; the device has not confirmed it/);
  await device.publishAsync("pump", "ON");
  await expectText(tab, ".tile:has([aria-checked=true])", /On ?$/);

  await tab.locator('[aria-label="Change Tank A Set point"]').click();
  await tab.waitForSelector("form input:focus");
  await tab.keyboard.type("99\n");
  await expectText(tab, ".tile [role=alert]", "30");
  expect(setPoints.entry("A")?.value.celsius).toBe(12);
  await tab.$eval("form input", (input) => input.select());
  await tab.keyboard.type("9,5\n");
  await expect.poll(() => setPoints.entry("A")?.value).toEqual({ tank: "A", celsius: 9.5 });
  await expectText(tab, ".tiles", "9.5 °C Change");

  await tab.locator('[aria-label="Plot Cellar Pump"]').click();
  await tab.locator('[aria-label="Plot Tank A Set point"]').click();
  await expectTrue(tab, `location.hash.includes("SetPoint")`);
  await expectAccessible(tab);
  const selection = String(await tab.evaluate("location.hash.slice(1)"));
  const wall = await browser.open(`${server.reader.url}&${selection}`);
  await expectText(wall, "#selection", "2 selected");
  await expectText(wall, ".tiles", "9.5 °C");
  await expectTexts(wall, ".tiles button:not(.key-toggle)", []);

  await tab.bringToFront();
  await new FailSafe(thermostat, SetFlag, { entity, fallback: false }).set(true);
  await expectText(tab, ".tile", "thermostat controls it");
  await expectTexts(tab, "[role=switch]", []);
  await tab.locator(".pages button:last-child").click();
  await tab.waitForSelector(".workspace");
});
