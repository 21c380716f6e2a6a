/** An MQTT topic with named captures, such as `tele/{device}/SENSOR`. */
import { wrongArgument } from "../../util/checks/arguments.ts";
import { UsageError } from "../../util/errors.ts";
import { describe } from "../../util/text/describe-value.ts";

/** The names of the captures in a topic: `"tank"` for `tele/{tank}/SENSOR`. */
export type CaptureName<Topic extends string> = string extends Topic
  ? string
  : Topic extends `${string}{${infer Name}}${infer Rest}`
    ? (Name extends `...${infer Spanning}` ? Spanning : Name) | CaptureName<Rest>
    : never;

/** The text of each capture in a topic. */
export type Captures<Topic extends string = string> = {
  readonly [Name in CaptureName<Topic>]: string;
};

/** One level: `texts[0]`, `names[0]`, `texts[1]`, and so on. */
interface Level {
  readonly texts: readonly string[];
  readonly names: readonly string[];
  readonly isWildcard: boolean;
}

/** A broker may close the connection of a client that sends one of these in a topic. */
const forbidden = /[+#\p{Cc}\p{Cs}\p{Noncharacter_Code_Point}]/u;
const spanning = /^\{\.\.\.([A-Za-z_]\w*)\}$/;
const capture = /\{([A-Za-z_]\w*)\}/;

/** Longer topics are neither routed nor published. */
export const topicLengthMax = 1_024;

export class TopicTemplate {
  readonly text: string;
  readonly names: readonly string[];
  /** The narrowest MQTT filter that covers all matching topics. */
  readonly filter: string;
  /** True if a level is `+`, so that the template cannot be filled. */
  readonly hasWildcard: boolean;
  readonly #levels: readonly Level[];
  /** The index of the level `{...name}`, or -1. */
  readonly #spanIndex: number;

  /** @throws {UsageError} if `text` is not a valid template. */
  constructor(text: string, what: string) {
    if (typeof text !== "string" || text === "") {
      throw wrongArgument(what, text, 'an MQTT topic, such as "tele/{device}/SENSOR"');
    }
    const refuse = (why: string): never => {
      throw new UsageError(`${what} is ${describe(text)}; ${why}`, { details: { topic: text } });
    };
    const parts = text.split("/");
    this.text = text;
    this.#levels = parts.map((part) => levelOf(part, refuse));
    this.#spanIndex = parts.findIndex((part) => spanning.test(part));
    this.names = this.#levels.flatMap(({ names }) => names);
    this.hasWildcard = parts.includes("+");
    if (parts.findLastIndex((part) => spanning.test(part)) !== this.#spanIndex) {
      refuse("only one capture can span levels");
    }
    if (new Set(this.names).size < this.names.length) refuse("give each capture its own name");
    const filter = parts.map((part) => (part.includes("{") ? "+" : part));
    if (this.#spanIndex >= 0) filter.splice(this.#spanIndex + 1, filter.length, "#");
    this.filter = filter.join("/");
  }

  /** Returns the captures, or undefined if the topic does not match. No capture is empty. */
  match(topic: string): Captures | undefined {
    const parts = topic.split("/");
    const surplus = parts.length - this.#levels.length;
    if (surplus > 0 && this.#spanIndex >= 0) {
      parts.splice(this.#spanIndex, 0, parts.splice(this.#spanIndex, surplus + 1).join("/"));
    } else if (surplus !== 0) return undefined;
    const found: [string, string][] = [];
    const matches = this.#levels.every((level, at) => matchLevel(level, parts[at] ?? "", found));
    return matches ? Object.fromEntries(found) : undefined;
  }

  /** Inserts the fields without checking them. */
  format(fields: Readonly<Record<string, unknown>>): string {
    const fillLevel = ({ texts, names }: Level): string =>
      names.reduce((text, name, at) => text + String(fields[name]) + texts[at + 1], texts[0] ?? "");
    return this.#levels.map(fillLevel).join("/");
  }

  /** @throws {UsageError} if a field would change the topic's levels, or make it invalid. */
  formatForPublishing(fields: Readonly<Record<string, unknown>>): string {
    const spanName = this.#levels[this.#spanIndex]?.names[0];
    for (const name of this.names) {
      const field = fields[name];
      const text = typeof field === "string" || Number.isFinite(field) ? String(field) : "";
      const addsLevel = name !== spanName && text.includes("/");
      if (text !== "" && !addsLevel && !forbidden.test(text)) continue;
      const expected = "a number, or text without +, #, / and control characters";
      throw wrongArgument(`the field ${name}`, field, expected);
    }
    const topic = this.format(fields);
    if (topic.length > topicLengthMax) {
      throw new UsageError(`the topic is longer than ${topicLengthMax} characters`);
    }
    if (topic.startsWith("$") && !this.text.startsWith("$")) {
      throw new UsageError("topics that begin with $ belong to the broker");
    }
    return topic;
  }
}

function levelOf(part: string, refuse: (why: string) => never): Level {
  if (part === "+") return { texts: [part], names: [], isWildcard: true };
  const pieces = part.split(spanning.test(part) ? spanning : capture);
  const texts = pieces.filter((_, at) => at % 2 === 0);
  if (texts.some((text) => /[{}]/.test(text))) {
    refuse("write a capture as {name}, or as a whole level {...name}");
  }
  if (texts.some((text) => forbidden.test(text))) {
    refuse("use {name} or + for one level, {...name} for several, and no control characters");
  }
  if (texts.slice(1, -1).includes("")) refuse("put text between two captures");
  return { texts, names: pieces.filter((_, at) => at % 2 === 1), isWildcard: false };
}

/** Each capture but the last is as short as possible. Unlike a RegExp, this never backtracks. */
function matchLevel(level: Level, part: string, found: [string, string][]): boolean {
  const { texts, names, isWildcard } = level;
  const [first = ""] = texts;
  if (names.length === 0) return isWildcard || part === first;
  if (!part.startsWith(first) || !part.endsWith(texts.at(-1) ?? "")) return false;
  let start = first.length;
  for (const [at, name] of names.entries()) {
    const after = texts[at + 1] ?? "";
    const end =
      at === names.length - 1 ? part.length - after.length : part.indexOf(after, start + 1);
    if (end <= start) return false;
    found.push([name, part.slice(start, end)]);
    start = end + after.length;
  }
  return true;
}
