/**
 * Records who subscribes to which topics and patterns in a plexus. The plexus requests from each
 * ganglion only what another party subscribes to.
 */
import { isPattern, matches, type TopicPattern } from "../core/topic.ts";

/** A party with subscriptions: an attached ganglion, the plexus itself, or its parent. */
export type Holder = object;

export class Interest {
  // A topic has few holders, and a Set takes three times the memory of such an array.
  readonly #topics = new Map<string, readonly Holder[]>();
  readonly #patterns = new Map<TopicPattern, readonly Holder[]>();

  /** Adds or removes the interest of `holder` in `target`. Returns true if that is a change. */
  set(target: TopicPattern, holder: Holder, wanted: boolean): boolean {
    const targets = this.#mapFor(target);
    const before = targets.get(target) ?? [];
    if (wanted === before.includes(holder)) return false;
    const holders = wanted ? [...before, holder] : before.filter((each) => each !== holder);
    if (holders.length === 0) targets.delete(target);
    else targets.set(target, holders);
    return true;
  }

  /** Whether any other holder subscribes to exactly this topic or pattern. */
  isWantedByOthers(target: TopicPattern, holder: Holder): boolean {
    const holders = this.#mapFor(target).get(target) ?? [];
    return holders.some((each) => each !== holder);
  }

  /** Whether other holders subscribe to the topic, and all of them do so in `other` too. */
  areOthersIn(other: Interest, topic: string, holder: Holder): boolean {
    const theirs = other.#topics.get(topic);
    if (theirs === undefined || !other.isWantedByOthers(topic, holder)) return false;
    return (this.#topics.get(topic) ?? []).every(
      (each) => each === holder || theirs.includes(each),
    );
  }

  /** Whether any holder subscribes to exactly this topic or pattern. */
  hasExact(target: TopicPattern): boolean {
    return this.#mapFor(target).has(target);
  }

  /** The subscribed patterns, with their holders. */
  get patterns(): ReadonlyMap<TopicPattern, readonly Holder[]> {
    return this.#patterns;
  }

  /** Whether any holder subscribes to the topic, by name or by a pattern. */
  covers(topic: string): boolean {
    if (this.#topics.has(topic)) return true;
    for (const pattern of this.#patterns.keys()) if (matches(pattern, topic)) return true;
    return false;
  }

  /** Whether `holder` subscribes to the topic, by name or by a pattern. */
  isWantedBy(holder: Holder, topic: string): boolean {
    if (this.#topics.get(topic)?.includes(holder)) return true;
    for (const [pattern, holders] of this.#patterns) {
      if (holders.includes(holder) && matches(pattern, topic)) return true;
    }
    return false;
  }

  /** Whether `test` accepts any subscription that matches the topic. */
  some(topic: string, test: (holder: Holder, target: TopicPattern) => boolean): boolean {
    if (this.#topics.get(topic)?.some((holder) => test(holder, topic))) return true;
    for (const [pattern, holders] of this.#patterns) {
      if (matches(pattern, topic) && holders.some((holder) => test(holder, pattern))) return true;
    }
    return false;
  }

  /** All subscribed topics and patterns. */
  targets(): TopicPattern[] {
    return [...this.#topics.keys(), ...this.#patterns.keys()];
  }

  #mapFor(target: TopicPattern): Map<TopicPattern, readonly Holder[]> {
    return isPattern(target) ? this.#patterns : this.#topics;
  }
}
