/**
 * Decides which of the values that several senders have for one key was sent last.
 *
 * A version is a hybrid logical clock: the sender's time in microseconds since 1970, or more than the
 * versions that the sender knows for the key. All subscribers thus find the same order, whatever the
 * delays. A wrong clock could reverse it, so the ages in snapshots, which need no clocks, can overrule it.
 */
import type { MessageFields } from "../compact/fields.ts";

/** Leaves room for the versions that must exceed it. */
const versionMax = 9e15;
/** Clocks that seem to differ by less count as right, since delays make ages inexact. */
export const skewMsMax = 500;

/** The age of a restored value whose sender's clock has been set back. Every `staleAfterMs` is shorter. */
export const unknownAgeMs: number = 2 ** 40;

/** The versions of a device's value that is not known yet, and of one that a broker has replayed. */
export const unknownVersion = 1;
export const replayedVersion = 2;
/** Ranks a value from a log between those two. It is never sent. */
const loggedVersion = 1.5;

/**
 * When a value was first sent, if its sender has restored it from a log; otherwise undefined. Such a
 * value is sent with the lowest version, so that it beats no reading.
 */
export function loggedAtMsOf({ version, sentAtMs }: MessageFields): number | undefined {
  return version === unknownVersion || version === loggedVersion ? sentAtMs : undefined;
}

/** A value that an earlier release has stored has no version, but its time. */
export function versionOf(fields: Pick<MessageFields, "version" | "sentAtMs">): number | undefined {
  if (loggedAtMsOf(fields) !== undefined) return loggedVersion;
  const version = fields.version ?? (fields.sentAtMs && fields.sentAtMs * 1_000);
  return version && Math.min(version, versionMax);
}

/**
 * The version of a value that is sent now.
 * @param ownMin Above the sender's own earlier values of the key.
 * @param known The highest version of the key that the sender has received.
 */
export function versionToSend(timeUs: number, ownMin: number, known: number): number {
  return Math.max(timeUs, ownMin, known + 1);
}

/** What a subscriber knows about when a value was sent. Times are by its monotonic clock. */
export interface Timing {
  readonly version: number | undefined;
  /** Decides between equal versions: the plexus that first sent the value. */
  readonly origin: string;
  /** It was sent by then. A message that has waited on its way seems younger than it is. */
  readonly keptAtMs: number;
  /** It was not sent before then, as a snapshot of this or an earlier value of its sender has shown. */
  readonly provenMs: number;
  /** Increases with each value that arrives. */
  readonly arrival: number;
}

export function isLater(one: Timing, other: Timing): boolean {
  if (one.version === undefined || other.version === undefined) {
    return (one.keptAtMs - other.keptAtMs || one.arrival - other.arrival) > 0;
  }
  if (contradicts(one, one.provenMs, other)) return true;
  if (contradicts(other, other.provenMs, one)) return false;
  if (one.version !== other.version) return one.version > other.version;
  return one.origin === other.origin ? one.arrival > other.arrival : one.origin > other.origin;
}

/** Whether `low` loses by its version or origin, but would be the later value if it was sent at `sentMs`. */
export function contradicts(low: Timing, sentMs: number, high: Timing): boolean {
  const behindMs = ((high.version ?? Number.NaN) - (low.version ?? Number.NaN)) / 1_000;
  const laterMs = sentMs - high.keptAtMs;
  // Senders that have seen the version of a fast clock all exceed it by one, however much later they send.
  const isBehind = behindMs > 0 || (behindMs === 0 && low.origin < high.origin);
  return isBehind && laterMs > 0 && behindMs + laterMs > skewMsMax;
}
