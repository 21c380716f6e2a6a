/** What the tests of the panels share. */
import { Namespace } from "plexo";
import type { Page } from "puppeteer-core";
import { expect } from "vitest";
import { openNetwork } from "../../../support/console/network.ts";
import { startConsole } from "../../../support/console/running-console.ts";
import type { TestBrowser } from "../harness.ts";
import { textOf } from "./fixture.ts";
import { expectAccessible, picture, setTheme } from "./page-steps.ts";

export const brewery = new Namespace("dev.brewery");
export const markup = "<img src=x onerror=alert(1)>";

/** Opens the console on a view. The tab records what it copies in `globalThis.copied`. */
export async function openView(
  browser: TestBrowser,
  view: Record<string, string>,
  args: readonly string[] = [],
) {
  const network = await openNetwork();
  const server = await startConsole(["--via", network.via, ...args]);
  const tab = await browser.open(`${server.url}&${new URLSearchParams(view).toString()}`);
  await tab.setViewport({ width: 1440, height: 900 });
  await tab.evaluate(
    "navigator.clipboard.writeText = async (text) => { globalThis.copied = text }",
  );
  return { ...network, server, tab };
}

export function expectText(tab: Page, selector: string) {
  return expect.poll(() => textOf(tab, selector));
}

export async function textsOf(tab: Page, selector: string): Promise<unknown> {
  const all = `document.querySelectorAll(${JSON.stringify(selector)})`;
  return await tab.evaluate(`Array.from(${all}, (each) => each.textContent)`);
}

/** Presses a button by keyboard, which also works while it moves. */
export async function press(tab: Page, selector: string): Promise<void> {
  await (await tab.waitForSelector(selector))?.press("Enter");
}

/** Puppeteer's `fill` clears an input without an event, so the next render would restore its text. */
export async function fill(tab: Page, selector: string, text: string): Promise<void> {
  await (await tab.waitForSelector(selector))?.focus();
  await tab.evaluate("document.activeElement.select()");
  await tab.keyboard.press("Backspace");
  await tab.keyboard.type(text);
}

export async function copiedBy(tab: Page, selector: string): Promise<string> {
  await press(tab, selector);
  return String(await tab.evaluate("globalThis.copied"));
}

/** Checks the page with axe in both themes. @param name Of the pictures that `picture` may save. */
export async function inspect(tab: Page, name: string): Promise<void> {
  for (const theme of ["dark", "light"]) {
    await setTheme(tab, theme);
    await expectAccessible(tab);
  }
  await picture(tab, name);
}
