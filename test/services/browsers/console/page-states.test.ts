import { randomBytes } from "node:crypto";
import { Neuron } from "plexo";
import { encryptedCodec } from "plexo/encrypted";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import * as z from "zod";
import { openNetwork } from "../../../support/console/network.ts";
import { startConsole } from "../../../support/console/running-console.ts";
import { freePort } from "../../../support/free-port.ts";
import { useBrowser } from "../harness.ts";
import { openConsole } from "./fixture.ts";
import {
  cellar,
  expectAccessible,
  expectText,
  expectTexts,
  openType,
  picture,
  setTheme,
  sizes,
  Temperature,
} from "./page-steps.ts";

const browser = useBrowser("chromium");

test("a lost console is announced, and the URL of its restart brings the same view back", async () => {
  const { program, via } = await openNetwork();
  const defaults = ["--port", String(await freePort()), "--no-open"];
  const server = await startConsole(["--via", via], { defaults });
  const tab = await browser.open(server.url, { expectedErrors: /ERR_|401/ });
  const sender = await program("cellar");
  await sender.transmit(Temperature, { tank: "A", celsius: 11.4, litres: 700 });
  await tab.locator(".plot-fields button:last-child").click();
  await expectTexts(tab, ".plot-label", ["A 700"]);
  await server.stop();
  await expectText(tab, ".notices", "The connection to the console is lost");
  await expectText(tab, ".moment", "Offline");
  await expectTexts(tab, ".card p", ["cellar, not connected"]);
  await picture(tab, "lost");
  await tab.locator("#save-csv").click();
  await expectText(tab, ".notices", "The download has failed: the console cannot be reached");
  await tab.locator(".notices ::-p-text(Dismiss)").click();

  const restarted = await startConsole(["--via", via], { defaults });
  await expectText(tab, ".notices", "restarted with a new token");
  await expectAccessible(tab);
  await picture(tab, "restarted");
  await sender.transmit(Temperature, { tank: "A", celsius: 11.4, litres: 650 });
  await tab.evaluate(`location.href = ${JSON.stringify(restarted.url)}`);
  await expectTexts(tab, ".plot-label", ["A 650"]);
  await expectTexts(tab, ".notice", []);
});

test("a failing transport is announced", async () => {
  const place = `127.0.0.1:${await freePort()}`;
  const { tab } = await openConsole(browser, { args: ["--via", `pair://${place}`] });
  await expectText(tab, ".notices", new RegExp(`A transport is failing.*${place}`));
  await picture(tab, "failing-transport");
});

test("a payload that cannot be shown says why", async () => {
  const { tab, program } = await openConsole(browser);
  const sender = await program("office");
  const kept = { keep: true } as const;
  const bytes = (name: string) => ({
    name,
    encode: (value: Uint8Array) => value,
    decode: (value: Uint8Array) => value,
  });
  const garbage = Uint8Array.of(0xff, 0x00, 0x7b, 0xfe);
  const show = async <T>(neuron: Neuron<T>, value: T, expected: RegExp) => {
    await sender.transmit(neuron, value);
    await openType(tab, neuron.name);
    await expectText(tab, "#tab-panel", expected);
    await picture(tab, neuron.typeName.toLowerCase());
  };
  await show(
    new Neuron(
      "Encrypted",
      cellar,
      encryptedCodec(jsonCodec(), [{ id: 1, key: randomBytes(32) }]),
      kept,
    ),
    "hops",
    /Encrypted The console has no key/,
  );
  await show(
    new Neuron("Schemaless", cellar, bytes("protobuf"), kept),
    garbage,
    /No schema.*ff 00 7b fe/,
  );
  await show(
    new Neuron("Undecodable", cellar, bytes("json"), kept),
    garbage,
    /cannot be decoded.*ff 00 7b fe/,
  );
  await show(
    new Neuron("Huge", cellar, jsonCodec(), kept),
    { text: "malt ".repeat(100_000) },
    /Too large to show.*500\.0 kB/,
  );
  await expectText(tab, ".notices", "Data is thinned out");
  await setTheme(tab, "dark");
  await expectAccessible(tab);
});

test("markup in names, keys, units and values stays text, and long names and 500 keys fit", async () => {
  const { tab, program } = await openConsole(browser);
  await tab.setViewport(sizes.desktop);
  const markup = "<img src=x>";
  const level = z.number().meta({ unit: markup, description: markup });
  const codec = jsonCodec(z.object({ id: z.string(), [markup]: level }));
  const neuron = new Neuron(`Very${"Long".repeat(25)}Name`, cellar, codec, {
    keep: ({ id }) => id,
  });
  const sender = await program(markup);
  for (let index = 0; index < 500; index++) {
    await sender.transmit(neuron, { id: `${markup}${100 + index}`, [markup]: index });
  }
  await expectText(tab, ".about", "500 keys");
  await expectText(tab, ".plot-note", "24 of 500 lines");
  for (const selector of [
    ".is-key .name",
    ".is-key .value",
    ".card p",
    ".big",
    ".plot-head h2",
    ".plot-hint",
  ]) {
    await expectText(tab, selector, markup);
  }
  await expectTexts(tab, ".plot-unit", [markup]);
  expect(await tab.evaluate(`document.querySelectorAll("img").length`)).toBe(0);
  await picture(tab, "many-keys");
  await expectAccessible(tab);
  await tab.setViewport(sizes.phone);
  await expectAccessible(tab);
  expect(
    await tab.evaluate(
      `((sheet) => sheet.scrollWidth - sheet.clientWidth)(document.querySelector(".center"))`,
    ),
  ).toBe(0);
});
