/** Starts a new `plexo serve --log` for each page, while a program publishes the tanks' readings. */
import { randomUUID } from "node:crypto";
import { link, mkdtemp, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import process from "node:process";
import { openGanglion, Plexus } from "plexo";
import type { RecordedFile, RecordingInfo } from "plexo/record";
import type { Browser } from "puppeteer-core";
import { launch } from "../../test/services/browsers/launch.ts";
import { RunningConsole } from "../console/running-console.ts";
import { readingOf, stepMs, Temperature, tankCount } from "./readings.ts";

interface Cost {
  readonly wallMs: number;
  readonly cpuMs: number;
}

export interface Figures {
  readonly log: RecordingInfo;
  readonly costs: ReadonlyMap<string, Cost>;
  readonly peakBytes: number;
}

/** Those of about a day. */
const youngPartCount = 7;
const spans = { "a day": "1d", "a month": "30d", "the whole log": "all" };

export async function measure(log: RecordingInfo): Promise<Figures> {
  process.env["NODE_OPTIONS"] = "--max-old-space-size=256";
  const mesh = `mesh://${randomUUID().slice(0, 23)}?interface=127.0.0.1&port=0`;
  await using cellar = new Plexus({ name: "cellar", ganglia: [await openGanglion(mesh)] });
  // Each server is killed.
  cellar.on("incident", () => {});
  let sequence = 0;
  const publish = (): void => void cellar.transmit(Temperature, readingOf(sequence++));
  for (let tank = 0; tank < tankCount; tank += 1) publish();
  const timer = setInterval(publish, stepMs).unref();
  await using young = await linked(log.files.slice(-youngPartCount));
  await using old = await linked(log.files);
  const costs = new Map([
    ["the start with a day's log", await startCost(mesh, young.path)],
    ["the start with the whole log", await startCost(mesh, old.path)],
  ]);
  const pages = [
    { what: "the overview", view: { page: "overview" }, watcher: overviewWatcher },
    ...Object.entries(spans).map(([name, span]) => ({
      what: `the plot of ${name}`,
      view: { topic: Temperature.name, span },
      watcher: plotWatcherOf(log),
    })),
  ];
  let peakBytes = 0;
  const { browser, close } = await launch("chromium");
  try {
    for (const { what, view, watcher } of pages) {
      using server = await serve(mesh, old.path);
      costs.set(what, await pageCost(browser, server, view, watcher));
      peakBytes = Math.max(peakBytes, server.peakResidentBytes);
    }
  } finally {
    clearInterval(timer);
    await close();
  }
  return { log, costs, peakBytes };
}

/** A server adds to its log, so it gets hard links to the parts. */
async function linked(files: readonly RecordedFile[]): Promise<AsyncDisposable & { path: string }> {
  const folder = await mkdtemp(join(dirname(files[0]?.path ?? ""), "run-"));
  for (const { path } of files) await link(path, join(folder, basename(path)));
  return {
    path: join(folder, "log.mcap"),
    [Symbol.asyncDispose]: () => rm(folder, { recursive: true, maxRetries: 3 }),
  };
}

function serve(mesh: string, path: string): Promise<RunningConsole> {
  return RunningConsole.run("serve", mesh, "--log", path, "--max-size", "10GB", "-q");
}

/** The median of three starts, after one that writes the file of last values. */
async function startCost(mesh: string, path: string): Promise<Cost> {
  const costs: Cost[] = [];
  for (let round = 0; round <= 3; round += 1) {
    const startMs = performance.now();
    using server = await serve(mesh, path);
    if (round > 0) costs.push({ wallMs: performance.now() - startMs, cpuMs: server.cpuMs });
  }
  // "as": there are three.
  return costs.sort((one, other) => one.wallMs - other.wallMs)[1] as Cost;
}

/** @param watcher A script that calls `shown` when the page is complete. */
async function pageCost(
  browser: Browser,
  server: RunningConsole,
  view: Readonly<Record<string, string>>,
  watcher: string,
): Promise<Cost> {
  const page = await browser.newPage();
  await page.setViewport({ width: 1_600, height: 900 });
  await page.evaluateOnNewDocument(`globalThis.shownAtMs = new Promise((resolve) => {
    const shown = () => requestAnimationFrame(() => setTimeout(() => resolve(Date.now())));
    ${watcher}
  })`);
  const [startMs, cpuMs] = [Date.now(), server.cpuMs];
  await page.goto(server.urlOf(view));
  const wallMs = Number(await page.evaluate("shownAtMs")) - startMs;
  const cost = { wallMs, cpuMs: server.cpuMs - cpuMs };
  await page.close();
  return cost;
}

const overviewWatcher = `const look = () => {
  if (document.querySelector("main")?.textContent.includes("T${tankCount}")) shown();
  else requestAnimationFrame(look);
};
look();`;

/** Waits for a plot in which no line has a hole before the end of the log. */
function plotWatcherOf({ firstMs, lastMs }: RecordingInfo): string {
  return `const isWhole = ({ fromMs, lines }) => lines?.filter(({ times }) => {
    const startMs = Math.max(fromMs, ${firstMs});
    const logged = [startMs, ...times.filter((timeMs) => timeMs < ${lastMs}), ${lastMs}];
    return logged.every((timeMs, at) => !(timeMs - logged[at - 1] > (${lastMs} - startMs) / 50));
  }).length === ${tankCount};
  const { json } = Response.prototype;
  Response.prototype.json = async function () {
    const results = await json.call(this);
    if (results.some(({ output }) => output?.fromMs < ${lastMs} && isWhole(output))) shown();
    return results;
  };`;
}
