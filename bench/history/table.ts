/** The table of the history benchmark in bench/RESULTS.md. */
import { tableOf, whole } from "../console/table.ts";
import { amount } from "../report.ts";
import type { Figures, Pair } from "./measure.ts";

export const historyTitle = "History";

export function historyTable(results: readonly Figures[], rival: string): string {
  const rows = results.flatMap(({ days, readingCount, bytes, meansMs, meansMiB, lastHourMs }) => {
    const row = (what: string, [ours, theirs]: Pair, unit: string, target?: number) => {
      const result = `${amount(ours)} ${unit} (${amount(theirs)})`;
      const label = `${days} days: ${what}`;
      if (target === undefined) return [label, result] as const;
      return [label, result, `${target} ${unit}`, ours <= target] as const;
    };
    const seconds = ([ours, theirs]: Pair): Pair => [ours / 1_000, theirs / 1_000];
    return [
      row(`size of each of ${whole(readingCount)} readings`, bytes, "B", 30),
      row("hourly means, CPU time", seconds(meansMs), "s", days === 30 ? 20 : undefined),
      row("hourly means, peak memory", meansMiB, "MiB"),
      row("the last hour, CPU time", seconds(lastHourMs), "s", 1),
    ];
  });
  return tableOf(`plexo (${rival} on Parquet)`, rows);
}
