import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import * as z from "zod";
import { openConsole } from "../../services/browsers/console/fixture.ts";
import { brewery, expectText, press } from "../../services/browsers/console/panels.ts";
import { useBrowser } from "../../services/browsers/harness.ts";

const browser = useBrowser("firefox");
const Level = new Neuron("Level", brewery, jsonCodec(z.object({ litres: z.number().max(900) })), {
  keep: true,
});

/** Makes the server's findings unusable for the page, while `globalThis.isBroken`. */
const breakFindings = `{
  const original = fetch;
  globalThis.isBroken = true;
  globalThis.fetch = async (url, init) => {
    const results = await (await original(url, init)).json();
    const isWhy = (index) => isBroken && JSON.parse(init.body)[index].name === "why";
    return Response.json(results.map((each, index) => (isWhy(index) ? { output: [null] } : each)));
  };
}`;

test("Firefox plots, checks and sends, also while one panel has failed", async () => {
  const { tab, program } = await openConsole(browser);
  await tab.setViewport({ width: 1440, height: 900 });
  const cellar = await program("cellar");
  const level = cellar.state(Level);
  await cellar.transmit(Level, { litres: 70 });
  await expectText(tab, ".card").toContain("70");
  await tab.waitForSelector("#type canvas");
  await tab.evaluate(breakFindings);
  await expectText(tab, "#why").toContain("has failed");

  const input = await tab.waitForSelector('#send [name="/litres"]');
  await input?.focus();
  await tab.keyboard.press("End");
  await tab.keyboard.type("00");
  await press(tab, "#send .go");
  await expectText(tab, "#send").toContain("Must be at most 900.");
  await input?.press("Backspace");
  await press(tab, "#send .go");
  await expect.poll(() => level.entry()?.value).toEqual({ litres: 700 });

  await tab.evaluate("isBroken = false");
  await press(tab, "#why .link");
  await expectText(tab, "#why").not.toContain("has failed");
});
