import { amount } from "../report.ts";

export const devicesTitle = "Devices";
/** How long the readers wait for all devices. */
export const limitSeconds = 45;

/** The first requests of a program that starts while all devices run. */
export interface FirstRequests {
  /** Null if the first one has failed. */
  readonly replyMs: number | null;
  readonly outcomes: readonly boolean[];
}

export interface Row {
  readonly name: string;
  readonly count: number;
  /** Null beyond `limitSeconds`. */
  readonly joinSeconds: number | null;
  readonly pauseSeconds: number | null;
  readonly restartSeconds: number | null;
  /** The server's CPU time per device. */
  readonly joinMs: number;
  /** The server's CPU time per second. */
  readonly steadyMs: number;
  /** The same for the process of all devices, and for that of both readers. */
  readonly devicesMs: number;
  readonly readersMs: number;
  readonly kilobytes: number;
  readonly staleCount: number;
  /** Whether each request got its reply. */
  readonly outcomes: readonly boolean[];
  readonly firstRequests: FirstRequests;
}

export const tableHead: readonly string[] = [
  "| server | devices | CPU time per join, ms | CPU time afterwards, ms/s | memory per device, kB | devices, ms/s | readers, ms/s | all fresh, s | after a pause, s | after a restart, s | turned stale | replies | new program: first reply, ms | new program: replies |",
  `| --- |${" ---: |".repeat(13)}`,
];

/** @param rival Adds the ratios to its costs. */
export function tableLine(row: Row, rival?: Row): string {
  const costs = (["joinMs", "steadyMs", "kilobytes"] as const).map((cost) => {
    const ratio = rival ? ` (${(row[cost] / rival[cost]).toFixed(1)}×)` : "";
    return `${amount(row[cost])}${ratio}`;
  });
  const otherCosts = [row.devicesMs, row.readersMs].map((each) => amount(each));
  const times = [row.joinSeconds, row.pauseSeconds, row.restartSeconds].map(
    (seconds) => seconds?.toFixed(1) ?? `over ${limitSeconds}`,
  );
  const { replyMs, outcomes: firstOutcomes } = row.firstRequests;
  const firstReply = replyMs === null ? "none" : amount(replyMs);
  const replies = [repliesOf(row.outcomes), firstReply, repliesOf(firstOutcomes)];
  const [count, staleCount] = [row.count, row.staleCount].map((each) => each.toLocaleString("en"));
  return `| ${[row.name, count, ...costs, ...otherCosts, ...times, staleCount, ...replies].join(" | ")} |`;
}

function repliesOf(outcomes: readonly boolean[]): string {
  return `${outcomes.filter(Boolean).length} of ${outcomes.length}`;
}
