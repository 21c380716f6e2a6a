/**
 * Drops duplicates while one subscription replaces others. During the overlap, the server may send
 * a message once per subscription, in any order.
 *
 * A message without an id never counts as a duplicate: it may be a second, identical message.
 */
import type { Label } from "../../core/impulse-id.ts";

/**
 * The number of remembered ids. The synapse still recognises copies of older messages, and counts
 * them as duplicates.
 */
const knownMax = 1_024;

export class OverlapFilter {
  #changeCount = 0;
  /** The subscription through which each message arrived first, by topic and id. */
  readonly #firstSubscriptions = new Map<string, unknown>();

  /** Filters duplicates until `change` settles. */
  async during(change: Promise<void>): Promise<void> {
    this.#changeCount += 1;
    await change;
    this.#changeCount -= 1;
    if (this.#changeCount === 0) this.#firstSubscriptions.clear();
  }

  /**
   * Records that a message has arrived through `subscription`.
   * @returns Whether it has already arrived through another subscription.
   */
  isDuplicate(topic: string, label: Label | undefined, subscription: unknown): boolean {
    if (this.#changeCount === 0 || label === undefined) return false;
    const id = `${topic} ${label.originHigh} ${label.originLow} ${label.sequence}`;
    const first = this.#firstSubscriptions.get(id);
    if (first !== undefined) return first !== subscription;
    if (this.#firstSubscriptions.size === knownMax) this.#firstSubscriptions.clear();
    this.#firstSubscriptions.set(id, subscription);
    return false;
  }
}
