/** Makes docs/console.png from the brewery demo. Needs `npm run build` and Chromium, and takes a minute. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { statSync } from "node:fs";
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

const path = "docs/console.png";
const bytesMax = 200_000;
const via = "multicast://?interface=127.0.0.1";

// Not a static import, because the file exists only after a build.
/** @type {unknown} */
const built = await import(new URL("../build/test/browsers/launch.js", import.meta.url).href);
const { launch } = /** @type {typeof import("../test/browsers/launch.ts")} */ (built);
const options = ["--console", "--no-open", "--port", "0", "--kill-after", "35", "--via", via];
const demo = spawn(process.execPath, ["build/demo/main.js", ...options], {
  stdio: ["ignore", "pipe", "inherit"],
});
const ended = once(demo, "exit");
try {
  await photograph(await printedUrl());
} finally {
  demo.kill();
  await ended;
}
const { size } = statSync(path);
console.log(`${path} has ${size} bytes`);
if (size > bytesMax) process.exitCode = 1;

async function printedUrl() {
  for await (const line of createInterface(demo.stdout)) {
    if (line.startsWith("http://")) return line;
  }
  throw new Error("the demo ended without printing the console's URL");
}

/** @param {string} url */
async function photograph(url) {
  const { browser, close } = await launch("chromium", ["--disable-lcd-text"]);
  try {
    const tab = await browser.newPage();
    tab.setDefaultTimeout(120_000);
    await tab.setViewport({ width: 1440, height: 900 });
    await tab.emulateMediaFeatures([{ name: "prefers-color-scheme", value: "light" }]);
    await tab.goto(`${url}&topic=dev.brewery.cellar.Temperature.json&span=1m`);
    await tab.waitForSelector("#why ::-p-text(shed is silent)");

    await tab.select("#send select", "dev.brewery.cellar.Setpoint.json");
    await tab.waitForSelector('#send [name="/ramp"]');
    await tab.locator('#send [aria-label="tank"] button:nth-child(2)').click();
    await tab.locator('#send [name="/celsius"]').fill("18");
    await tab.locator('#send [name="/ramp"]').fill("5");
    await tab.locator('#send [name="/note"]').fill("Too warm for day four");
    await tab.click("#send .go");
    await tab.waitForSelector("#send .outcome code");
    await tab.evaluate("document.activeElement.blur()");
    // Tank B needs this long to cool visibly.
    await sleep(10_000);
    await tab.screenshot({ path });
  } finally {
    await close();
  }
}
