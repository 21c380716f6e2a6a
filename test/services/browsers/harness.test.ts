import { statSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { browserNames, screenshot, servePage, useBrowser } from "./harness.ts";

describe.each(browserNames)("the harness in %s", (name) => {
  const browser = useBrowser(name);

  test("runs the built package in visible tabs, and takes screenshots", async () => {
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
});
