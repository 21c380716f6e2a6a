/**
 * Pairs the subscribers of a worker with its consumers. If subscriptions overlap, each of their
 * consumers delivers a copy of a job, at its own pace and perhaps to another worker. So a copy is only
 * for the subscribers of its consumer's topic or pattern.
 */
import type { Pairing } from "../../../core/delivery.ts";
import { isPattern, matches, type TopicPattern } from "../../../core/topic.ts";
import type { NatsSynapse } from "../data-plane.ts";

export class ConsumerPairing {
  /** The topics and patterns that have a consumer, or will have one once it has started. */
  readonly #targets = new Set<TopicPattern>();
  readonly #patterns = new Set<TopicPattern>();
  /** For each topic, the one target whose copies take part in duplicate detection. */
  readonly #checked = new WeakMap<NatsSynapse, TopicPattern>();

  add(target: TopicPattern): void {
    this.#targets.add(target);
    if (isPattern(target)) this.#patterns.add(target);
  }

  delete(target: TopicPattern): void {
    this.#targets.delete(target);
    this.#patterns.delete(target);
  }

  has(target: TopicPattern): boolean {
    return this.#targets.has(target);
  }

  /** For a copy from the consumer of `target`. Undefined if it is the only copy. */
  of(target: TopicPattern, synapse: NatsSynapse, isMain: boolean): Pairing | undefined {
    if (isMain && !this.#checked.has(synapse)) this.#checked.set(synapse, target);
    const mayRepeatId = this.#checked.get(synapse) !== target;
    if (isMain && !mayRepeatId && !this.#hasOther(target, synapse.topic)) return undefined;
    return {
      isMain,
      mayRepeatId,
      isFor: (wanted = synapse.topic) => (this.has(wanted) ? wanted === target : isMain),
    };
  }

  #hasOther(target: TopicPattern, topic: string): boolean {
    for (const pattern of this.#patterns) {
      if (pattern !== target && matches(pattern, topic)) return true;
    }
    return topic !== target && this.has(topic);
  }
}
