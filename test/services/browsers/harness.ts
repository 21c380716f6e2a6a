/**
 * What a test in a browser needs. Everything that a test opens here is closed when the test ends.
 *
 *     const browser = useBrowser("chromium");
 *     test("…", async () => {
 *       const site = await servePage(`import { Plexus } from "plexo"; globalThis.result = …`);
 *       const tab = await browser.open(site.origin);
 *       await expect.poll(() => tab.evaluate("globalThis.result")).toBe(…);
 *     });
 *
 * Tests for both browsers are functions that `chromium.test.ts` and
 * `test/release/browsers/firefox.test.ts` call.
 */
import { mkdirSync } from "node:fs";
import type { BrowserContext, Page } from "puppeteer-core";
import { afterAll, expect, onTestFinished } from "vitest";
import type { BrowserName } from "../../support/set-up/browsers.ts";
import { launch, type RunningBrowser } from "./launch.ts";
import { openSite, pageFiles, type Site, type SiteOptions } from "./site.ts";

/** Chromium throttles a hidden tab intensively after one second instead of five minutes. */
export const soonThrottled = "--enable-features=IntensiveWakeUpThrottling:grace_period_seconds/1";

export interface TabOptions {
  /** Any other uncaught error, unhandled rejection or `console.error` of the page fails the test. */
  readonly expectedErrors?: RegExp;
  /** Opens the tab in front of this one, with the same cookies. Default: in a window of its own. */
  readonly beside?: Page | undefined;
}

export interface TestBrowser {
  /** Opens a tab, and waits for its `load` event, which does not wait for a top-level `await`. */
  open(url: string, options?: TabOptions): Promise<Page>;
}

/** A browser for the tests of a file or `describe` block. It starts when the first tab is opened. */
export function useBrowser(name: BrowserName, flags: readonly string[] = []): TestBrowser {
  let running: Promise<RunningBrowser> | undefined;
  afterAll(async () => await (await running)?.close());
  return {
    async open(url, { expectedErrors, beside } = {}) {
      running ??= launch(name, flags);
      const context = beside?.browserContext() ?? (await newContext(await running));
      const page = await context.newPage({ type: beside === undefined ? "window" : "tab" });
      page.setDefaultTimeout(60_000);
      failOnErrors(page, expectedErrors);
      await page.goto(url);
      return page;
    },
  };
}

/** Serves a page that runs `source`, which is TypeScript, as a module. */
export async function servePage(source: string, body = ""): Promise<Site> {
  return await serve({ files: await pageFiles(source, body) });
}

export async function serve(options: SiteOptions): Promise<Site> {
  const site = await openSite(options);
  onTestFinished(() => site.close());
  return site;
}

/** Hides a tab of Chromium as a user does, by opening another. `page.bringToFront()` shows it again. */
export async function hide(page: Page): Promise<void> {
  await page.browserContext().newPage();
  await expect.poll(() => page.evaluate("document.visibilityState")).toBe("hidden");
}

/** Freezes a tab of Chromium, which also hides it. @returns A function that wakes it. */
export async function freeze(page: Page): Promise<() => Promise<void>> {
  const session = await page.createCDPSession();
  await session.send("Page.setWebLifecycleState", { state: "frozen" });
  return async () => {
    await session.send("Page.setWebLifecycleState", { state: "active" });
  };
}

/** Saves a picture of the page. @returns Its file. */
export async function screenshot(page: Page, name: string): Promise<string> {
  mkdirSync(".cache/screenshots", { recursive: true });
  const path = `.cache/screenshots/${name}.png` as const;
  await page.screenshot({ path });
  return path;
}

async function newContext({ browser }: RunningBrowser): Promise<BrowserContext> {
  const context = await browser.createBrowserContext();
  onTestFinished(() => context.close());
  return context;
}

function failOnErrors(page: Page, expected: RegExp | undefined): void {
  const errors: string[] = [];
  const note = (text: string) => {
    if (!expected?.test(text)) errors.push(text);
  };
  page.on("pageerror", (error) => note(String(error)));
  page.on("error", (error) => note(String(error)));
  page.on("console", (message) => {
    if (message.type() === "error") note(message.text());
  });
  // These hooks run in reverse order: this one before the servers that were opened earlier close.
  onTestFinished(() => {
    expect(errors, "errors in the page").toEqual([]);
  });
}
