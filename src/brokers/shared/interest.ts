/**
 * Decides what a ganglion asks of its broker. A pattern shrinks to the ganglion's `relevant` topics. If
 * the broker refuses a pattern, a tool can add the types that programs announce.
 */
import { isPattern, matches, type TopicPattern } from "../../core/topic.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import { covers, overlaps } from "./minimal-subscriptions.ts";

interface InterestParts {
  /** Undefined if patterns stay as they are. */
  readonly relevant: readonly TopicPattern[] | undefined;
  /** Calls are reference-counted. */
  subscribe(target: TopicPattern, wanted: boolean): void;
  /** Subscribes for good, without becoming a further subscriber of a stream. */
  subscribeAnnounced(topic: string): void;
  refusalOf(target: TopicPattern): Error | undefined;
}

export class BrokerInterest {
  readonly #parts: InterestParts;
  readonly #refused = makeLatch();
  /** How many callers want each pattern. */
  readonly #patterns = new Map<TopicPattern, number>();
  readonly #announced = new Set<string>();

  constructor(parts: InterestParts) {
    this.#parts = parts;
  }

  change(target: TopicPattern, wanted: boolean): void {
    if (isPattern(target)) {
      const count = (this.#patterns.get(target) ?? 0) + (wanted ? 1 : -1);
      if (count > 0) this.#patterns.set(target, count);
      else this.#patterns.delete(target);
    }
    for (const each of this.#partsOf(target)) this.#parts.subscribe(each, wanted);
  }

  get wantsAll(): boolean {
    return this.#patterns.has(">");
  }

  /** The reason why some messages of `target` cannot arrive, if there is one. */
  refusalOf(target: TopicPattern): Error | undefined {
    return this.#partsOf(target)
      .map((each) => this.#parts.refusalOf(each))
      .find((refusal) => refusal !== undefined);
  }

  #partsOf(target: TopicPattern): readonly TopicPattern[] {
    const { relevant } = this.#parts;
    if (relevant === undefined || !isPattern(target)) return [target];
    const shared = relevant.filter((each) => overlaps(each, target));
    return shared.every((each) => covers(target, each)) ? shared : [target];
  }

  /** Resolves when the broker first refuses a pattern, of messages or of control subjects. */
  get patternRefused(): Promise<void> {
    return this.#refused.opened;
  }

  notePatternRefused(): void {
    this.#refused.open();
  }

  /** Subscribes to a topic for good, if a wanted pattern matches it. */
  addAnnounced(topic: string): void {
    if (this.#announced.has(topic)) return;
    if (![...this.#patterns.keys()].some((pattern) => matches(pattern, topic))) return;
    this.#announced.add(topic);
    this.#parts.subscribeAnnounced(topic);
  }

  /** True if programs have announced types, and the broker refuses them all. */
  get hasNoAnnounced(): boolean {
    const isRefused = (topic: string): boolean => this.#parts.refusalOf(topic) !== undefined;
    return this.#announced.size > 0 && [...this.#announced].every(isRefused);
  }
}
