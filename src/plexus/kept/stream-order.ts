/**
 * Orders the messages of each key by their places in a stream. A service's backlog or a redelivery can
 * bring a message after a newer one, and ids order only those of one plexo sender.
 */
import type { Delivery } from "../../core/delivery.ts";
import type { Impulse } from "../../core/impulse.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";

/** As many as a state has values. */
const keysMax = 100_000;

export class StreamOrder {
  readonly #latestByKey = new Map<string, Delivery>();

  /** Records a message. False if it is late: it, or a later one of its key, has come before. */
  admits(key: string, { delivery, isReplayed, isBacklog }: Impulse): boolean {
    if (delivery === undefined || this.#advance(key, delivery)) return true;
    if (delivery.attempt === 1) return !isReplayed && !isBacklog;
    // A reactant may have had no room for the earlier attempt.
    return delivery.sequence === this.#latestByKey.get(key)?.sequence;
  }

  /** Catches up with `other`, whose value of the key has been passed on. */
  follow(key: string, other: StreamOrder): void {
    const delivery = other.#latestByKey.get(key);
    if (delivery !== undefined) this.#advance(key, delivery);
  }

  #advance(key: string, delivery: Delivery): boolean {
    const latest = this.#latestByKey.get(key);
    // A stream that is created again restarts its numbers.
    const isLater =
      latest === undefined ||
      delivery.sequence > latest.sequence ||
      Number(delivery.storedAt) > Number(latest.storedAt);
    if (isLater) evictOldest(this.#latestByKey.set(key, delivery), keysMax);
    return isLater;
  }
}
