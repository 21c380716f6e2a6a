/** Finds the synapse for a topic's bytes, usually without decoding them to a string. */

import { decodeTopic } from "../protocol/decode-topic.ts";
import type { Span } from "../protocol/span.ts";
import { TopicHashTable } from "../protocol/topic-hash-table.ts";

/** Looks a topic up by its text. */
export type FindByTopic<S> = (topic: string) => S | undefined;

export class TopicIndex<S> {
  readonly #find: FindByTopic<S>;
  readonly #numbers = new TopicHashTable();
  /** The synapses, indexed by the numbers of their topics. */
  readonly #synapses: S[] = [];
  /** The synapse of the topic that `#numbers` found last. Senders usually repeat the same topic. */
  #last: S | undefined;

  constructor(find: FindByTopic<S>) {
    this.#find = find;
  }

  /**
   * The synapse of the topic with these bytes.
   * @throws {PeerError} if the bytes had to be decoded, and are not UTF-8.
   */
  find(topic: Span): S | undefined {
    return this.#numbers.isLast(topic) ? this.#last : this.#findAnother(topic);
  }

  #findAnother(topic: Span): S | undefined {
    const number = this.#numbers.find(topic);
    if (number === undefined) return this.#findByText(topic);
    this.#last = this.#synapses[number];
    return this.#last;
  }

  #findByText(topic: Span): S | undefined {
    const synapse = this.#find(decodeTopic(topic));
    if (synapse === undefined) return undefined;
    const number = this.#numbers.add(topic);
    if (number === undefined) return synapse;
    this.#synapses[number] = synapse;
    this.#last = synapse;
    return synapse;
  }
}
