/** Converts topics and patterns to the prefixes that ZeroMQ subscriptions need. */
import { isPattern, type TopicPattern } from "../../core/topic.ts";

const utf8 = new TextEncoder();

/** The prefixes to subscribe to, each with the number of topics and patterns that need it. */
export class WantedPrefixes {
  readonly #counts = new Map<string, number>();

  all(): Uint8Array[] {
    return [...this.#counts.keys()].map((prefix) => utf8.encode(prefix));
  }

  /** @returns The prefix, if it must be subscribed to or cancelled. */
  change(target: TopicPattern, isWanted: boolean): Uint8Array | undefined {
    const prefix = prefixOf(target);
    const before = this.#counts.get(prefix) ?? 0;
    const count = before + (isWanted ? 1 : -1);
    if (count > 0) this.#counts.set(prefix, count);
    else this.#counts.delete(prefix);
    return before + count === 1 ? utf8.encode(prefix) : undefined;
  }
}

/**
 * The longest prefix that all topics matching `target` share. Publishers filter only by prefix; the
 * subscriber discards other topics with this prefix on arrival.
 */
export function prefixOf(target: TopicPattern): string {
  if (!isPattern(target)) return target;
  const parts = target.split(".");
  const literal = parts.slice(
    0,
    parts.findIndex((part) => part === "*" || part === ">"),
  );
  return literal.map((part) => `${part}.`).join("");
}
