import { amount } from "../report.ts";

export const devicesTitle = "Devices";
/** How long the readers wait for all devices. */
export const limitSeconds = 45;

export interface Row {
  readonly name: string;
  readonly count: number;
  /** Null beyond `limitSeconds`. */
  readonly joinSeconds: number | null;
  readonly restartSeconds: number | null;
  /** The server's CPU time per device. */
  readonly joinMs: number;
  /** The server's CPU time per second. */
  readonly steadyMs: number;
  readonly kilobytes: number;
  readonly staleCount: number;
  /** Whether each request got its reply. */
  readonly outcomes: readonly boolean[];
}

export const tableHead: readonly string[] = [
  "| server | devices | CPU time per join, ms | CPU time afterwards, ms/s | memory per device, kB | all fresh, s | after a restart, s | turned stale | replies |",
  `| --- |${" ---: |".repeat(8)}`,
];

/** @param rival Adds the ratios to its costs. */
export function tableLine(row: Row, rival?: Row): string {
  const costs = (["joinMs", "steadyMs", "kilobytes"] as const).map((cost) => {
    const ratio = rival ? ` (${(row[cost] / rival[cost]).toFixed(1)}×)` : "";
    return `${amount(row[cost])}${ratio}`;
  });
  const times = [row.joinSeconds, row.restartSeconds].map(
    (seconds) => seconds?.toFixed(1) ?? `over ${limitSeconds}`,
  );
  const replies = `${row.outcomes.filter(Boolean).length} of ${row.outcomes.length}`;
  const [count, staleCount] = [row.count, row.staleCount].map((each) => each.toLocaleString("en"));
  return `| ${[row.name, count, ...costs, ...times, staleCount, replies].join(" | ")} |`;
}
