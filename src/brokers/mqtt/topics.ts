/** Translates topics and patterns to MQTT topic names and filters, and back. */

import type { TopicPattern } from "../../core/topic.ts";
import { utf8Length } from "../../io/node-buffer.ts";
import { UsageError } from "../../util/errors.ts";

/** A broker may close the connection at these characters. Source: MQTT 5.0, 1.5.4. */
const unsafe = /[\p{Cc}\p{Cs}\p{Noncharacter_Code_Point}]/u;
const nameBytesMax = 65_535;
/** mosquitto closes the connection at more. */
const levelsMax = 200;

/** Whether a client may subscribe to `filter`. */
export function isFilter(filter: string): boolean {
  if (filter === "" || unsafe.test(filter) || utf8Length(filter) > nameBytesMax) return false;
  const levels = filter.split("/");
  const isValid = (level: string, index: number): boolean =>
    !/[+#]/.test(level) || level === "+" || (level === "#" && index === levels.length - 1);
  return levels.length <= levelsMax && levels.every(isValid);
}

export function hasWildcard(filter: string): boolean {
  return /[+#]/.test(filter);
}

/** Whether a client may publish to `name`. */
export function isTopicName(name: string): boolean {
  return !hasWildcard(name) && isFilter(name);
}

/** Whether a valid filter matches a topic name. Both are split into levels. */
export function filterMatches(filter: readonly string[], name: readonly string[]): boolean {
  for (const [index, level] of filter.entries()) {
    const isWildcard = level === "+" || level === "#";
    if (isWildcard && index === 0 && name[0]?.startsWith("$") === true) return false;
    if (level === "#") return true;
    if (index >= name.length || !(isWildcard || level === name[index])) return false;
  }
  return filter.length === name.length;
}

/** Whether some topic name matches both filters, which are split into levels. */
export function filtersOverlap([one, ...ones]: string[], [other, ...others]: string[]): boolean {
  if (one === "#" || other === "#") return true;
  if (one === undefined || other === undefined) return one === other;
  return (one === other || one === "+" || other === "+") && filtersOverlap(ones, others);
}

/** The error for a topic or pattern that MQTT cannot express; undefined for all others. */
export function topicErrorOf(target: TopicPattern): UsageError | undefined {
  if (!/^\$|[/+#\p{Noncharacter_Code_Point}]/u.test(target)) return undefined;
  return new UsageError(
    `MQTT cannot carry ${target}: a topic must not contain /, + or #, or begin with $; rename it, ` +
      "or exclude it with the ganglion's filters",
    { details: { topic: target } },
  );
}

/** Begins the topics that plexo itself uses. Not `$plexo`, which the ACL `#` would not permit. */
const internalStart = "plexo/$";
export const controlStart: string = `${internalStart}talk/`;
/** Ends a type's reading topic. An ACL for a namespace covers it. */
export const readingSuffix: string = `/${internalStart}reading`;

export class MqttTopics {
  readonly prefix: string | undefined;
  readonly #start: string;

  /** @throws {UsageError} if `prefix` is invalid. */
  constructor(prefix: string | undefined) {
    if (prefix !== undefined && (!isTopicName(prefix) || /^[$/]|\/$/.test(prefix))) {
      throw new UsageError(
        `prefix ${JSON.stringify(prefix)} must be an MQTT topic such as plant7 or eu/plant7, without wildcards or a leading $`,
        { details: { prefix } },
      );
    }
    this.prefix = prefix;
    this.#start = prefix === undefined ? "" : `${prefix}/`;
  }

  /** The topic name of a topic, or the filter of a pattern. */
  of(target: TopicPattern): string {
    return `${this.#start}${levelsOf(target)}`;
  }

  /** The inverse of `of`; undefined if a level has a dot, which would become a separator. */
  topicOf(name: string): string | undefined {
    const rest = name.slice(this.#start.length);
    return rest.includes(".") ? undefined : rest.replaceAll("/", ".");
  }

  /** True for control messages and replies, under any prefix. */
  isInternal(name: string): boolean {
    return name.includes(internalStart);
  }

  /** The control topic of a topic. Undefined if MQTT cannot express it. */
  controlOf(target: TopicPattern): string | undefined {
    // The `$` of a reserved topic is not at the start here.
    if (topicErrorOf(`.${target}`) !== undefined) return undefined;
    return `${this.#start}${controlStart}${levelsOf(target)}`;
  }

  topicOfControl(name: string): string {
    return name.slice(this.#start.length + controlStart.length).replaceAll("/", ".");
  }

  /** Where device adapters announce themselves to each other. */
  get adapters(): string {
    return `${this.#start}${internalStart}adapters`;
  }

  /** Where the broker publishes the wills of plexuses. */
  get wills(): string {
    return `${this.#start}${internalStart}will`;
  }

  /** The response topic of a client. */
  inboxOf(client: string): string {
    return `${this.#start}${internalStart}reply/${client}`;
  }
}

/** `>` needs at least one part, while `#` also matches its parent level. */
export const anyLevels = "+/#";

function levelsOf(target: TopicPattern): string {
  return target.replaceAll(".", "/").replaceAll("*", "+").replace(">", anyLevels);
}
