/** Tests of the harness itself. */
import { statSync } from "node:fs";
import { expect, test } from "vitest";
import type { BrowserName } from "../../support/set-up/browsers.ts";
import { screenshot, servePage, type TestBrowser } from "./harness.ts";

export function harnessTests(browser: TestBrowser, name: BrowserName): void {
  test("the harness runs the built package in visible tabs, and takes screenshots", async () => {
    const site = await servePage(
      `import { Plexus } from "plexo"; document.body.append(typeof Plexus);`,
    );
    const tabs = [await browser.open(site.origin), await browser.open(site.origin)];
    for (const tab of tabs) {
      expect(await tab.evaluate("document.body.innerText")).toBe("function");
      expect(await tab.evaluate("document.visibilityState")).toBe("visible");
      expect(statSync(await screenshot(tab, `harness-${name}`)).size).toBeGreaterThan(0);
    }
  });
}
