/**
 * Drops the second copy of a plain message that arrives both on its topic and through a relay.
 * Messages without an id may be equal, so it counts the copies of each content.
 */

import { fnv1a } from "../../../protocol/hash.ts";
import { idTextOf } from "../../../protocol/nats-headers.ts";
import type { Arrival } from "../marks.ts";

const entriesMax = 100_000;
/** The topic is the shorter route, so its copy follows a relayed one at once, or never. */
const waitTicks = 4;

export class RelayFilter {
  /** By id or content: the copies from the topic minus the relayed ones. */
  readonly #balances = new Map<string, number>();
  /** For each negative balance, the tick of its last change. */
  readonly #awaited = new Map<string, number>();
  #tick = 0;

  /** True if its owner must stop taking relayed messages. */
  get isFull(): boolean {
    return this.#balances.size >= entriesMax;
  }

  isFirst({ bytes, label }: Arrival, source: "topic" | "relay"): boolean {
    const key = label === undefined ? `${bytes.length} ${fnv1a(bytes)}` : idTextOf(label);
    const before = this.#balances.get(key) ?? 0;
    const balance = before + (source === "topic" ? 1 : -1);
    if (balance === 0) this.#balances.delete(key);
    else this.#balances.set(key, balance);
    if (balance < 0) this.#awaited.set(key, this.#tick);
    else this.#awaited.delete(key);
    return Math.abs(balance) > Math.abs(before);
  }

  /**
   * Forgets the messages that were only relayed. Otherwise each later equal message would count as
   * the missing copy, and be delivered out of order by its relay.
   */
  tick(): void {
    this.#tick += 1;
    for (const [key, tick] of this.#awaited) {
      if (this.#tick - tick <= waitTicks) continue;
      this.#awaited.delete(key);
      this.#balances.delete(key);
    }
  }
}
