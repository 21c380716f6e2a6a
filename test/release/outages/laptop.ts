/** A laptop with a cable to the Pi, so that it reaches the server while the Wi-Fi is down. */
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { join, resolve } from "node:path";
import process from "node:process";
import { pipeline } from "node:stream";
import type { TestContext } from "vitest";
import type { Plot } from "../../../src/server/console/api.ts";
import { launch } from "../../services/browsers/launch.ts";
import type { Installation } from "../../services/outages/installation.ts";
import { Temperature } from "./programs/types.js";

/** It runs in the page. A label ends with the last value. */
const readLegend = `Array.from(document.querySelectorAll(".plot-end"), (end) => [
  end.querySelector(".plot-label").textContent.replace(/ [^ ]+$/, ""),
  end.querySelectorAll("rect").length,
])`;

export class Laptop {
  readonly address: string;
  readonly token: string;

  static async open(context: TestContext, brewery: Installation): Promise<Laptop> {
    brewery.start("pi", [process.execPath, resolve("test/release/outages/programs/forward.js")]);
    // A request whose connection ends at once may never settle.
    await context.expect.poll(() => existsSync(join(brewery.folder, "serve.sock"))).toBe(true);
    const cable = createServer((socket) => {
      pipeline(socket, connect(join(brewery.folder, "serve.sock")), socket, () => {});
    });
    await once(cable.listen(0, "127.0.0.1"), "listening");
    context.onTestFinished(() => void cable.close());
    const token = readFileSync(join(brewery.folder, "token"), "utf8").trim();
    return new Laptop(`127.0.0.1:${(cable.address() as AddressInfo).port}`, token);
  }

  private constructor(address: string, token: string) {
    this.address = address;
    this.token = token;
  }

  async serverTimeMs(): Promise<number> {
    const response = await fetch(`http://${this.address}/health`, {
      headers: { connection: "close" },
    });
    await response.text();
    return Date.parse(response.headers.get("date") ?? "");
  }

  /** Sends a request to the HTTP gateway, and returns the JSON of its response. */
  async request(method: string, path: string, body?: unknown): Promise<unknown> {
    const response = await fetch(`http://${this.address}${path}`, {
      method,
      headers: {
        authorization: `Bearer ${this.token}`,
        connection: "close",
        "content-type": "application/json",
      },
      body: JSON.stringify(body),
    });
    return await response.json();
  }

  async plot(): Promise<Plot> {
    const input = { topic: Temperature.name, field: "degrees", bucketCount: 10_000 };
    const results = await this.request("POST", "/api", [{ name: "plot", input }]);
    const [{ output }] = results as [{ output: Plot }];
    return output;
  }

  /**
   * Plots rows of the overview, and saves a screenshot in `.cache/outages/`.
   * @returns The names in the legend, each with its number of hatched spans.
   */
  async showPlot(rows: readonly string[], fileName: string): Promise<[string, number][]> {
    const { browser, close } = await launch("chromium");
    try {
      const tab = await browser.newPage();
      tab.setDefaultTimeout(120_000);
      await tab.setViewport({ width: 1_400, height: 900 });
      await tab.goto(`http://${this.address}/#token=${this.token}`);
      for (const row of rows) await tab.locator(`[aria-label="Plot ${row}"]`).click();
      await tab.waitForSelector(`.plot-end:nth-of-type(${rows.length})`);
      mkdirSync(".cache/outages", { recursive: true });
      await tab.screenshot({ path: `.cache/outages/${fileName}.png` });
      return (await tab.evaluate(readLegend)) as [string, number][];
    } finally {
      await close();
    }
  }
}
