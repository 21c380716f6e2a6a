/**
 * Decides which of a source's pending late events are shown together. The lowest sequence number is last.
 *
 * Between different keys, times that disagree with the numbers by over 5 s decide instead of the
 * numbers.
 */
import type { LateEvent } from "./late-reader.ts";
import { type Source, sequenceOf } from "./source.ts";

/** The error of an age. If a key's times and sequence numbers disagree by more, a clock was wrong. */
export const errorMsMax = 5_000;

/** A sleeper's reading that is this much older than the one before belongs to another run. */
const runsApartMsMin = 500;

/** Sorts the events, and links those of each key. Events without numbers are only reversed. */
export function sortPending({ pending, sleeps }: Source): void {
  pending.sort((one, other) => Number(sequenceOf(one)) - Number(sequenceOf(other)) || 0);
  if (sleeps) sortRuns(pending);
  const lastByKey = new Map<string | undefined, LateEvent>();
  for (const late of pending) {
    const key = late.event.kind === "message" ? late.event.key : undefined;
    late.previousOfKey = lastByKey.get(key);
    lastByKey.set(key, late);
  }
  pending.reverse();
}

/** A server numbers the runs of a sleeper as they arrive, so times decide, apart from small errors. */
function sortRuns(pending: LateEvent[]): void {
  let orderMs = -Infinity;
  const places = pending.map((late) => {
    if (late.sentMs > orderMs || late.sentMs < orderMs - runsApartMsMin) orderMs = late.sentMs;
    return { late, orderMs };
  });
  places.sort((one, other) => one.late.pass - other.late.pass || one.orderMs - other.orderMs);
  for (const [index, { late }] of places.entries()) pending[index] = late;
}

/**
 * An event is due together with all lower numbers, unless some are clearly later: a server numbers the
 * durable values of its clients backlog by backlog. Then only those of its own key are due.
 * @returns How many events are not due. They keep their order.
 */
export function moveDueToEnd(pending: LateEvent[], next: LateEvent): number {
  let index = pending.lastIndexOf(next);
  if (!hasClearlyLater(pending, index, next)) return index;
  const due: LateEvent[] = [];
  while (index >= 0) {
    due.push(...pending.splice(index, 1));
    const previous = due.at(-1)?.previousOfKey;
    index = previous === undefined ? -1 : pending.indexOf(previous, index);
  }
  for (const late of due) pending.push(late);
  return pending.length - due.length;
}

function hasClearlyLater(pending: readonly LateEvent[], start: number, next: LateEvent): boolean {
  for (let index = start; index < pending.length; index++) {
    const { pass, sentMs } = pending[index] ?? next;
    if (pass > next.pass || sentMs > next.sentMs + errorMsMax) return true;
  }
  return false;
}
