/**
 * Orders the messages of non-plexo senders, which have no ids, by their places in a stream. A service's
 * backlog or a redelivery can bring a message after a newer one of its key.
 */
import type { Delivery } from "../../core/delivery.ts";
import type { Impulse } from "../../core/impulse.ts";
import { isAnonymous } from "../../core/impulse-id.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";

/** As many as a state has values. */
const keysMax = 100_000;

export class StreamOrder {
  readonly #latestByKey = new Map<string, Delivery>();
  /** The state and all its reactants get the same answer, however long their queues are. */
  readonly #answers = new WeakMap<Delivery, boolean>();

  /** False if the message, or a later one of its key, has arrived before. */
  admits(key: string, { delivery, label }: Impulse): boolean {
    if (delivery === undefined || (label !== undefined && !isAnonymous(label))) return true;
    const known = this.#answers.get(delivery);
    if (known !== undefined) return known;
    const latest = this.#latestByKey.get(key);
    const isAdmitted = latest === undefined || follows(delivery, latest);
    if (isAdmitted) evictOldest(this.#latestByKey.set(key, delivery), keysMax);
    this.#answers.set(delivery, isAdmitted);
    return isAdmitted;
  }
}

function follows({ sequence, attempt, storedAt }: Delivery, latest: Delivery): boolean {
  // A stream that is created again restarts its numbers.
  if (Number(storedAt) > Number(latest.storedAt)) return true;
  // A reactant may have had no room for the earlier attempt.
  return sequence > latest.sequence || (sequence === latest.sequence && attempt > 1);
}
