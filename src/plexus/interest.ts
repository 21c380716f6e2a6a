/**
 * Interest: which topics and patterns are wanted in a plexus, and by whom, so that it takes from
 * each of its ganglia what somebody else wants, and nothing else.
 */
import { isPattern, matches, type TopicPattern } from "../topic.ts";

/** Who wants something: a ganglion joined to the plexus, the plexus itself, one around it. */
export type Holder = object;

export class Interest {
  // Few want the same, and a Set takes three times the memory of such an array.
  readonly #topics = new Map<string, readonly Holder[]>();
  readonly #patterns = new Map<TopicPattern, readonly Holder[]>();

  /** Notes that `holder` wants `target`, or no longer does. True if that is a change. */
  set(target: TopicPattern, holder: Holder, wanted: boolean): boolean {
    const targets = this.#targetsLike(target);
    const before = targets.get(target) ?? [];
    if (wanted === before.includes(holder)) return false;
    const holders = wanted ? [...before, holder] : before.filter((each) => each !== holder);
    if (holders.length === 0) targets.delete(target);
    else targets.set(target, holders);
    return true;
  }

  /** Whether anybody but `holder` wants exactly this topic or pattern. */
  isWantedByOthers(target: TopicPattern, holder: Holder): boolean {
    const holders = this.#targetsLike(target).get(target) ?? [];
    return holders.some((each) => each !== holder);
  }

  /** Whether anybody wants exactly this topic or pattern. */
  names(target: TopicPattern): boolean {
    return this.#targetsLike(target).has(target);
  }

  /** The patterns that are wanted, with their holders. */
  get patterns(): ReadonlyMap<TopicPattern, readonly Holder[]> {
    return this.#patterns;
  }

  /** Whether anybody wants the topic, by name or by a pattern. */
  takes(topic: string): boolean {
    if (this.#topics.has(topic)) return true;
    for (const pattern of this.#patterns.keys()) if (matches(pattern, topic)) return true;
    return false;
  }

  /** Whether `holder` wants the topic, by name or by a pattern. */
  isTakenBy(holder: Holder, topic: string): boolean {
    if (this.#topics.get(topic)?.includes(holder)) return true;
    for (const [pattern, holders] of this.#patterns) {
      if (holders.includes(holder) && matches(pattern, topic)) return true;
    }
    return false;
  }

  /** Everything that somebody wants. */
  targets(): TopicPattern[] {
    return [...this.#topics.keys(), ...this.#patterns.keys()];
  }

  #targetsLike(target: TopicPattern): Map<TopicPattern, readonly Holder[]> {
    return isPattern(target) ? this.#patterns : this.#topics;
  }
}
