/** The table of the history benchmark in bench/RESULTS.md. */
import { type Row, tableOf, whole } from "../console/table.ts";
import { amount } from "../report.ts";
import type { Figures, Pair } from "./measure.ts";

export const historyTitle = "History";

export function historyTable(results: readonly Figures[], rival: string): string {
  const rows = results.flatMap((figures) => {
    const { days, readingCount, bytes, meansMs, meansMiB, lastHourMs, plot } = figures;
    const row = (what: string, [ours, theirs]: Pair, unit: string): Row => [
      `${days} days: ${what}`,
      `${amount(ours)} ${unit} (${amount(theirs)})`,
    ];
    const plotRow = (what: string, value: number, unit: string): Row => [
      `${days} days: the whole plot, ${what}`,
      `${amount(value)} ${unit}`,
    ];
    const seconds = ([ours, theirs]: Pair): Pair => [ours / 1_000, theirs / 1_000];
    return [
      row(`size of each of ${whole(readingCount)} readings`, bytes, "B"),
      row("hourly means, CPU time", seconds(meansMs), "s"),
      row("hourly means, peak memory", meansMiB, "MiB"),
      row("the last hour, CPU time", seconds(lastHourMs), "s"),
      plotRow("time from opening the page", plot.wallMs / 1_000, "s"),
      plotRow("CPU time of the console", plot.cpuMs / 1_000, "s"),
      plotRow("peak memory of the console", plot.mebibytes, "MiB"),
    ];
  });
  return tableOf(`plexo (${rival} on Parquet)`, rows);
}
