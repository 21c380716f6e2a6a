import { expect, test } from "vitest";
import { publishCaptions } from "../../../../demo/console/captions.ts";
import { Temperature } from "../../../../demo/console/types.ts";
import { openNetwork } from "../../../support/console/network.ts";
import { startServe } from "../../../support/console/running-serve.ts";
import { useBrowser } from "../harness.ts";
import { openConsole } from "./fixture.ts";
import { expectText, expectTexts, expectTrue } from "./page-steps.ts";

const browser = useBrowser("chromium");
const clearButton = '[aria-label="Clear the selection"]';
const nextFrames = "new Promise((end) => requestAnimationFrame(() => setTimeout(end, 200)))";

test("the demo chooses the first plot only if the URL has no view", async () => {
  const { via, program } = await openNetwork();
  const server = await startServe([via]);
  const office = await program("office");
  await office.transmit(Temperature, { tank: "A", celsius: 11.4 });
  await publishCaptions(office);
  const tab = await browser.open(server.url);
  await expectText(tab, "#selection", "4 selected");
  await tab.locator('[aria-label="Span"] ::-p-text(15 min)').click();
  await tab.locator(clearButton).click();
  await expectTrue(tab, `!/plot=|span=/.test(location.hash)`);
  await tab.reload();
  await expectText(tab, "body", /stages faults.*11\.4/);
  await tab.evaluate(nextFrames);
  await expectTexts(tab, "#selection", []);

  const linked = await browser.open(`${server.url}&page=types&span=all`);
  await expectText(linked, "body", /stages faults.*11\.4/);
  await linked.evaluate(nextFrames);
  expect(await linked.evaluate("location.hash")).toBe("#page=types&span=all");
});

test("without a plot, the overview is live, and the back button leaves it", async () => {
  const { tab, program } = await openConsole(browser);
  const cellar = await program("cellar");
  await cellar.transmit(Temperature, { tank: "A", celsius: 11.4 });
  await tab.locator(".pages button:first-child").click();
  await tab.locator(".tile-row input").click();
  await (await tab.waitForSelector(".plot-cursor"))?.press("+");
  await expectTrue(tab, `/range=.*at=/.test(location.hash)`);
  await tab.locator(clearButton).click();
  await expectTrue(tab, `location.hash === "#page=overview"`);

  await tab.evaluate(`location.hash = "page=types"`);
  await tab.waitForSelector(".workspace");
  await tab.evaluate(`location.hash = "page=overview&range=60000&at=${Date.now()}"`);
  await expectTrue(tab, `location.hash === "#page=overview"`);
  await tab.evaluate("history.back()");
  await expectTrue(tab, `location.hash === "#page=types"`);
});
