/** The order in which the late events of one source are shown. */
import type { LateEvent } from "./late-reader.ts";
import { sequenceOf } from "./source.ts";

/** The error of an age. */
export const errorMsMax = 5_000;

/**
 * Sorts the events so that the next to show is last. Sequence numbers decide, unless the times of different
 * keys clearly disagree: a server numbers the durable values of its clients backlog by backlog.
 * @param pending Events without numbers keep their order, reversed.
 */
export function sortPending(pending: LateEvent[]): void {
  pending.sort((one, other) => Number(sequenceOf(one)) - Number(sequenceOf(other)) || 0).reverse();
  const nextMsByKey = new Map<string | undefined, number>();
  let nextMs = Infinity;
  const timed = pending.map((late) => {
    const key = late.event.kind === "message" ? late.event.key : undefined;
    const ownMs = Math.min(late.sentMs, nextMsByKey.get(key) ?? Infinity);
    const dueMs = ownMs > nextMs + errorMsMax ? ownMs : Math.min(ownMs, nextMs);
    nextMs = dueMs;
    nextMsByKey.set(key, dueMs);
    return { late, dueMs };
  });
  timed.sort((one, other) => other.dueMs - one.dueMs);
  for (const [index, { late }] of timed.entries()) pending[index] = late;
}
