/**
 * Which of two values of a key a subscriber must take for the later one. It follows "Which value is the
 * last" in docs/protocols/kept.md, from the true times, and shares no code with `version.ts`.
 */
import type { ServedValue } from "./values.ts";

/** Clocks that differ by less count as right. */
const skewMsMax = 500;
/** In calm, a subscriber's estimate of a send time is wrong by less: a probe and a request, with their replies. */
const ageErrorMsMax = 300;

/** What decides: the version, the sender's id for equal versions, or the ages against the versions. */
export type Basis = "version" | "tie" | "age";

/** What a subscriber can know about ages. */
export interface Viewpoint {
  readonly subscribedMs: number;
  /** Since then, no message has been lost or delayed. */
  readonly calmSinceMs: number;
}

/** Why `one` must beat `other`; undefined if it must lose, or if the protocol promises neither. */
export function whyLater(
  one: ServedValue,
  other: ServedValue,
  viewpoint: Viewpoint,
): Basis | undefined {
  if (one.sent === other.sent) return one.sender > other.sender ? "tie" : undefined;
  if (one.sent.version === undefined || other.sent.version === undefined) return undefined;
  const aheadMs = (one.sent.version - other.sent.version) / 1_000;
  if (aheadMs > 0 || (aheadMs === 0 && one.sent.origin > other.sent.origin)) {
    if (mayOverrule(other, one, aheadMs)) return undefined;
    return aheadMs > 0 ? "version" : "tie";
  }
  return mustOverrule(one, other, -aheadMs, viewpoint) ? "age" : undefined;
}

/**
 * The protocol orders pairs of values. With wrong clocks, three pairs can form a cycle, and then it does not
 * define the last value. So `one` must beat `other` unless `other` may beat it by way of further values.
 */
export function mustBeatAmong(
  values: readonly ServedValue[],
  one: ServedValue,
  other: ServedValue,
  viewpoint: Viewpoint,
): boolean {
  if (whyLater(one, other, viewpoint) === undefined) return false;
  const beaten = new Set([other]);
  for (const link of beaten) {
    if (link !== other && whyLater(one, link, viewpoint) === undefined) return false;
    for (const served of values) {
      if (served === one || beaten.has(served)) continue;
      if (whyLater(served, link, viewpoint) === undefined) beaten.add(served);
    }
  }
  return true;
}

/** Whether the value with the lower version may seem to be the later one, by more than the tolerance. */
function mayOverrule(low: ServedValue, high: ServedValue, behindMs: number): boolean {
  // Only a subscriber that knew the value before the restart has its true age.
  const laterMs = low.sent.sentMs - high.sent.sentMs + ageErrorMsMax;
  return high.hasWrongAge || (laterMs > 0 && behindMs + laterMs > skewMsMax);
}

function mustOverrule(
  low: ServedValue,
  high: ServedValue,
  behindMs: number,
  { subscribedMs, calmSinceMs }: Viewpoint,
): boolean {
  if (low.isRestored || high.hasWrongAge) return false;
  const hasTimelyAges = Math.max(subscribedMs, high.sent.sentMs) >= calmSinceMs;
  const laterMs = low.sent.sentMs - high.sent.sentMs - ageErrorMsMax;
  return hasTimelyAges && laterMs > 0 && behindMs + laterMs > skewMsMax;
}
