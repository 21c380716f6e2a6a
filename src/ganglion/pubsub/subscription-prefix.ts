/** Converts a topic or pattern to the prefix that a ZeroMQ subscription needs. */
import { isPattern, type TopicPattern } from "../../core/topic.ts";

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
