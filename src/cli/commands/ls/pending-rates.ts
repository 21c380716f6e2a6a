/**
 * Tracks the types whose senders have not reported a rate yet. Senders measure it for half a
 * second.
 */
import type { Network } from "plexo/network";

export class PendingRates {
  readonly #network: Network;
  /** The initial topics whose rate may still be missing. The list only shrinks. */
  readonly #topics: string[];

  constructor(network: Network, pattern: string) {
    this.#network = network;
    this.#topics = network.matching(pattern).map(({ topic }) => topic);
  }

  /**
   * Stops at the first topic without a rate and never rechecks the others: there may be thousands,
   * and all change together.
   */
  get isEmpty(): boolean {
    for (let topic = this.#topics.at(-1); topic !== undefined; topic = this.#topics.at(-1)) {
      const { senders = [], perSecond } = this.#network.type(topic) ?? {};
      if (senders.length > 0 && perSecond === undefined) return false;
      this.#topics.pop();
    }
    return true;
  }
}
