/**
 * Pairs the subscribers of a worker with its consumers. If subscriptions overlap, each of their
 * consumers delivers a copy of a job, at its own pace and perhaps to another worker. So a copy is only
 * for the subscribers of its consumer's topic or pattern.
 */
import type { Pairing } from "../../../core/delivery.ts";
import { isPattern, matches, type TopicPattern } from "../../../core/topic.ts";
import { covers } from "../../shared/minimal-subscriptions.ts";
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

  /**
   * For a copy from the consumer of `target`. Undefined if it is the only copy.
   * @param isPreferred True unless a more specific consumer has the job too.
   */
  of(target: TopicPattern, synapse: NatsSynapse, isPreferred: boolean): Pairing | undefined {
    if (isPreferred && !this.#checked.has(synapse)) this.#checked.set(synapse, target);
    const mayRepeatId = this.#checked.get(synapse) !== target;
    if (!mayRepeatId && !this.#hasOther(target, synapse.topic)) return undefined;
    // The narrower subscriptions of a bridge come and go, so the widest one forwards.
    const isMain = target === this.#widestFor(synapse.topic);
    return {
      target,
      isMain,
      mayRepeatId,
      isFor: (wanted = synapse.topic) => (this.has(wanted) ? wanted === target : isMain),
    };
  }

  #widestFor(topic: string): TopicPattern {
    return [...this.#patterns]
      .sort()
      .reduce((widest, pattern) => (covers(pattern, widest) ? pattern : widest), topic);
  }

  #hasOther(target: TopicPattern, topic: string): boolean {
    for (const pattern of this.#patterns) {
      if (pattern !== target && matches(pattern, topic)) return true;
    }
    return topic !== target && this.has(topic);
  }
}
