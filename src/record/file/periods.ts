/** Steps of the recorder's clock divide a recording into periods, in each of which times only grow. */
import { stepMsMin } from "../../inspect/monitor/event-queue.ts";
import type { MonitorEvent } from "../../inspect/monitor/events.ts";
import type { RecordedPeriod } from "./types.ts";

/** A longer pause counts as a step, also if no monitor has reported one. */
export const pauseMsMax: number = 366 * 86_400_000;
/** A machine without a clock starts in 1970 or 2000. */
export const setClockMs: number = Date.UTC(2001, 0);
export const listedMax = 3;

export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/** By how much the clock has stepped between `lastMs` and the next event; undefined if it has not. */
export function stepOf(
  lastMs: number,
  { timeMs, clockStepMs }: Pick<MonitorEvent, "timeMs" | "clockStepMs">,
): number | undefined {
  const pauseMs = timeMs - lastMs;
  // The state that begins a part precedes the event that reports the step.
  if (clockStepMs !== undefined && pauseMs !== 0) return clockStepMs;
  return isSetBack(lastMs, timeMs) || pauseMs > pauseMsMax ? pauseMs : undefined;
}

/** Whether the next time is so much earlier that the clock repeats a span. */
export function isSetBack(lastMs: number, nextMs: number): boolean {
  return nextMs - lastMs < -stepMsMin;
}

/** For each item, how often the clock was set back before it. */
export function setBackCountsOf(items: readonly RecordedPeriod[]): number[] {
  let count = 0;
  return items.map(({ firstMs }, at) => {
    if (isSetBack(items[at - 1]?.lastMs ?? firstMs, firstMs)) count += 1;
    return count;
  });
}

export function overlaps({ firstMs, lastMs }: RecordedPeriod, { fromMs, toMs }: Span): boolean {
  return firstMs <= toMs && lastMs >= fromMs;
}

/**
 * The indexes of the first and the last item that the span needs. If it lies in a pause, both are that
 * of the item after the pause; after the end, that is the length.
 */
export function rangeOf(items: readonly RecordedPeriod[], span: Span): [number, number] {
  const first = items.findIndex((item) => overlaps(item, span));
  if (first >= 0) return [first, items.findLastIndex((item) => overlaps(item, span))];
  const next = items.findIndex(({ firstMs }, at) => {
    return firstMs > span.toMs && (items[at - 1]?.lastMs ?? 0) <= span.fromMs;
  });
  return next < 0 ? [items.length, items.length] : [next, next];
}

/**
 * The span that the credible periods cover. It ends where the last of them ends, because a later
 * setting of a clock is usually a correction.
 */
export function credibleSpanOf(periods: readonly RecordedPeriod[]): RecordedPeriod {
  const nowMs = Date.now();
  const set = periods.filter(({ firstMs }) => firstMs >= setClockMs);
  const past = set.filter(({ firstMs }) => firstMs <= nowMs);
  const credible = [past, set].find(({ length }) => length > 0) ?? periods;
  const lastMs = credible.at(-1)?.lastMs ?? 0;
  return { firstMs: Math.min(lastMs, ...credible.map(({ firstMs }) => firstMs)), lastMs };
}

/** One sentence for all steps, because a machine without a clock has two at each start. */
export function warningOfSteps(periods: readonly RecordedPeriod[]): string[] {
  const steps = periods.slice(1).map(({ firstMs }, at) => {
    const lastMs = periods[at]?.lastMs ?? 0;
    const verb = firstMs < lastMs ? "was set back" : "jumped";
    return `${verb} from ${new Date(lastMs).toJSON()} to ${new Date(firstMs).toJSON()}`;
  });
  if (steps.length === 0) return [];
  const others = steps.length > listedMax ? ` (the last of ${steps.length} steps)` : "";
  const listed = steps.slice(-listedMax).join(", and ");
  return [`the clock ${listed}${others}; the times on one side of a step may be wrong`];
}
