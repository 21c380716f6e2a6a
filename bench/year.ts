/**
 * `npm run bench -- year`: `plexo serve --log` with 365 days of eight tanks and a heap of 256 MB. It
 * measures the start, and the overview and three plots in Chromium.
 * With `--quick` the log has 10 days, and the result is not saved.
 * `--folder DIR` keeps the log there, and uses it again for up to 12 hours.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { machine } from "./machine.ts";
import { tell } from "./results-file.ts";
import { provideLog } from "./year/make-log.ts";
import { measure } from "./year/measure.ts";
import { yearTable, yearTitle } from "./year/table.ts";

const { values } = parseArgs({
  options: { quick: { type: "boolean" }, folder: { type: "string" } },
});
const isQuick = values.quick === true;

console.log(`Made by \`npm run bench -- year\` on ${machine}.\n`);
const folder = values.folder ?? (await mkdtemp(join(tmpdir(), "plexo-bench-")));
try {
  const text = yearTable(await measure(await provideLog(folder, isQuick ? 10 : 365)));
  await tell([{ title: yearTitle, text }], { keeps: !isQuick });
} finally {
  if (values.folder === undefined) await rm(folder, { recursive: true });
}
