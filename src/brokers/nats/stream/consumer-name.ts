/**
 * Builds consumer names. A name is valid in subjects and as a file name, and ends in a digest that
 * makes it unique.
 */

import type { TopicPattern } from "../../../core/topic.ts";
import { fnv1a } from "../../../protocol/hash.ts";

const readableLengthMax = 64;
const utf8 = new TextEncoder();

/**
 * @param owner The service, or the name of a single ganglion.
 * @param subject The subject of its messages, with the prefix.
 */
export function consumerNameOf(owner: string, subject: TopicPattern): string {
  const bytes = utf8.encode(subject);
  const first = fnv1a(bytes);
  const digest = [first, fnv1a(bytes, first)].map((each) => each.toString(16).padStart(8, "0"));
  const readable = subject.replace(/[^\w-]+/g, "_").slice(0, readableLengthMax);
  return `${owner}_${readable}_${digest.join("")}`;
}
