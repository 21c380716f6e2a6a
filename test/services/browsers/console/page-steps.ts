/** Types and steps that the tests of the console's page share. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import axe from "axe-core";
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import type { Page } from "puppeteer-core";
import { expect } from "vitest";
import * as z from "zod";
import { newFolder } from "../../../support/console/recordings.ts";
import { screenshot } from "../harness.ts";
import { textOf } from "./fixture.ts";

export const cellar = new Namespace("dev.cellar");
const reading = z.object({
  tank: z.string(),
  celsius: z.number().meta({ unit: "°C" }),
  litres: z.number(),
});
export const Temperature = new Neuron("Temperature", cellar, jsonCodec(reading), {
  keep: ({ tank }) => tank,
});
export const Valve = new Neuron("Valve", cellar, jsonCodec(z.object({ isOpen: z.boolean() })), {
  keep: true,
});
export const Alert = new Neuron("Alert", cellar, jsonCodec(z.object({ text: z.string() })), {
  keep: true,
});

export const sizes = {
  desktop: { width: 1440, height: 900 },
  tablet: { width: 900, height: 1000 },
  phone: { width: 390, height: 844 },
};

const patience = { timeout: 30_000, interval: 50 };

/** Waits until the visible text matches. Any white space counts as one space. */
export async function expectText(
  tab: Page,
  selector: string,
  expected: string | RegExp,
): Promise<void> {
  const text = async () => (await textOf(tab, selector)).replaceAll(/\s+/g, " ");
  await expect.poll(text, patience).toMatch(expected);
}

/** Waits until the elements have exactly these texts. Unlike `expectText`, it reads SVG too. */
export async function expectTexts(
  tab: Page,
  selector: string,
  expected: readonly unknown[],
): Promise<void> {
  const texts = `[...document.querySelectorAll(${JSON.stringify(selector)})].map((each) => each.textContent.trim())`;
  await expect.poll(() => tab.evaluate(texts), patience).toEqual(expected);
}

export async function expectTrue(tab: Page, expression: string): Promise<void> {
  await expect
    .poll(() => tab.evaluate(expression), { ...patience, message: expression })
    .toBe(true);
}

export async function openType(tab: Page, topic: string): Promise<void> {
  await tab.evaluate(
    `location.hash = ${JSON.stringify(new URLSearchParams({ topic }).toString())}`,
  );
  await expectTexts(tab, ".about code", [topic]);
}

export async function setTheme(tab: Page, value: string): Promise<void> {
  await tab.emulateMediaFeatures([{ name: "prefers-color-scheme", value }]);
  await expectTrue(tab, `document.documentElement.dataset.theme === "${value}"`);
}

/** Clicks a button, and returns the path of the file that the browser has saved. */
export async function download(tab: Page, selector: string, name: RegExp): Promise<string> {
  const folder = newFolder();
  const session = await tab.browser().target().createCDPSession();
  const browserContextId = tab.browserContext().id ?? "";
  await session.send("Browser.setDownloadBehavior", {
    behavior: "allow",
    downloadPath: folder,
    browserContextId,
  });
  await tab.locator(selector).click();
  await expect
    .poll(() => readdirSync(folder), { timeout: 60_000 })
    .toEqual([expect.stringMatching(name)]);
  return join(folder, readdirSync(folder)[0] ?? "");
}

/** Runs all rules of axe on the page as it is. */
export async function expectAccessible(tab: Page): Promise<void> {
  if (!(await tab.evaluate(`"axe" in globalThis`))) {
    await tab.evaluate(axe.source);
  }
  const findings =
    await tab.evaluate(`axe.run({ resultTypes: ["violations"], preload: false }).then(({ violations }) =>
    violations.flatMap(({ id, nodes }) => nodes.map((node) => [id, node.html, node.failureSummary].join(" "))))`);
  expect(findings).toEqual([]);
  expect(await tab.evaluate("document.documentElement.scrollWidth <= innerWidth")).toBe(true);
}

/** With `CONSOLE_PICTURES=1`, saves a state in both themes and sizes, to be looked at. */
export async function picture(tab: Page, name: string): Promise<void> {
  if (!process.env["CONSOLE_PICTURES"]) return;
  for (const size of ["phone", "desktop"] as const) {
    await tab.setViewport(sizes[size]);
    for (const theme of ["dark", "light"]) {
      await setTheme(tab, theme);
      await screenshot(tab, `${name}-${size}-${theme}`);
    }
  }
}
