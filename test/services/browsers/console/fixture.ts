/**
 * The real command beside real programs, with its page in a tab. All of it ends with the test.
 *
 *     const browser = useBrowser("chromium");
 *     test("…", async () => {
 *       const { tab, program } = await openConsole(browser);
 *       const cellar = await program("cellar");
 *       await cellar.transmit(temperature, { tank: "A", celsius: 11.4 });
 *       await expect.poll(() => textOf(tab)).toContain("11.4");
 *     });
 */
import type { Page } from "puppeteer-core";
import { openNetwork, type TestNetwork } from "../../../support/console/network.ts";
import { type RunningConsole, startConsole } from "../../../support/console/running-console.ts";
import type { TabOptions, TestBrowser } from "../harness.ts";

export interface ConsoleScene extends TestNetwork {
  readonly server: RunningConsole;
  readonly tab: Page;
}

export interface SceneOptions extends TabOptions {
  /** More arguments of the command, such as `--read-only`. */
  readonly args?: readonly string[];
  /** A network whose programs are already running. Default: a new, empty one. */
  readonly network?: TestNetwork;
}

export async function openConsole(
  browser: TestBrowser,
  { args = [], network: given, ...tabOptions }: SceneOptions = {},
): Promise<ConsoleScene> {
  const network = given ?? (await openNetwork());
  const server = await startConsole(["--via", network.via, ...args]);
  return { ...network, server, tab: await browser.open(server.url, tabOptions) };
}

/** The visible text of the first element that matches; empty if there is none. */
export async function textOf(tab: Page, selector = "body"): Promise<string> {
  const element = `document.querySelector(${JSON.stringify(selector)})`;
  return String(await tab.evaluate(`${element}?.innerText ?? ""`));
}
