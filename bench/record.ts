/**
 * `npm run bench -- record`: records 100,000 messages a second of 200 B from another process over
 * TCP, beside a bare `McapWriter`. It lasts 40 seconds, or `--seconds 600`. With `--quick` the run
 * is short, and its result is not saved.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { machine } from "./machine.ts";
import { writeBare } from "./record/bare-writer.ts";
import { recordLoad } from "./record/load.ts";
import { recordTable, recordTitle } from "./record/table.ts";
import { tell } from "./results-file.ts";

const { values } = parseArgs({
  options: {
    quick: { type: "boolean" },
    seconds: { type: "string" },
  },
});
const isQuick = values.quick === true;
const seconds = Number(values.seconds ?? (isQuick ? 3 : 40));
if (!(seconds > 0)) throw new Error(`--seconds needs a positive number, not ${values.seconds}`);

console.log(`Made by \`npm run bench -- record\` on ${machine}.\n`);
const folder = await mkdtemp(join(tmpdir(), "plexo-bench-"));
try {
  const load = await recordLoad(join(folder, "plexo.mcap"), 1_000 * seconds);
  const bare = await writeBare(join(folder, "bare.mcap"), isQuick ? 50_000 : 500_000);
  const text = recordTable(load, bare);
  await tell([{ title: recordTitle, text }], { keeps: !isQuick });
} finally {
  await rm(folder, { recursive: true });
}
