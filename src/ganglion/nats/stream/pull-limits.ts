/**
 * Limits the bytes that a consumer pulls at once. A server disconnects a busy client with too many
 * pending bytes (64 MB by default), and then redelivers the messages late and out of order.
 *
 * The client library (version 3.3) can limit either the number of messages or their bytes, and
 * stalls for seconds when a message exceeds the remaining bytes. So this file patches the library's
 * pull requests.
 */
import type { ConsumerMessages } from "@nats-io/jetstream";

/** A pull request, in the server's format. */
interface PullRequest {
  readonly batch: number;
  readonly max_bytes?: number;
}

interface ConsumerInternals {
  readonly opts?: { max_messages: number };
  readonly pending?: { msgs: number; bytes: number };
  pull?(request: PullRequest): void;
  pullOptions?(): PullRequest;
}

/** The server's notice that it has ended a pull request early. */
export interface Discard {
  readonly bytesLeft: number;
}

export interface PullLimits {
  /** How many requested messages may be outstanding. */
  readonly count: number;
  /** Returns the byte limit; called for each pull request. */
  readonly bytesMax: () => number;
}

/** The options for `consume`. Its first pull cannot be patched, so it asks for one message. */
export function firstPull(count: number): {
  readonly max_messages: number;
  readonly threshold_messages: number;
} {
  return { max_messages: 1, threshold_messages: thresholdOf(count) };
}

/** The library makes another request when no more than this many messages are outstanding. */
function thresholdOf(count: number): number {
  return Math.max(1, Math.round(count * 0.75));
}

/**
 * Applies the limits to all further pull requests.
 * @returns A function to call when the server has ended a pull request early.
 */
export function limitPulls(
  messages: ConsumerMessages,
  { count, bytesMax }: PullLimits,
): (discard: Discard) => void {
  const internals = messages as ConsumerInternals;
  const { opts, pending } = internals;
  const pullOptions = internals.pullOptions?.bind(internals);
  if (!opts || !pending || !pullOptions) return () => {};
  opts.max_messages = count;
  let lastBytesMax = 0;
  const limited = (): PullRequest => {
    lastBytesMax = bytesMax();
    return { ...pullOptions(), max_bytes: lastBytesMax };
  };
  internals.pullOptions = limited;
  if (pending.msgs < count) internals.pull?.(limited());
  return ({ bytesLeft }) => {
    // The library itself replaces expired pull requests.
    if (pending.msgs > thresholdOf(count)) return;
    // A message may exceed every pull's limit if it was stored under a higher `max_payload`.
    const isTooLong = bytesLeft >= lastBytesMax;
    internals.pull?.(isTooLong ? { ...pullOptions(), batch: 1, max_bytes: 0 } : limited());
  };
}
