/** Compares what `plexo export` makes of the log with what the sensors have sent. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { run } from "../../support/set-up/process.ts";
import type { Counts } from "./installation.ts";

/** The cells by heading. */
export type Row = Record<string, string>;
/** The rows by type. */
export type Tables = Record<string, Row[]>;

const types = ["Kept", "Plain"];
const celsius = "celsius (°C)";
const format = ["--time-zone", "UTC", "--separator", "\t"];
const minuteMs = 60_000;
const sensorIntervalMs = 200;
export const timeErrorMsMax = 1_000;

export async function exportLog(folder: string, ...options: string[]): Promise<Tables> {
  const output = mkdtempSync(join(folder, "export-"));
  const files = [join(folder, "log.mcap"), "-o", join(output, "out.csv")];
  await run(process.execPath, ["dist/cli/main.js", "export", ...files, ...format, ...options]);
  const tables = types.map((type): [string, Row[]] => [
    type,
    readRows(join(output, `out.dev.brewery.${type}.json.csv`)),
  ]);
  rmSync(output, { recursive: true });
  return Object.fromEntries(tables);
}

export async function exportTopic(folder: string, topic: string): Promise<Row[]> {
  const output = join(mkdtempSync(join(folder, "export-")), "out.csv");
  const args = [join(folder, "log.mcap"), topic, "-o", output];
  await run(process.execPath, ["dist/cli/main.js", "export", ...args, ...format]);
  return readRows(output);
}

function readRows(path: string): Row[] {
  const lines = readFileSync(path, "utf8").trim().split(/\r?\n/);
  const [headings, ...rows] = lines.map((line) => line.replaceAll('"', "").split("\t"));
  return rows.map((cells) =>
    Object.fromEntries(headings.map((heading, index) => [heading, cells[index] ?? ""])),
  );
}

export function timeOf(row: Row): number {
  return Date.parse(`${row["time (UTC)"].replace(" ", "T")}Z`);
}

/** Lists the numbers of each type and sensor that `isWrong` selects by their rows. */
function findNumbers(
  tables: Tables,
  counts: Counts,
  isWrong: (rows: Row[], type: string) => boolean,
): string[] {
  return types.flatMap((type) =>
    Object.keys(counts).flatMap((room) => {
      const rowsByNumber = Array.from({ length: counts[room][type] }, (): Row[] => []);
      for (const row of tables[type])
        if (row.room === room) rowsByNumber[Number(row.number)]?.push(row);
      const numbers = rowsByNumber.flatMap((rows, number) => (isWrong(rows, type) ? [number] : []));
      return numbers.length === 0 ? [] : [`${type} of ${room}: ${formatRanges(numbers)}`];
    }),
  );
}

function formatRanges(numbers: readonly number[]): string {
  const firsts = numbers.filter((number, index) => numbers[index - 1] !== number - 1);
  const lasts = numbers.filter((number, index) => numbers[index + 1] !== number + 1);
  return firsts.map((first, index) => `${first}-${lasts[index]}`).join(", ");
}

export function missingReadings(tables: Tables, counts: Counts): string[] {
  return findNumbers(tables, counts, (rows) => rows.length === 0);
}

export function repeatedReadings(tables: Tables, counts: Counts): string[] {
  return findNumbers(tables, counts, (rows) => rows.length > 1);
}

/** @param clockStepMs A step of the machine's clock. A reading and its row can be on either side of it. */
export function mistimedReadings(tables: Tables, counts: Counts, clockStepMs: number): string[] {
  const errorMsMax = timeErrorMsMax + Math.abs(clockStepMs);
  const trueTimes = new Map<string, number>();
  for (const type of types)
    for (const { room, number, trueMs } of tables[type])
      trueTimes.set(`${type} ${room} ${number}`, Number(trueMs));
  // A sensor can be paused between reading its clock and sending, which also delays its next reading.
  const isOnTime = (row: Row, type: string) => {
    const earliestMs = Number(row.trueMs);
    const nextMs = trueTimes.get(`${type} ${row.room} ${Number(row.number) + 1}`) ?? earliestMs;
    const latestMs = Math.max(earliestMs, nextMs - sensorIntervalMs);
    return timeOf(row) >= earliestMs - errorMsMax && timeOf(row) <= latestMs + errorMsMax;
  };
  const isWrong = (row: Row, type: string) => !isOnTime(row, type);
  const found = findNumbers(tables, counts, (rows, type) => rows.some((row) => isWrong(row, type)));
  if (found.length === 0) return [];
  const errorsMs = types
    .flatMap((type) => tables[type].filter((row) => row.room && isWrong(row, type)).slice(0, 10))
    .map((row) => Math.round(timeOf(row) - Number(row.trueMs)));
  return [...found, `first errors: ${errorsMs.join(", ")} ms; clock step: ${clockStepMs} ms`];
}

export function reportedLosses(tables: Tables): string[] {
  const notes = types.flatMap((type) => tables[type].map(({ note }) => note));
  return notes.filter((note) => /(?<!connection-)lost/.test(note));
}

/** A reading at the edge of a minute may fall on either side, so its exported time decides. */
export function wrongMeans(readings: Tables, means: Tables): string[] {
  return types.flatMap((type) => {
    const expected = groupByMinute(readings[type]);
    const actual = groupByMinute(means[type]);
    return [...new Set([...expected.keys(), ...actual.keys()])].flatMap((minute) => {
      const [all, rows] = [expected.get(minute) ?? [], actual.get(minute) ?? []];
      // Beside messages, a snapshot counts only if it has overtaken one; see docs/protocols/export.md.
      const hasSnapshots = Number(rows[0]?.messages) === all.length;
      const counted = all.filter(({ note }) => hasSnapshots || !note.includes("snapshot"));
      const values = counted.map((row) => Number(row[celsius]));
      const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
      const isRight =
        rows.length === 1 &&
        Number(rows[0].messages) === values.length &&
        Math.abs(Number(rows[0][celsius]) - mean) < 1e-6;
      const found = rows.map((row) => `${row[celsius]} of ${row.messages}`).join(" and ");
      return isRight
        ? []
        : [`${type} of ${minute}: ${found || "no row"}, not ${mean} of ${values.length}`];
    });
  });
}

function groupByMinute(rows: readonly Row[]): Map<string, Row[]> {
  const groups = new Map<string, Row[]>();
  for (const row of rows.filter((each) => each[celsius] !== "")) {
    const start = new Date(Math.floor(timeOf(row) / minuteMs) * minuteMs);
    const name = `${row.room} at ${start.toISOString()}`;
    if (!groups.has(name)) groups.set(name, []);
    groups.get(name).push(row);
  }
  return groups;
}
