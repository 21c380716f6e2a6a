/**
 * `npm run bench -- history`: exports the hourly means and the last hour of a log of 3 days and of 30,
 * beside DuckDB on Parquet, and plots each log in Chromium.
 * With `--quick` it takes only 3 days, and the result is not saved.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { setUpPythonEnvironment } from "../test/support/set-up/python-environment.ts";
import { type Figures, measure } from "./history/measure.ts";
import { historyTable, historyTitle } from "./history/table.ts";
import { machine } from "./machine.ts";
import { tell } from "./results-file.ts";

const { values } = parseArgs({
  options: { quick: { type: "boolean" } },
});
const isQuick = values.quick === true;
const statement = 'import duckdb; print("DuckDB", duckdb.__version__)';
const { python, description } = await setUpPythonEnvironment("duckdb", statement);

console.log(`Made by \`npm run bench -- history\` on ${machine}.\n`);
const results: Figures[] = [];
for (const days of isQuick ? [3] : [3, 30]) {
  const folder = await mkdtemp(join(tmpdir(), "plexo-bench-"));
  try {
    results.push(await measure(folder, days, python));
  } finally {
    await rm(folder, { recursive: true });
  }
}
const text = historyTable(results, description);
await tell([{ title: historyTitle, text }], { keeps: !isQuick });
