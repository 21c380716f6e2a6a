/** The rules by which a platform reads states and writes commands, and the parts that platforms share. */
import type { Neuron } from "../../core/neuron.ts";
import { isObject } from "../../util/checks/is-object.ts";
import { mismatch, NoValueError, numberOf, quoted } from "./template/values.ts";
import type { DeviceEvent, Reading, Text } from "./types.ts";

export type Value = number | boolean | string | null;

/** What a template can read besides `value` and `value_json`. Whole numbers are bigints. */
export type Variables = Readonly<Record<string, unknown>>;

/** A template, by the name of its option or as a fixed text. */
type TemplateSource = { readonly option: string } | { readonly text: string };

/** A topic of a config, and the template for its payloads. */
export interface Channel {
  readonly topicOption: string;
  readonly template?: TemplateSource | undefined;
  /** Names all variables of the template. A message may replace their values. */
  readonly variables?: Variables | undefined;
  /** True if a state is skipped when the template fails on a missing field. Otherwise the whole payload is read. */
  readonly isStrict?: boolean;
  /** True if a command is refused when its template gives nothing, or `None`. */
  readonly needsPayload?: boolean;
}

export interface StateRule<T = Value> extends Channel {
  /** Undefined leaves the value as it is. @throws {CodecError} if the text is not a state. */
  readonly read: (text: string, current: Value) => T | undefined;
}

/** One message of a command, before its template. */
export interface Write {
  /** A bigint is written as `21`, and a number as `21.0`. */
  readonly value: string | bigint | number | null;
  /** Default: the channel of the command. */
  readonly channel?: Channel;
  readonly variables?: Variables;
}

export interface CommandRule extends Channel {
  readonly neuron: Neuron;
  /** @throws {CodecError} if the entity does not take the value. */
  readonly write: (value: Value) => readonly Write[];
  /** The other channels that `write` uses. */
  readonly channels?: readonly Channel[];
  /**
   * Called after a command was sent. Returns the values that it sets, by `part`; "" is the main entity.
   * Default: the command's value, if the config is optimistic or the entity has no state topic.
   */
  readonly assume?: (value: Value) => Readonly<Record<string, Value>>;
}

export interface Occurrence extends Pick<DeviceEvent, "value" | "attributes"> {
  /** Of a trigger: the words by which an `event` entity may report the same press. */
  readonly aliases?: string;
}

/** One entity of a config. */
export interface Behaviour {
  /** Follows the key of the config's main entity, which has none. */
  readonly part?: string;
  readonly neuron: Neuron;
  readonly details?: Pick<Reading & Text, "unit" | "min" | "max" | "step" | "options">;
  readonly state?: StateRule | undefined;
  /** Other topics that change the value. Those that equal the topic of `state` are left out. */
  readonly otherStates?: readonly StateRule[];
  /** Read before the states, to remember what they depend on. */
  readonly inputs?: readonly StateRule<unknown>[];
  readonly event?: StateRule<Occurrence>;
  readonly command?: CommandRule | undefined;
  readonly problem?: string | undefined;
}

export function channel(topicOption: string, option: string, variables?: Variables): Channel {
  return { topicOption, template: { option }, variables };
}

export const stateChannel: Channel = channel("state_topic", "value_template");
export const commandChannel: Channel = channel("command_topic", "command_template");

export function readNumber(text: string): number | null | undefined {
  if (text.trim() === "") return undefined;
  if (text === "None") return null;
  if (!/^(-?nan|-?inf|none|null|unknown|unavailable)$/i.test(text)) return finite(text);
  throw new NoValueError(`it reports ${quoted(text)}`);
}

export function finite(given: unknown): number {
  const value = numberOf(given);
  if (value !== undefined && Number.isFinite(value)) return value;
  throw mismatch(`${quoted(String(given))} is not a number`);
}

export function inRange(given: Value, min: number, max: number): number {
  const value = Number(given);
  if (value >= min && value <= max) return value;
  throw mismatch(`${value} is not between ${min} and ${max}`);
}

/** Rounds a tie to the even number, as Python does. */
export function rounded(value: number): number {
  return Math.abs(value % 1) === 0.5 ? 2 * Math.round(value / 2) : Math.round(value);
}

/** Reads one of a few payloads. If several are equal, the first counts. */
export function readChoice<T>(
  choices: readonly (readonly [string, T])[],
): (text: string) => T | null | undefined {
  const values = new Map([...choices].reverse());
  return (text) => {
    if (values.has(text)) return values.get(text);
    if (text.trim() === "") return undefined;
    if (text === "None") return null;
    throw notAmong(text, [...values.keys()].reverse());
  };
}

export function readFlag(on: string, off: string): (text: string) => boolean | null | undefined {
  const read = readChoice([
    [on, true],
    [off, false],
  ]);
  return (text) => (text === "" ? undefined : read(text));
}

export function readOption(options: readonly string[]): StateRule["read"] {
  const read = readChoice(options.map((option) => [option, option]));
  return (text) => (text === "None" ? null : read(text));
}

export function among(value: Value, options: readonly string[]): string {
  if (options.includes(String(value))) return String(value);
  throw notAmong(String(value), options);
}

/** Sends the payload that a table has for the value. */
export function writeChoice(
  payloads: Readonly<Record<string, string | undefined>>,
): CommandRule["write"] {
  const names = Object.keys(payloads).filter((name) => payloads[name] !== undefined);
  return (value) => [{ value: payloads[among(value, names)] ?? null }];
}

function notAmong(text: string, choices: readonly string[]): Error {
  const more = choices.length > 10 ? ", …" : "";
  return mismatch(
    `${quoted(text)} is none of ${choices.slice(0, 10).map(quoted).join(", ")}${more}`,
  );
}

/** The text itself, or the `state` of a JSON object; empty if that is no text. */
export function stateIn(text: string): string {
  const { state } = objectOf(text) ?? { state: text };
  return typeof state === "string" ? state : "";
}

/** Returns undefined unless the text is a JSON object. */
export function objectOf(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const json: unknown = text.trimStart().startsWith("{") && JSON.parse(text);
    return isObject(json) ? json : undefined;
  } catch {
    return undefined;
  }
}
