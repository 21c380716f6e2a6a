/** The titles of the console's benchmarks, and their tables in bench/RESULTS.md. */
import type { ResultReader } from "../results/reader.ts";

export const titles = {
  start: "Console, start",
  load: "Console, busy network",
  kept: "Console, kept messages",
  million: "Console, a million points",
  month: "Console, a month's log",
} as const;

/** What was measured, the result, and its target with whether that is met. */
export type Row = readonly [what: string, result: string, target?: string, isMet?: boolean];

export function tableOf(heading: string, rows: readonly Row[]): string {
  const lines = rows.map(([what, result, target, isMet]) => {
    const verdict = target === undefined ? "" : `${target}: ${isMet ? "met" : "**missed**"}`;
    return `| ${what} | ${result} | ${verdict} |`;
  });
  return [`| ${heading} | result | target |`, "| --- | ---: | --- |", ...lines].join("\n");
}

export function whole(value: number): string {
  return Math.round(value).toLocaleString("en");
}

/** The median of some times, with their range. */
export function timeRow(what: string, timesMs: readonly number[], targetMs?: number): Row {
  const sorted = timesMs.toSorted((one, other) => one - other);
  const median = sorted[Math.floor(sorted.length / 2)] ?? Number.NaN;
  const range = `${whole(Math.min(...sorted))} – ${whole(Math.max(...sorted))}`;
  const result = `${whole(median)} ms${sorted.length > 1 ? ` (${range})` : ""}`;
  if (targetMs === undefined) return [what, result];
  return [what, result, `${whole(targetMs)} ms`, median <= targetMs];
}

export function consoleTables(read: ResultReader): string {
  return Object.values(titles)
    .map((title) => read.text(title))
    .join("\n\n");
}
