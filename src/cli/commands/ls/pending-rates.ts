/**
 * Tracks the types whose senders have not reported a rate yet. Senders measure it for half a
 * second.
 */
import type { Network, TypeSender } from "plexo/network";

/** A sender that has been idle this long is unlikely to send enough for a rate while `ls` waits. */
const idleMs = 3_000;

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
      if (perSecond === undefined && this.#isActive(topic, senders)) return false;
      this.#topics.pop();
    }
    return true;
  }

  /** True if one of the senders has sent the type recently, or does not report when it last did. */
  #isActive(topic: string, senders: readonly TypeSender[]): boolean {
    const samples = this.#network.samplesOf(topic);
    return senders.some(({ node }) => {
      const lastMs = samples.get(node)?.at(-1)?.value.activity?.sent?.lastMs;
      const nowMs = this.#network.clockOf(node);
      return lastMs === undefined || nowMs === undefined || nowMs < lastMs + idleMs;
    });
  }
}
