/** Makes docs/console.png from the brewery demo. Needs `npm run build` and Chromium, and takes a minute. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { statSync, writeFileSync } from "node:fs";
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { crc32, deflateSync, inflateSync } from "node:zlib";

const path = "docs/console.png";
const bytesMax = 200_000;
const via = "mesh://screenshot?interface=127.0.0.1";

// Not a static import, because the file exists only after a build.
/** @type {unknown} */
const built = await import(
  new URL("../build/test/services/browsers/launch.js", import.meta.url).href
);
const { launch } = /** @type {typeof import("../test/services/browsers/launch.ts")} */ (built);
const options = ["--console", "--no-open", "--port", "0", "--kill-after", "48", "--via", via];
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
    await tab.setViewport({ width: 1440, height: 840 });
    await tab.emulateMediaFeatures([{ name: "prefers-color-scheme", value: "light" }]);
    await tab.goto(url);
    // The plot should show the tanks before and after the change.
    await sleep(25_000);
    await tab.locator('[aria-label^="Change Tank C"]').click();
    await tab.waitForSelector(".tile form input:focus");
    await tab.keyboard.type("9");
    await tab.keyboard.press("Enter");
    await sleep(35_000);
    await tab.waitForSelector(".tile ::-p-text(shed)");
    await tab.evaluate("document.activeElement.blur()");
    await tab.mouse.move(0, 0);
    writeFileSync(path, recompressed(Buffer.from(await tab.screenshot())));
  } finally {
    await close();
  }
}

/**
 * Undoes the row filters of a PNG, which suit photographs: text on plain colours is smaller without.
 * @param {Buffer} png
 */
function recompressed(png) {
  const starts = [];
  for (let at = 8; at < png.length; at += png.readUInt32BE(at) + 12) starts.push(at);
  const images = starts.filter((at) => png.toString("latin1", at + 4, at + 8) === "IDAT");
  const parts = images.map((at) => png.subarray(at + 8, at + 8 + png.readUInt32BE(at)));
  const rows = inflateSync(Buffer.concat(parts));
  unfilter(rows, png.readUInt32BE(16), png.readUInt32BE(20));
  const data = deflateSync(rows, { level: 9, memLevel: 9 });
  const chunk = Buffer.concat([Buffer.from("....IDAT"), data, Buffer.alloc(4)]);
  chunk.writeUInt32BE(data.length);
  chunk.writeUInt32BE(crc32(chunk.subarray(4, -4)), chunk.length - 4);
  return Buffer.concat([png.subarray(0, images[0]), chunk, png.subarray(starts.at(-1))]);
}

/**
 * @param {Buffer} rows
 * @param {number} width
 * @param {number} height
 */
function unfilter(rows, width, height) {
  const stride = rows.length / height;
  const step = (stride - 1) / width;
  for (let start = 0; start < rows.length; start += stride) {
    for (let at = start + 1; at < start + stride; at++) {
      const up = rows[at - stride] ?? 0;
      const [left = 0, corner = 0] =
        at - step > start ? [rows[at - step], rows[at - step - stride]] : [];
      const guess = left + up - corner;
      const [paeth] = [left, up, corner].sort((a, b) => Math.abs(guess - a) - Math.abs(guess - b));
      const predicted = [0, left, up, (left + up) >> 1, paeth][rows.readUInt8(start)] ?? 0;
      rows[at] = rows.readUInt8(at) + predicted;
    }
    rows[start] = 0;
  }
}
