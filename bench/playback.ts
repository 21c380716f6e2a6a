/**
 * `npm run bench -- playback`: the CPU time of `plexo play` and `plexo export`, beside a reader on
 * `@mcap/core`. With `--quick` the recordings are short, and the result is not saved.
 */
import { spawnSync } from "node:child_process";
import { closeSync, mkdtempSync, openSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { measureRow, ratioTable } from "./cpu-ratio/table.ts";
import { machine } from "./machine.ts";
import { playbackTitle, writeRecording } from "./playback/recording.ts";
import { tell } from "./results-file.ts";

const { values } = parseArgs({
  options: { quick: { type: "boolean" } },
});
const isQuick = values.quick === true;
const [rounds, counts] = isQuick ? [1, [10_000, 100_000]] : [3, [100_000, 1_000_000]];
const command = "dist/cli/main.js";
const reader = fileURLToPath(new URL("./playback/bare-reader.js", import.meta.url));
const reporter = new URL("./playback/report-cpu.js", import.meta.url).href;

console.log(`Made by \`npm run bench -- playback\` on ${machine}.\n`);
const folder = mkdtempSync(join(tmpdir(), "plexo-playback-"));
const rows: string[] = [];
try {
  for (const count of counts) {
    const path = join(folder, `${count}.mcap`);
    await writeRecording(path, count);
    const csv = join(folder, "table.csv");
    for (const [verb, ...flags] of [
      ["play", "--speed", "max", "--quiet"],
      ["export", "--output", csv, "--time-zone", "UTC", "--force"],
    ] as const) {
      const scene = {
        name: `\`${verb}\`, ${count.toLocaleString("en")} messages`,
        plexo: async () => cpuMsOf([command, verb, path, ...flags]),
        peer: async () => cpuMsOf([reader, verb, path]),
      };
      rows.push(await measureRow(scene, rounds));
    }
  }
} finally {
  rmSync(folder, { recursive: true });
}
const table = ratioTable("CPU time, ms", "a reader on `@mcap/core`", rows);
const text = `${table}\n\nThe whole process, including its start. Both check the CRCs, parse each payload, and write JSON lines or CSV to a file.`;
await tell([{ title: playbackTitle, text }], { keeps: !isQuick });

function cpuMsOf(args: readonly string[]): number {
  const file = openSync(join(folder, "output"), "w");
  const { status, output } = spawnSync(process.execPath, ["--import", reporter, ...args], {
    stdio: ["ignore", file, "inherit", "pipe"],
  });
  closeSync(file);
  if (status !== 0) throw new Error(`${args.join(" ")} has failed`);
  return Number(output[3]);
}
