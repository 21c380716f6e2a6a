/** The table of the year benchmark in bench/RESULTS.md. */
import { type Row, tableOf, whole } from "../console/table.ts";
import { amount } from "../report.ts";
import type { Figures } from "./measure.ts";

export const yearTitle = "A year";

export function yearTable({ log, costs, peakBytes }: Figures): string {
  const rows = [...costs].map(
    ([what, { wallMs, cpuMs }]): Row => [
      what,
      `${amount(wallMs / 1_000)} s (${amount(cpuMs / 1_000)} s)`,
    ],
  );
  const size = `${whole(log.messageCount)} readings in ${whole(log.files.length)} parts`;
  return tableOf(`${size}: time (CPU time of the server)`, [
    ...rows,
    ["peak resident memory", `${whole(peakBytes / 2 ** 20)} MiB`],
  ]);
}
