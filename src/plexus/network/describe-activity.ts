/** Converts the activity samples of a type into the form in which its plexus reports them. */
import type { Pace, TypeActivity } from "./activity-sampler.ts";
import type { ActivityDescription, PaceDescription } from "./description.ts";

/** A burst of messages that is shorter than this has no typical interval. */
const spanMsMin = 900;
/** A shorter series may be a single batch, from a sender whose next batch comes much later. */
const seriesMsMin = 2_250;
/** The number of gaps needed to predict the next message, if the gaps are about equal. */
const regularCountMin = 2;
/** The same for unequal gaps. After ten random gaps, about 1 in 300 is wrongly reported as overdue. */
const irregularCountMin = 10;
/** Sampling makes equal gaps differ by this much. */
const jitterMs = 1_000;
/** A message is overdue after this multiple of the longest gap so far. */
const overdueFactor = 3;
/** No message is overdue sooner than this. */
const overdueMsMin = 2_500;

export function describeActivity(type: TypeActivity): ActivityDescription {
  const { sent, arrived, stall, requests } = type;
  return {
    sent: sent && describePace(sent),
    arrived: arrived && describePace(arrived),
    receivedCount: type.receivedCount || undefined,
    finishedCount: type.finishedCount || undefined,
    failedCount: type.failedCount || undefined,
    undecodableCount: type.undecodableCount || undefined,
    unencodableCount: type.unencodableCount || undefined,
    failingCount: type.failingCount || undefined,
    stall:
      stall?.sinceMs === undefined
        ? undefined
        : { sinceMs: Math.round(stall.sinceMs), longestMs: Math.round(stall.longestMs) },
    asked: requests && withoutZeros(requests.asked),
    handled: requests && withoutZeros(requests.handled),
  };
}

function describePace(pace: Pace): PaceDescription {
  const { firstMs, gapCount, gapMsMin, gapMsMax, recentMs, recentCount } = pace;
  const lastMs = Math.round(pace.lastMs);
  if (pace.lastMs - firstMs < spanMsMin) return { lastMs };
  const intervalMs = Number((recentMs / recentCount).toPrecision(2));
  const isRegular = gapMsMax <= 1.5 * gapMsMin + jitterMs;
  const isKnown = gapCount >= (isRegular ? regularCountMin : irregularCountMin);
  if (!isKnown || pace.lastMs - firstMs < seriesMsMin) return { lastMs, intervalMs };
  const overdueMs = Math.round(Math.max(overdueMsMin, overdueFactor * gapMsMax));
  return { lastMs, intervalMs, overdueMs };
}

/** The recent rate; undefined if there is none, or if the messages have stopped. */
export function perSecondOf(pace: Pace | undefined, nowMs: number): number | undefined {
  if (pace === undefined || pace.gapCount === 0) return undefined;
  const hasStopped = nowMs - pace.lastMs > Math.max(overdueMsMin, overdueFactor * pace.gapMsMax);
  if (hasStopped || pace.recentMs === 0) return undefined;
  return Number(((pace.recentCount * 1_000) / pace.recentMs).toPrecision(2));
}

function withoutZeros(counts: Readonly<Record<string, number>>): Record<string, number> {
  return Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0));
}
