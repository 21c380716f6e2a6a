/** Adds up the counters of senders. */
import { addNumbers, addUp, Counters, type RequestStats, type Stats } from "../../../core/stats.ts";
import { obtain } from "../../../util/collections/obtain.ts";
import type { SenderHost } from "./host.ts";

export class SenderStats {
  readonly #messages = new Map<string, Counters>();
  readonly #requests = new Map<string, RequestStats>();

  /** @param only A topic; undefined for all. */
  add({ synapses, requestCounters }: SenderHost, only?: string): void {
    for (const [topic, synapse] of select(synapses, only))
      obtain(this.#messages, topic, () => new Counters()).addCounts(synapse.snapshot());
    for (const [topic, counters] of select(requestCounters, only)) {
      const [sum, added] = [this.#requests.get(topic), counters.snapshot()];
      this.#requests.set(topic, sum ? addNumbers(sum, added) : added);
    }
  }

  snapshot(only?: string): Stats {
    const topics = Object.fromEntries(
      Array.from(select(this.#messages, only), ([topic, counters]) => [topic, counters.snapshot()]),
    );
    const stats = { ...addUp(Object.values(topics)), topics };
    if (this.#requests.size === 0) return stats;
    return { ...stats, requests: Object.fromEntries(select(this.#requests, only)) };
  }
}

function select<T>(byTopic: ReadonlyMap<string, T>, only?: string): Iterable<[string, T]> {
  if (only === undefined) return byTopic;
  const value = byTopic.get(only);
  return value === undefined ? [] : [[only, value]];
}
