import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import * as z from "zod";
import { makeFolder, startServe } from "../../../support/console/running-serve.ts";
import { follow, InFahrenheit, Original } from "../../../support/console/setting-site.ts";
import { freePort } from "../../../support/free-port.ts";
import { useBrowser } from "../harness.ts";
import { expectAccessible, expectText, expectTrue, picture, sizes } from "./page-steps.ts";
import { fill, markup, press } from "./panels.ts";

const browser = useBrowser("chromium");
const report = z.object({
  tank: z.string(),
  temperature: z.number().meta({ unit: "°C" }),
  problem: z.string().optional().meta({ problem: true }),
});
const Tank = new Neuron("Tank", "dev.brewery", jsonCodec(report), { keep: "tank" });

test("a card shows a reported problem as text, and a reader's form beside Change", async () => {
  const path = makeFolder();
  const tokens = ["--token-file", path("admin"), "--read-token-file", path("read")];
  const url = `pair://127.0.0.1:${await freePort()}?bind`;
  const server = await startServe([url, "--store", path("store"), ...tokens]);
  const { client, state } = await follow(server, "thermostat", Original);
  await client.transmit(Original, { tank: "A", target: 12 });
  await client.transmit(Tank, { tank: "A", temperature: 14, problem: markup });
  const name = "wall-display-beside-the-cellar-stairs@brewery.example.com";
  const display = await follow({ ...server, ...server.reader }, name, InFahrenheit);

  const tab = await browser.open(server.url);
  await tab.setViewport(sizes.phone);
  await expectText(tab, ".tile", /<img src=x onerror=alert\(1\)>/);
  const readerButton = '[aria-label^="Change for wall-display"]';
  await tab.waitForSelector(readerButton);
  await picture(tab, "card-with-two-forms");
  await expectTrue(tab, "document.documentElement.scrollWidth <= innerWidth");
  await expectTrue(
    tab,
    `[...document.querySelectorAll(".tile button")].every((each) =>
      each.scrollWidth <= each.clientWidth && each.getBoundingClientRect().right <= innerWidth)`,
  );
  await expectAccessible(tab);

  await press(tab, '[aria-label^="Change Tank A"]');
  await fill(tab, ".tile form input", "10");
  await tab.keyboard.press("Enter");
  await expect.poll(() => state.fresh("A")).toMatchObject({ target: 10 });
  // The form returns the focus to its button when the save is confirmed.
  await tab.waitForSelector('[aria-label^="Change Tank A"]:focus');

  await press(tab, readerButton);
  await tab.waitForSelector("form.repair input:focus");
  await tab.keyboard.type("50");
  await picture(tab, "card-with-a-reader-form");
  await tab.keyboard.press("Enter");
  await expectText(tab, ".tile", /would refuse this/);
  expect(state.fresh("A")).toMatchObject({ target: 10 });

  // Without the thermostat, the display's unit takes the setting from nobody.
  await client.close();
  await expect
    .poll(async () => {
      await (await tab.$("form.repair .go:enabled"))?.click();
      return display.state.fresh("A");
    })
    .toMatchObject({ target: 50 });
});
