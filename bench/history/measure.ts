/** Measures the size of one log and the cost of its exports and its plot, each in a new process. */
import assert from "node:assert/strict";
import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { openRecording, type RecordingInfo } from "plexo/record";
import { launch } from "../../test/services/browsers/launch.ts";
import { run } from "../../test/support/set-up/process.ts";
import { RunningConsole } from "../console/running-console.ts";
import { logTopic, makeLog, sensorCount } from "./make-log.ts";

/** Of plexo and of DuckDB. */
export type Pair = readonly [number, number];

export interface Figures {
  readonly days: number;
  readonly readingCount: number;
  readonly bytes: Pair;
  readonly meansMs: Pair;
  readonly meansMiB: Pair;
  readonly lastHourMs: Pair;
  readonly plot: { readonly wallMs: number; readonly cpuMs: number; readonly mebibytes: number };
}

const plexo = fileURLToPath(new URL("./cli/main.js", import.meta.resolve("plexo")));
const reportUsage = `process.on("exit", () => {
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();
  console.log("usage", (userCPUTime + systemCPUTime) / 1000, maxRSS);
});`;

export async function measure(folder: string, days: number, python: string): Promise<Figures> {
  const [path, parquet] = [join(folder, "log.mcap"), join(folder, "log.parquet")];
  const [ours, theirs] = [join(folder, "plexo.csv"), join(folder, "duckdb.csv")];
  const readingCount = await makeLog({ path, days });
  await using recording = await openRecording(path);
  const { byteCount, lastMs } = recording.info;
  const node = ["--import", `data:text/javascript,${encodeURIComponent(reportUsage)}`, plexo];
  const common = [...node, "export", path, "-o", ours, "--force", "--time-zone", "UTC"];
  const byPlexo = (...args: string[]) => usageOf(process.execPath, [...common, ...args]);
  const byDuckDb = (...args: string[]) =>
    usageOf(python, ["bench/python/duckdb_history.py", parquet, ...args]);

  await byPlexo();
  await byDuckDb("convert", ours);
  const means = [await byPlexo("--every", "1h"), await byDuckDb("means", theirs)] as const;
  await compare(ours, theirs);
  const from = new Date(Math.floor(lastMs) - 3_600_000).toJSON();
  const hour = [await byPlexo("--from", from), await byDuckDb("since", theirs, from)] as const;
  return {
    days,
    readingCount,
    bytes: [byteCount / readingCount, (await stat(parquet)).size / readingCount],
    meansMs: [means[0].cpuMs, means[1].cpuMs],
    meansMiB: [means[0].mebibytes, means[1].mebibytes],
    lastHourMs: [hour[0].cpuMs, hour[1].cpuMs],
    plot: await measurePlot(path, recording.info),
  };
}

/** A script that notes the first frame after the page has received every line without a hole. */
function watcherOf({ firstMs, lastMs }: RecordingInfo): string {
  return `globalThis.wholePlotAtMs = new Promise((resolve) => {
    const isWhole = ({ times }) => times && [...times, ${lastMs}].every(
      (timeMs, at) => timeMs - (times[at - 1] ?? ${firstMs}) < ${(lastMs - firstMs) / 100},
    );
    const { json } = Response.prototype;
    Response.prototype.json = async function () {
      const results = await json.call(this);
      if (results.some(({ output }) => output?.lines?.filter(isWhole).length === ${sensorCount})) {
        requestAnimationFrame(() => setTimeout(() => resolve(Date.now())));
      }
      return results;
    };
  })`;
}

/** Opens the page as soon as the console prints its URL, and waits until it has drawn the whole log. */
async function measurePlot(path: string, info: RecordingInfo): Promise<Figures["plot"]> {
  const { browser, close } = await launch("chromium");
  try {
    const page = await browser.newPage();
    await page.setViewport({ width: 1_600, height: 900 });
    await page.evaluateOnNewDocument(watcherOf(info));
    using server = await RunningConsole.startWith(path);
    const startMs = Date.now();
    await page.goto(server.urlOf({ topic: logTopic, span: "all" }));
    const wallMs = Number(await page.evaluate("wholePlotAtMs")) - startMs;
    return { wallMs, cpuMs: server.cpuMs, mebibytes: server.peakResidentBytes / 2 ** 20 };
  } finally {
    await close();
  }
}

async function usageOf(
  file: string,
  args: string[],
): Promise<{ cpuMs: number; mebibytes: number }> {
  const [, cpuMs, kibibytes] = /usage (\S+) (\S+)/.exec(await run(file, args)) ?? [];
  return { cpuMs: Number(cpuMs), mebibytes: Number(kibibytes) / 1_024 };
}

/** Both must have the same hours, keys, counts and means. */
async function compare(...paths: string[]): Promise<void> {
  const [ours = [], theirs = []] = await Promise.all(
    paths.map(async (path) => {
      const lines = (await readFile(path, "utf8")).replaceAll('"', "").trim().split(/\r?\n/);
      const rows = lines.slice(1).sort();
      return rows.map((line) => line.split(","));
    }),
  );
  const labelOf = (row: string[]): string => `${row[0]?.slice(0, 13)} ${row.slice(1, 4).join()}`;
  assert.deepEqual(ours.map(labelOf), theirs.map(labelOf));
  for (const [at, row] of ours.entries()) {
    assert.ok(Math.abs(Number(row.at(-1)) - Number(theirs[at]?.at(-1))) < 1e-9, row.join());
  }
}
