import type { Page } from "puppeteer-core";
import { expect, test } from "vitest";
import { openNetwork } from "../../../support/console/network.ts";
import { startConsole } from "../../../support/console/running-console.ts";
import { makeFolder, startServe } from "../../../support/console/running-serve.ts";
import { follow, Original, startSite } from "../../../support/console/setting-site.ts";
import { freePort } from "../../../support/free-port.ts";
import { freeze, useBrowser } from "../harness.ts";
import { textOf } from "./fixture.ts";
import { expectAccessible, expectText, expectTexts, picture, Temperature } from "./page-steps.ts";
import { fill } from "./panels.ts";

const browser = useBrowser("chromium");

async function expectLoggedOut(tab: Page): Promise<void> {
  await tab.bringToFront();
  await tab.waitForSelector("main ::-p-text(This page needs a token)");
  expect(await tab.evaluate("document.body.innerText + location.hash")).not.toContain("Tank");
  expect(await tab.evaluate("({ ...localStorage, ...sessionStorage })")).toEqual({});
}

test("a logout ends access in every tab, also in one that is frozen or on another page", async () => {
  const { served } = await startSite();
  const tab = await browser.open(served.url);
  const open = async () => {
    const other = await browser.open(`${served.url}&filter=Tank`, { beside: tab });
    await expectText(other, ".tiles", "12 °C");
    return other;
  };
  const [running, frozen, away] = [await open(), await open(), await open()];
  await away.goto("about:blank");
  const wake = await freeze(frozen);
  await tab.bringToFront();
  await expectText(tab, ".tiles", "12 °C");
  await tab.evaluate(
    `localStorage.setItem("plexo-dismissed-recorder", "/home/brewer/monday.mcap")`,
  );

  await tab.evaluate(`location.hash = "token="`);
  await expectLoggedOut(tab);
  await expectLoggedOut(running);
  await running.reload();
  await expectLoggedOut(running);
  await wake();
  await expectLoggedOut(frozen);
  await away.goBack();
  await away.waitForSelector("main ::-p-text(This page needs a token)");

  await tab.bringToFront();
  await fill(tab, ".token input", `${served.url}\n`);
  await expectText(tab, ".tiles", "12 °C");
  await expectLoggedOut(await browser.open(`${served.origin}/#token=`, { beside: tab }));
  await expectLoggedOut(tab);
});

test("a tab keeps its own token, and a new tab takes the last one", async () => {
  const path = makeFolder();
  const tokens = ["--token-file", path("admin"), "--read-token-file", path("read")];
  const server = await startServe(["pair://127.0.0.1:0?bind", "--store", path("store"), ...tokens]);
  const { client } = await follow(server, "thermostat", Original);
  await client.transmit(Original, { tank: "A", target: 12 });
  const cardAfterReload = async (tab: Page) => {
    await tab.bringToFront();
    await tab.reload();
    await expectText(tab, ".tiles", "12 °C");
    return await textOf(tab, ".tiles");
  };
  const wall = await browser.open(server.reader.url);
  await browser.open(server.url, { beside: wall });
  expect(await cardAfterReload(wall)).not.toContain("Change");
  const added = await browser.open(server.origin, { beside: wall });
  expect(await cardAfterReload(added)).toContain("Change");
});

test("the reconnect form says that a token is wrong, and keeps the input", async () => {
  const { program, via } = await openNetwork();
  const defaults = ["--port", String(await freePort()), "--no-open"];
  const server = await startConsole(["--via", via], { defaults });
  const tab = await browser.open(server.url, { expectedErrors: /ERR_|401/ });
  await (await program("cellar")).transmit(Temperature, { tank: "A", celsius: 11.4, litres: 700 });
  await expectText(tab, "main", "11.4");
  await server.stop();
  const restarted = await startConsole(["--via", via], { defaults });
  await fill(tab, ".token input", "wröng\n");
  await expectTexts(tab, ".token [role=alert]", ["This token is not valid."]);
  expect(await tab.$eval('.token [aria-invalid="true"]', (input) => input.value)).toBe("wröng");
  await expectAccessible(tab);
  await picture(tab, "wrong-token");
  await fill(tab, ".token input", `${restarted.url}\n`);
  await tab.waitForSelector('[data-connection="open"]');
});
