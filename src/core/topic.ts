/** Validates and matches topics (`namespace.Type.codec`) and wildcard patterns. */

import { wrongArgument } from "../util/checks/arguments.ts";
import { UsageError } from "../util/errors.ts";

/** libzmq 4.3.4 garbles subscriptions to topics beyond this length. */
export const topicBytesMax = 245;

/**
 * A topic with NATS-style wildcards: `*` matches one part, and a final `>` one or more, as in
 * `dev.brewery.*.json` or `dev.brewery.>`. Without wildcards, it matches one topic.
 */
export type TopicPattern = string;

// A part of a NATS subject cannot contain dots, control characters, lone surrogates, white space or
// wildcards. Format characters are invisible, so a topic that contains one would look like another
// topic.
const forbidden = /[.\p{Cc}\p{Cf}\p{Cs}\p{Zs}\p{Zl}\p{Zp}*>]/u;
/** A fast path: most topics match this, and need no further check. */
const plain = /^[\w-]+(?:\.[\w-]+)*$/;
const utf8 = new TextEncoder();

/** @throws {UsageError} if `part` is empty or has a dot, white space, an invisible character, `*` or `>`. */
export function checkTopicPart(part: string, what: string): void {
  if (typeof part !== "string") throw wrongArgument(`a ${what}`, part, "a string");
  const problem = problemOf(part);
  if (problem === undefined) return;
  throw new UsageError(`${what} ${JSON.stringify(part)} ${problem}`, { details: { part } });
}

function checkPartOf(whole: string, what: "topic" | "pattern", part: string): void {
  const [wildcard] = (what === "pattern" && /[*>]/.exec(part)) || [];
  const problem =
    wildcard === undefined
      ? problemOf(part)
      : `has "${wildcard}" in it; * stands for one whole part, and a final > for all that follow`;
  if (problem === undefined) return;
  throw new UsageError(
    `part ${JSON.stringify(part)} of ${what} ${JSON.stringify(whole)} ${problem}`,
    { details: { part, [what]: whole } },
  );
}

/** Describes what is wrong with a part of a topic; undefined if the part is valid. */
function problemOf(part: string): string | undefined {
  if (part === "") return "is empty; every part of a topic needs a name";
  const [invalid] = forbidden.exec(part) ?? [];
  if (invalid === undefined) return undefined;
  return (
    `has ${nameOfCharacter(invalid)} in it; parts of a topic cannot contain dots, white space, ` +
    "control or invisible characters, * or >"
  );
}

/** Returns the character if it is printable ASCII, otherwise its code point. */
function nameOfCharacter(character: string): string {
  if (/[ -~]/.test(character)) return `"${character}"`;
  const number = character.codePointAt(0)?.toString(16).toUpperCase().padStart(4, "0");
  return `U+${number}`;
}

/** @throws {UsageError} if `topic` has an empty or invalid part, or is too long. */
export function checkTopic(topic: string): void {
  checkLength(topic, "topic");
  for (const part of topic.split(".")) checkPartOf(topic, "topic", part);
}

/**
 * Whether `checkTopic` would accept `topic`. Also cheap for invalid topics, since a peer can send
 * many.
 */
export function isTopic(topic: string): boolean {
  if (topic.length <= topicBytesMax && plain.test(topic)) return true;
  if (utf8.encode(topic).length > topicBytesMax) return false;
  return topic.split(".").every((part) => problemOf(part) === undefined);
}

/** True if it has a wildcard, and so can match more than one topic. */
export function isPattern(topicOrPattern: string): boolean {
  return /[*>]/.test(topicOrPattern);
}

/**
 * @throws {UsageError} if `pattern` is neither a topic nor made of topic parts, `*` and a last `>`,
 *   or is so long that no topic can match it.
 */
export function checkPattern(pattern: TopicPattern): void {
  checkLength(pattern, "pattern");
  const parts = pattern.split(".");
  for (const [index, part] of parts.entries()) {
    if (part === "*" || (part === ">" && index === parts.length - 1)) continue;
    checkPartOf(pattern, "pattern", part);
  }
}

// Runs before the parts are checked, which takes time proportional to the length.
function checkLength(text: string, what: string): void {
  const byteCount = utf8.encode(text).length;
  if (byteCount <= topicBytesMax) return;
  throw new UsageError(
    `${what} of ${byteCount} bytes, at most ${topicBytesMax} allowed: ${text.slice(0, 64)}…`,
    { details: { [what]: text, byteCount, topicBytesMax } },
  );
}

