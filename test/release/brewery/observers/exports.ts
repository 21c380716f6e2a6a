/** Exports: runs `plexo export` on a logger's recording, and adds the rows to the history. */
import { readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { run as execute } from "../../../support/set-up/process.ts";
import { intervalMs, nowMs, readingItem } from "../history.ts";
import type { Program } from "../program.ts";

export const plexo = fileURLToPath(new URL("./cli/main.js", import.meta.resolve("plexo")));
/** The true time of day at 0 on the clock of the history. */
const originMs = Date.now() - nowMs();

export async function readExports(program: Program, topics: readonly string[]): Promise<void> {
  const { run, history } = program;
  for (const { cells, ...row } of await rowsOf(run.path, topics)) {
    const { type, key, unit } = row;
    const value = cells.get(`value${unit && ` (${unit})`}`);
    const item = { ...row, serial: String(cells.get("serial")), value, unit: unit || undefined };
    const reading = type === "Reading" && readingItem({ entity: key, value: Number(value), unit });
    history.add("exported", run, { ...item, ...reading, originMs }, run.upMs);
  }
  const options = ["--every", `${intervalMs}ms`, "--by", "tank", "--stats", "weighted,min,max"];
  for (const { cells, ...row } of await rowsOf(run.path, [...topics, ...options])) {
    const [mean, weighted, min, max] = ["", " weighted", " min", " max"].map(
      (stat) => cells.get(`value${stat}${row.unit && ` (${row.unit})`}`) as number | undefined,
    );
    if (min === undefined || max === undefined) continue;
    const numbers = { count: Number(cells.get("messages")), mean, weighted, min, max };
    history.add("averaged", run, { ...row, ...numbers, unit: row.unit || undefined }, run.upMs);
  }
}

/** Returns a row once for each unit in which it has a value. No cell contains a tab. */
async function rowsOf(path: string, args: readonly string[]) {
  const format = ["-o", `${path}.csv`, "--force", "--time-zone", "UTC", "--separator", "tab"];
  const output = await execute(process.execPath, [plexo, "export", path, ...args, ...format]);
  const rows = [];
  for (const [, file, type] of output.matchAll(/^(.*): .* of \w+\.\w+\.(\w+)\.\w+$/gm)) {
    const [headings, ...lines] = (await readFile(file, "utf8")).trim().split("\r\n");
    const names = headings.replaceAll('"', "").split("\t");
    for (const line of lines) {
      const cells = new Map<string, string | number>();
      for (const [at, cell] of line.split("\t").entries()) {
        if (cell !== "") cells.set(names[at], cell[0] === '"' ? cell.slice(1, -1) : Number(cell));
      }
      const timeMs = Date.parse(`${line.slice(0, 23).replace(" ", "T")}Z`);
      const key = String(cells.get("key") ?? cells.get("tank") ?? cells.get("entity"));
      const [sender, isSnapshot] = [String(cells.get("sender")), cells.get("note") === "snapshot"];
      const units = [...cells.keys()].flatMap((name) => {
        const match = /^value(?: min)?(?: \((.*)\))?$/.exec(name);
        return match ? (match[1] ?? "") : [];
      });
      for (const unit of new Set(units))
        rows.push({ type, key, sender, unit, timeMs, isSnapshot, cells });
    }
  }
  return rows;
}
