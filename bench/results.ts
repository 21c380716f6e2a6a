/**
 * `npm run bench -- results`: runs the benchmarks that bench/RESULTS.md shows, one after the other,
 * and replaces the tables of that page. It needs Linux, root and an idle machine. `--saved` uses
 * the saved results of earlier runs on this machine instead. They may be incomplete only if the page
 * already names this machine.
 */
import { execSync } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import process from "node:process";
import { machine } from "./machine.ts";
import { MissingResult } from "./results/reader.ts";
import { pageTables } from "./results/tables.ts";
import { savedResults } from "./results-file.ts";

/** The arguments of each run; the main benchmarks need none. */
const runs = [
  "",
  "questions",
  "nats",
  "nats-requests",
  "workers",
  "fleet",
  "fleet restart",
  "fleet restart-mqtt",
  "mqtt",
  "validated",
  "websocket",
  "client-payloads",
  "large-state",
  "devices",
  "kept-types",
  "settings",
  "python-client",
  "console",
  "record",
  "playback",
  "history",
  "year",
  "catch-up",
  "multicast",
  "mesh",
  "http",
  "epgm --fast",
  "kept",
];

if (!process.argv.includes("--saved")) {
  for (const args of runs) execSync(`npm run bench -- ${args}`, { stdio: "inherit" });
}
const tables = pageTables(await savedResults());
const file = new URL("../../bench/RESULTS.md", import.meta.url);
const page = await readFile(file, "utf8");
const filled = page.replaceAll(/<!-- ([\w -]+) -->\n[^]*?<!-- end -->/g, (old, name: string) => {
  const table = tables[name];
  if (table === undefined) throw new Error(`RESULTS.md names the unknown table ${name}`);
  try {
    return `<!-- ${name} -->\n\n${table()}\n\n<!-- end -->`;
  } catch (cause) {
    if (!(cause instanceof MissingResult) || !page.includes(`Machine: ${machine}.`)) throw cause;
    console.log(`Left as it is: ${name}.`);
    return old;
  }
});
await writeFile(file, filled);
