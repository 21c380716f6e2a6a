/**
 * Coverage: finds the fewest subscriptions for all that is wanted. A server sends a message once
 * for each subscription that matches, so a topic needs none of its own while there is one to a
 * pattern that matches it.
 */
import { isPattern, matches, type TopicPattern } from "../../topic.ts";

/** True if `pattern` takes every topic that `other` does. */
export function covers(pattern: TopicPattern, other: TopicPattern): boolean {
  // `matches` treats a wildcard as a part like others. That is right except for a final `>`.
  if (other.endsWith(">") && !pattern.endsWith(">")) return false;
  return matches(pattern, other);
}

/** True if some topic matches both patterns. */
export function overlaps(first: TopicPattern, second: TopicPattern): boolean {
  const [firsts, seconds] = [first.split("."), second.split(".")];
  for (const [index, part] of firsts.entries()) {
    const other = seconds[index];
    if (other === undefined) return false;
    if (part === ">" || other === ">") return true;
    if (part !== other && part !== "*" && other !== "*") return false;
  }
  return firsts.length === seconds.length;
}

/** A topic, with the subscription from which its messages are taken. */
export interface Course {
  readonly topic: string;
  via: unknown;
  viaVersion: number;
}

/** @typeParam S Represents a subscription. */
export class Coverage<S> {
  readonly #begin: (target: TopicPattern) => S;
  readonly #end: (subscription: S, isReplaced: boolean) => void;
  readonly #covers: typeof covers;
  /** How many callers want each topic or pattern. */
  readonly #wanted = new Map<TopicPattern, number>();
  readonly #wantedPatterns = new Set<TopicPattern>();
  /** The subscriptions in the order in which they began. */
  readonly #subscriptions = new Map<TopicPattern, S>();
  /** Counts changes of the subscriptions. */
  #version = 0;

  /**
   * @param end Called with true if other subscriptions, which may just have begun, replace the one
   *   that ends.
   * @param covering Whether one subscription makes another one needless. Default: `covers`.
   */
  constructor(
    begin: (target: TopicPattern) => S,
    end: (subscription: S, isReplaced: boolean) => void,
    covering: typeof covers = covers,
  ) {
    this.#begin = begin;
    this.#end = end;
    this.#covers = covering;
  }

  /** Subscribes to a topic, or to all that match a pattern, unless it is covered. Calls add up. */
  want(target: TopicPattern): void {
    const count = this.#wanted.get(target) ?? 0;
    this.#wanted.set(target, count + 1);
    if (count > 0) return;
    if (isPattern(target)) this.#wantedPatterns.add(target);
    if (this.#isCovered(target)) return;
    this.#subscribe(target);
    if (!isPattern(target)) return;
    for (const other of this.#subscriptions.keys()) {
      if (other !== target && this.#covers(target, other)) this.#unsubscribe(other, true);
    }
  }

  /** Undoes one `want`. */
  unwant(target: TopicPattern): void {
    const count = this.#wanted.get(target) ?? 0;
    if (count > 1) {
      this.#wanted.set(target, count - 1);
      return;
    }
    this.#wanted.delete(target);
    this.#wantedPatterns.delete(target);
    if (!this.#subscriptions.has(target)) return;
    // Subscriptions that this one covered begin before it ends, so that nothing is missed in
    // between.
    let isReplaced = false;
    if (isPattern(target)) {
      for (const other of this.#wanted.keys()) {
        if (this.#subscriptions.has(other) || !this.#covers(target, other)) continue;
        isReplaced = true;
        if (!this.#isCovered(other)) this.#subscribe(other);
      }
    }
    this.#unsubscribe(target, isReplaced);
  }

  /**
   * The subscription from which messages of a topic, or of all that match a pattern, are taken.
   * Copies that arrive by others are ignored.
   */
  firstFor(target: TopicPattern): S | undefined {
    const own = this.#subscriptions.get(target);
    if (own !== undefined) return own;
    for (const pattern of this.#wantedPatterns) {
      if (!covers(pattern, target)) continue;
      const subscription = this.#subscriptions.get(pattern);
      if (subscription !== undefined) return subscription;
    }
    return undefined;
  }

  /** Whether to accept a message from `subscription`. It may arrive through others as well. */
  isFirst(subscription: S, course: Course): boolean {
    if (course.viaVersion !== this.#version) {
      course.via = this.firstFor(course.topic);
      course.viaVersion = this.#version;
    }
    return course.via === subscription;
  }

  #isCovered(target: TopicPattern): boolean {
    for (const pattern of this.#wantedPatterns) {
      if (pattern !== target && this.#covers(pattern, target)) return true;
    }
    return false;
  }

  #subscribe(target: TopicPattern): void {
    this.#subscriptions.set(target, this.#begin(target));
    this.#version += 1;
  }

  #unsubscribe(target: TopicPattern, isReplaced: boolean): void {
    const subscription = this.#subscriptions.get(target);
    this.#subscriptions.delete(target);
    this.#version += 1;
    if (subscription !== undefined) this.#end(subscription, isReplaced);
  }
}