/** True if `pattern`, which must be valid, matches `topic`. */
export function matches(pattern: TopicPattern, topic: string): boolean {
  // Compares the parts in place: thousands of topics may be matched against hundreds of patterns.
  let wantedStart = 0;
  let givenStart = 0;
  while (wantedStart <= pattern.length) {
    if (givenStart > topic.length) return false;
    const wantedEnd = endOfPart(pattern, wantedStart);
    const givenEnd = endOfPart(topic, givenStart);
    const wildcard = wantedEnd - wantedStart === 1 ? pattern[wantedStart] : undefined;
    if (wildcard === ">") return true;
    if (wildcard !== "*" && !isSame(pattern, wantedStart, wantedEnd, topic, givenStart, givenEnd)) {
      return false;
    }
    wantedStart = wantedEnd + 1;
    givenStart = givenEnd + 1;
  }
  return givenStart > topic.length;
}

/** The index of the dot after the part, or the length of the text. */
function endOfPart(text: string, start: number): number {
  const end = text.indexOf(".", start);
  return end < 0 ? text.length : end;
}

function isSame(
  one: string,
  oneStart: number,
  oneEnd: number,
  other: string,
  otherStart: number,
  otherEnd: number,
): boolean {
  const length = oneEnd - oneStart;
  if (length !== otherEnd - otherStart) return false;
  for (let index = 0; index < length; index++) {
    if (one.charCodeAt(oneStart + index) !== other.charCodeAt(otherStart + index)) return false;
  }
  return true;
}

/** A set of topics and patterns. `has` tests whether any of them matches a topic. */
export class TopicSet {
  readonly #topics = new Set<string>();
  readonly #patterns = new Set<TopicPattern>();

  add(target: TopicPattern): void {
    (isPattern(target) ? this.#patterns : this.#topics).add(target);
  }

  delete(target: TopicPattern): void {
    (isPattern(target) ? this.#patterns : this.#topics).delete(target);
  }

  /** Whether exactly this topic or pattern was added. */
  hasExactly(target: TopicPattern): boolean {
    return (isPattern(target) ? this.#patterns : this.#topics).has(target);
  }

  has(topic: string): boolean {
    if (this.#topics.has(topic)) return true;
    for (const pattern of this.#patterns) if (matches(pattern, topic)) return true;
    return false;
  }
}

/** The codec's name in a topic: what follows the last dot. */
export function codecNameOf(topic: string): string {
  return topic.slice(topic.lastIndexOf(".") + 1);
}

/** A "did you mean" suggestion for a topic. */
export interface SimilarTopic {
  readonly topic: string;
  /** `composition`: a letter such as ö can be one code point or two, depending on the system. */
  readonly difference: "composition" | "codec";
}

/**
 * Checks the spelling of a topic that has no subscriber.
 * @param wanted The topics that have subscribers.
 * @throws {UsageError} if one of them differs only in Unicode composition.
 */
export function checkSpelling(topic: string, wanted: Iterable<string>): void {
  if (isAscii(topic)) return;
  const similar = similarTopic(topic, wanted);
  if (similar?.difference !== "composition") return;
  throw new UsageError(
    `nobody reacts to ${topic}, but to ${similar.topic}, which looks the same but has other characters; ` +
      "apply normalize() to both names",
    { details: { topic, wanted: similar.topic } },
  );
}

/** Only non-ASCII letters have several Unicode representations. */
function isAscii(topic: string): boolean {
  return /^[ -~]*$/.test(topic);
}

/**
 * Finds the entry of `topics` that looks the same as `topic`, or else one that differs only in its
 * codec. Ignores patterns.
 */
export function similarTopic(topic: string, topics: Iterable<string>): SimilarTopic | undefined {
  const normalized = topic.normalize();
  const type = withoutCodec(topic);
  let other: SimilarTopic | undefined;
  for (const each of topics) {
    if (each === topic || isPattern(each)) continue;
    if (each.normalize() === normalized) return { topic: each, difference: "composition" };
    if (withoutCodec(each) === type) other ??= { topic: each, difference: "codec" };
  }
  return other;
}

function withoutCodec(topic: string): string {
  return topic.slice(0, topic.lastIndexOf("."));
}
