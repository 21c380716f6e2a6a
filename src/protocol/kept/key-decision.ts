/** Decides which value of a key is current, and why a value is stale. These functions change nothing. */
import { isLater, replayedVersion, type Timing } from "./version.ts";
import {
  type Doubts,
  isDurable,
  stalenessOf,
  type ViewedStaleness,
  type ViewedValue,
} from "./viewed-value.ts";

/** Whether two senders have the same value. */
export type IsSame<T> = (one: T, other: T) => boolean;

/** All that a subscriber knows about one key. */
export interface KeyFacts<V> {
  /** The value of each sender. */
  readonly values: readonly V[];
  /** The values that have arrived, but cannot be decoded, lack their payload, or are abandoned. */
  readonly unusable: readonly ViewedValue<unknown>[];
}

interface Verdict<V> {
  readonly of: V;
  readonly doubts: Doubts;
  readonly stale: ViewedStaleness | undefined;
  readonly isStale: boolean;
}

export interface KeyDecision<V> {
  /** In the order in which the values were sent. */
  readonly verdicts: readonly Verdict<V>[];
  /** Undefined if the key has no value. */
  readonly current: Verdict<V> | undefined;
}

/**
 * Orders the values of a key, and gives the current one and the stale reason of each.
 * @param wallMs Dates the reasons that did not hold before.
 */
export function decideKey<T, V extends ViewedValue<T>>(
  { values, unusable }: KeyFacts<V>,
  isSame: IsSame<T>,
  wallMs: number,
): KeyDecision<V> {
  const hasDurable = values.some(isDurable);
  const ordered = hasDurable ? inOrder(values) : withLiveInOrder(inOrder(values));
  // Readings of several senders can all be fresh. Of durable values, only the last can.
  const onlyFresh = hasDurable ? ordered.at(-1) : undefined;
  // A running sender's value with another meaning is newer than those before it, though it is never fresh.
  const lastMismatch = ordered.findLastIndex(
    ({ doubts }) => doubts.mismatch?.reason === "mismatch" && !doubts.sender,
  );
  const verdicts = ordered.map((value, index): Verdict<V> => {
    const before = value.doubts;
    const isReplaced =
      before.isOutdated === true ||
      before.storedLater !== undefined ||
      before.isUnproven === true ||
      index < lastMismatch ||
      (onlyFresh !== undefined && !isSameMessage(value, onlyFresh)) ||
      (value.details.isStored === true && ordered.some((each) => outranks(each, value, isSame)));
    const replaced = isReplaced ? (before.replaced ?? stalenessOf("replaced", wallMs)) : undefined;
    const later = unusable.find((each) => isLater(each, value));
    const hidden = later && (before.hidden ?? stalenessOf(whyUnusable(later), wallMs));
    const isUnchanged = replaced === before.replaced && hidden === before.hidden;
    const doubts = isUnchanged ? before : { ...before, replaced, hidden };
    const stale = earliestOf(doubts);
    return { of: value, doubts, stale, isStale: stale !== undefined };
  });
  return { verdicts, current: currentOf(verdicts) };
}

/** The value that counts: the last fresh one, or else the last. */
export function currentOf<V extends { readonly isStale: boolean }>(
  values: readonly V[],
): V | undefined {
  return values.findLast(({ isStale }) => !isStale) ?? values.at(-1);
}

/** The stale reason that a value shows. A mismatch comes first, because that value is not just old. */
export function earliestOf(doubts: Doubts): ViewedStaleness | undefined {
  const { mismatch, replaced, hidden, own, sender, unheard, missed } = doubts;
  const ofSender = earlierOf(earlierOf(sender, unheard), missed);
  return mismatch ?? earlierOf(earlierOf(replaced, earlierOf(hidden, own)), ofSender);
}

export function earlierOf(
  one: ViewedStaleness | undefined,
  other: ViewedStaleness | undefined,
): ViewedStaleness | undefined {
  return other && (!one || other.sinceMs < one.sinceMs) ? other : one;
}

/**
 * Whether the value of a stale sender is removed for a fresh one. A restarted program is a new sender,
 * and its values replace those of its predecessor. A durable value gives way only to a later one.
 */
export function givesWay<T>(
  stale: ViewedValue<T>,
  fresh: ViewedValue<T>,
  isSame: IsSame<T>,
): boolean {
  if (outranks(stale, fresh, isSame)) return false;
  return !(isDurable(stale) || isDurable(fresh)) || isLater(fresh, stale);
}

/** Two senders serve the same message if one has started with a copy of the other's store. */
export function isSameMessage(one: Timing, other: Timing): boolean {
  if (one === other) return true;
  return one.version !== undefined && one.version === other.version && one.origin === other.origin;
}

export function whyUnusable({
  details,
}: Pick<ViewedValue<unknown>, "details">): "replaced" | "missed" | "unreadable" {
  if (details.isAbandoned === true) return "replaced";
  return details.isOmitted === true ? "missed" : "unreadable";
}

/**
 * Puts each value behind the last one that it beats. All are placed anew, because a value with a wrong age
 * may have drawn others behind it. Values that are already in order cost one comparison each.
 */
function inOrder<V extends Timing>(values: readonly V[]): readonly V[] {
  if (values.length < 2) return values;
  const ordered: V[] = [];
  for (const value of values) {
    ordered.splice(ordered.findLastIndex((each) => isLater(value, each)) + 1, 0, value);
  }
  return ordered;
}

/**
 * Orders the readings of live senders among themselves. A sender that has gone cannot correct the age
 * from a delayed snapshot, so its reading could keep an older one behind a newer one for ever.
 */
function withLiveInOrder<V extends ViewedValue<unknown>>(values: readonly V[]): readonly V[] {
  const isLive = ({ doubts }: V): boolean => doubts.sender === undefined;
  if (values.every(isLive)) return values;
  const live = inOrder(values.filter(isLive));
  let next = 0;
  return values.map((each) => (isLive(each) ? (live[next++] ?? each) : each));
}

/**
 * A value that a broker has replayed may be older than any live one, and an unknown one says less than
 * a replay. Only the same value takes over from a sender that is gone.
 */
function outranks<T>(other: ViewedValue<T>, replayed: ViewedValue<T>, isSame: IsSame<T>): boolean {
  if (replayed.details.isStored !== true || rankOf(other) <= rankOf(replayed)) return false;
  return other.doubts.sender === undefined || !isSame(other.value, replayed.value);
}

function rankOf({ version, details }: ViewedValue<unknown>): number {
  return version ?? (details.isStored === true ? replayedVersion : Number.POSITIVE_INFINITY);
}
