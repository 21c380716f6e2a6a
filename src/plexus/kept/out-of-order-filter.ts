/** Prevents a reactant from getting a kept value twice, or an older value after a newer one. */

import type { Impulse } from "../../core/impulse.ts";
import { textOfOrigin } from "../../core/impulse-id.ts";
import type { Neuron } from "../../core/neuron.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";

/** Beyond this many pairs of sender and key, the least recently updated are evicted. */
const rememberedMax = 100_000;

/** Current values that a reactant gets again, if it has got that of another sender since. */
export const repeats: WeakSet<Impulse> = new WeakSet();

export class OutOfOrderFilter {
  readonly #neuron: Neuron;
  /** The sequence number of the last message, by sender and key. */
  readonly #last = new Map<string, number>();
  /** By key, the sender and key of the last message. */
  readonly #lastSlots = new Map<string, string>();

  constructor(neuron: Neuron) {
    this.#neuron = neuron;
  }

  /** Whether the message is newer than all that were admitted before. */
  admits(value: unknown, impulse: Impulse): boolean {
    const { label } = impulse;
    if (label === undefined) {
      if (this.#lastSlots.size > 0) this.#lastSlots.clear();
      return true;
    }
    const key = this.#neuron.keyOfReceived(value, impulse.key);
    const slot = `${textOfOrigin(label)} ${key}`;
    const before = this.#last.get(slot);
    if (before !== undefined && before >= label.sequence) {
      const isRepeat = before === label.sequence && repeats.has(impulse);
      if (!isRepeat || this.#lastSlots.get(key) === slot) return false;
    }
    this.#lastSlots.set(key, slot);
    evictOldest(this.#lastSlots, rememberedMax);
    // Moving an entry to the end is slow in a large map, and matters only when one is evicted.
    if (this.#last.size >= rememberedMax) this.#last.delete(slot);
    this.#last.set(slot, label.sequence);
    evictOldest(this.#last, rememberedMax);
    return true;
  }
}

/** The sender and the key of a message, as text. */
export function senderKeyOf(neuron: Neuron, value: unknown, { label, key }: Impulse): string {
  return `${label && textOfOrigin(label)} ${neuron.keyOfReceived(value, key)}`;
}
