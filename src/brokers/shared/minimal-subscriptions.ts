/**
 * Keeps the smallest set of subscriptions that covers all wanted topics and patterns. A server
 * sends a message once per matching subscription, so a topic needs no subscription of its own while
 * a subscribed pattern matches it.
 */
import { isPattern, matches, type TopicPattern } from "../../core/topic.ts";

/** True if `pattern` matches every topic that `other` matches. */
export function covers(pattern: TopicPattern, other: TopicPattern): boolean {
  // `matches` treats a wildcard in `other` as a literal token. That is right except for a final
  // `>`.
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

/** A topic, with a cache of the subscription from which its messages are accepted. */
export interface TopicRoute {
  readonly topic: string;
  via: unknown;
  viaVersion: number;
}

/** @typeParam S Represents a subscription. */
export class MinimalSubscriptions<S> {
  readonly #begin: (target: TopicPattern) => S;
  readonly #end: (subscription: S, isReplaced: boolean) => void;
  readonly #covers: typeof covers;
  /** How many callers want each topic or pattern. */
  readonly #wanted = new Map<TopicPattern, number>();
  readonly #wantedPatterns = new Set<TopicPattern>();
  readonly #deniedPatterns = new Set<TopicPattern>();
  /** The subscriptions, oldest first. */
  readonly #subscriptions = new Map<TopicPattern, S>();
  /** Counts changes of the subscriptions. */
  #version = 0;

  /**
   * @param end Ends a subscription. `isReplaced` is true if other subscriptions, which may just
   *   have begun, replace it.
   * @param covering Whether one subscription makes another redundant. Default: `covers`.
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

  /**
   * Subscribes to a topic or pattern, unless it is already covered. Calls are reference-counted.
   */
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
    this.#deniedPatterns.delete(target);
    if (!this.#subscriptions.has(target)) return;
    // Subscribe to the covered targets before ending this subscription, so that no message is
    // missed.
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
   * The server has refused a subscription. A refused pattern covers nothing from now on. It stays
   * subscribed, because a later connection may permit it.
   */
  denied(target: TopicPattern): void {
    if (!this.#wantedPatterns.has(target)) return;
    this.#deniedPatterns.add(target);
    this.#version += 1;
    for (const other of this.#wanted.keys()) {
      if (!this.#subscriptions.has(other) && !this.#isCovered(other)) this.#subscribe(other);
    }
  }

  get deniedCount(): number {
    return this.#deniedPatterns.size;
  }

  /**
   * The subscription from which messages of a topic or pattern are accepted. Copies that arrive
   * through other subscriptions are ignored.
   */
  firstFor(target: TopicPattern): S | undefined {
    const own = this.#subscriptions.get(target);
    if (own !== undefined) return own;
    const covering = [...this.#wantedPatterns].filter(
      (pattern) => this.#subscriptions.has(pattern) && covers(pattern, target),
    );
    const first = covering.find((pattern) => !this.#deniedPatterns.has(pattern)) ?? covering[0];
    return first === undefined ? undefined : this.#subscriptions.get(first);
  }

  /** Whether to accept a message from `subscription`. Other subscriptions may deliver it too. */
  isFirst(subscription: S, route: TopicRoute): boolean {
    if (route.viaVersion !== this.#version) {
      route.via = this.firstFor(route.topic);
      route.viaVersion = this.#version;
    }
    return route.via === subscription;
  }

  #isCovered(target: TopicPattern): boolean {
    for (const pattern of this.#wantedPatterns) {
      if (pattern === target || this.#deniedPatterns.has(pattern)) continue;
      if (this.#covers(pattern, target)) return true;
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
