/** The number of messages over time, and notable events. */
import type { Input, Timeline } from "../../api.ts";
import { formatCount } from "../../format.ts";
import type { Context } from "./context.ts";

const marksMax = 100;
/** Losses that follow the first within this time share its mark. */
const lossMs = 5_000;
const verbs = { joined: "joined", closed: "closed", silent: "fell silent" } as const;

export function timeline(context: Context, { bucketCount }: Input<"timeline">): Timeline {
  const { history, firstMs: fromMs, nowMs: toMs } = context;
  const widthMs = (toMs - fromMs) / bucketCount;
  // Differences of rounded totals, so that the counts add up.
  let before = 0;
  const counts = Array.from({ length: bucketCount }, (_, index) => {
    const startMs = fromMs + index * widthMs;
    const isLast = index === bucketCount - 1;
    const total = isLast
      ? history.rate.count
      : before + history.rate.countBetween(startMs, startMs + widthMs);
    const capped = Math.min(total, history.rate.count);
    const count = Math.round(capped) - Math.round(before);
    before = capped;
    return count;
  });

  const losses: { timeMs: number; count: number }[] = [];
  for (const { timeMs, count } of history.losses) {
    const last = losses.at(-1);
    if (last !== undefined && timeMs - last.timeMs < lossMs) last.count += count;
    else losses.push({ timeMs, count });
  }
  const marks = [
    ...history.programs.changes.flatMap(({ timeMs, name, status }) => {
      if (status === "running") return [];
      return { timeMs, text: `${name} ${verbs[status]}`, isWarning: status === "silent" };
    }),
    ...losses.map(({ timeMs, count }) => {
      return { timeMs, text: `${formatCount(count, "message")} lost`, isWarning: true };
    }),
  ];
  marks.sort((one, other) => one.timeMs - other.timeMs);
  return { fromMs, toMs, counts, marks: marks.slice(-marksMax) };
}
