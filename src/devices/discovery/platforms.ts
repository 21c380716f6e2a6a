/**
 * How each of Home Assistant's platforms reads states and writes commands.
 * Source: the documentation of its MQTT Sensor, MQTT Switch and so on.
 */
import type { Neuron } from "../../core/neuron.ts";
import type { Options } from "./config.ts";
import { textLengthMax } from "./limits.ts";
import { mismatch, numberOf, quoted } from "./template/values.ts";
import { Entity, Flag, Press, Reading, SetFlag, SetNumber, SetText, Text } from "./types.ts";

export type Value = number | boolean | string | null;

/** A template, by the name of its option or as a fixed text. */
export type TemplateSource = { readonly option: string } | { readonly text: string };

interface StateRule {
  readonly topicOption: string;
  readonly template: TemplateSource;
  /** Undefined leaves the value as it is. @throws {CodecError} if the text is not a state. */
  readonly read: (text: string) => Value | undefined;
}

export interface CommandRule {
  readonly neuron: Neuron;
  /** Returns the template's input. @throws {CodecError} if the entity does not take the value. */
  readonly write: (value: Value) => string | number;
  readonly template?: TemplateSource;
  /** Replaces `template` for the value false. */
  readonly offTemplate?: TemplateSource;
}

export interface Behaviour {
  readonly neuron: Neuron;
  readonly details?: Pick<Reading & Text, "unit" | "min" | "max" | "step" | "options">;
  readonly state?: StateRule;
  readonly command?: CommandRule;
}

const commandTemplate = { option: "command_template" };
const textClasses = new Set(["date", "enum", "timestamp", "uptime"]);

function stateRule(read: StateRule["read"], option = "value_template"): StateRule {
  return { topicOption: "state_topic", template: { option }, read };
}

function readNumber(text: string): number | null | undefined {
  if (text === "") return undefined;
  if (/^(-?nan|-?inf|none|null|unknown|unavailable)$/i.test(text)) return null;
  const value = numberOf(text);
  if (value !== undefined && Number.isFinite(value)) return value;
  throw mismatch(`${quoted(text)} is not a number`);
}

function readText(text: string): string | null {
  if (text.length > textLengthMax) throw mismatch(`it has more than ${textLengthMax} characters`);
  return text === "None" ? null : text;
}

/** Reads one of a few payloads. If several are equal, the first counts. */
function readChoice(choices: readonly (readonly [string, Value])[]): StateRule["read"] {
  const values = new Map([...choices].reverse());
  return (text) => {
    if (values.has(text)) return values.get(text);
    if (text === "") return undefined;
    if (/^none$/i.test(text)) return null;
    throw notAmong(
      text,
      choices.map(([payload]) => payload),
    );
  };
}

function notAmong(text: string, choices: readonly string[]): Error {
  const more = choices.length > 10 ? ", …" : "";
  return mismatch(
    `${quoted(text)} is none of ${choices.slice(0, 10).map(quoted).join(", ")}${more}`,
  );
}

function readFlag(on: string, off: string): StateRule["read"] {
  return readChoice([
    [on, true],
    [off, false],
  ]);
}

function readOption(options: readonly string[]): StateRule["read"] {
  return readChoice(options.map((option) => [option, option]));
}

function payloadsOf(options: Options): readonly [string, string] {
  return [options.text("payload_on") ?? "ON", options.text("payload_off") ?? "OFF"];
}

function sensor(config: Options): Behaviour {
  const unit = config.text("unit_of_measurement") || undefined;
  const deviceClass = config.text("device_class") || undefined;
  const hint =
    unit ?? deviceClass ?? config.get("state_class") ?? config.get("suggested_display_precision");
  if (hint !== undefined && !textClasses.has(deviceClass ?? "")) {
    return { neuron: Reading, details: { unit }, state: stateRule(readNumber) };
  }
  const options = config.texts("options");
  if (options.length === 0) return { neuron: Text, state: stateRule(readText) };
  return { neuron: Text, details: { options }, state: stateRule(readOption(options)) };
}

function number(config: Options): Behaviour {
  const [min, max] = [config.number("min") ?? 0, config.number("max") ?? 100];
  if (min > max) throw mismatch("min is greater than max");
  const reset = config.text("payload_reset") ?? "None";
  const inRange = (value: number): number => {
    if (value >= min && value <= max) return value;
    throw mismatch(`${value} is not between ${min} and ${max}`);
  };
  const unit = config.text("unit_of_measurement") || undefined;
  return {
    neuron: Reading,
    details: { unit, min, max, step: config.number("step") ?? 1 },
    state: stateRule((payload) => {
      const value = payload === reset ? null : readNumber(payload);
      return typeof value === "number" ? inRange(value) : value;
    }),
    command: {
      neuron: SetNumber,
      write: (value) => inRange(Number(value)),
      template: commandTemplate,
    },
  };
}

function select(config: Options): Behaviour {
  const options = config.texts("options");
  const write = (value: Value): string => {
    if (options.includes(String(value))) return String(value);
    throw notAmong(String(value), options);
  };
  return {
    neuron: Text,
    details: { options },
    state: stateRule(readOption(options)),
    command: { neuron: SetText, write, template: commandTemplate },
  };
}

function freeText(config: Options): Behaviour {
  const min = config.number("min") ?? 0;
  const max = Math.min(config.number("max") ?? textLengthMax, textLengthMax);
  const write = (value: Value): string => {
    const { length } = String(value);
    if (length >= min && length <= max) return String(value);
    throw mismatch(`the text must have ${min} to ${max} characters`);
  };
  return {
    neuron: Text,
    state: stateRule(readText),
    command: { neuron: SetText, write, template: commandTemplate },
  };
}

function onOff(config: Options, templateOption: string): Behaviour {
  const [on, off] = payloadsOf(config);
  const read = readFlag(config.text("state_on") ?? on, config.text("state_off") ?? off);
  return {
    neuron: Flag,
    state: stateRule(read, templateOption),
    command: { neuron: SetFlag, write: (value) => (value ? on : off), template: commandTemplate },
  };
}

function light(config: Options): Behaviour {
  const schema = config.text("schema");
  if (schema === "json") {
    return {
      neuron: Flag,
      state: { ...stateRule(readFlag("ON", "OFF")), template: { text: "{{ value_json.state }}" } },
      command: { neuron: SetFlag, write: (value) => `{"state":"${value ? "ON" : "OFF"}"}` },
    };
  }
  if (schema !== "template") return onOff(config, "state_value_template");
  return {
    neuron: Flag,
    state: stateRule(readFlag("on", "off"), "state_template"),
    command: {
      neuron: SetFlag,
      write: (value) => (value ? "on" : "off"),
      template: { option: "command_on_template" },
      offTemplate: { option: "command_off_template" },
    },
  };
}

/** Each state has an option `state_NAME` for its payload. */
function namedStates(
  config: Options,
  names: readonly string[],
  payloadOf: (name: string) => string,
): Behaviour {
  const choices = names.map(
    (name) => [config.text(`state_${name}`) ?? payloadOf(name), name] as const,
  );
  return { neuron: Text, details: { options: names }, state: stateRule(readChoice(choices)) };
}

function thermostat(): Behaviour {
  const rule = stateRule(
    (text) => (text === "" ? undefined : readText(text)),
    "mode_state_template",
  );
  return { neuron: Text, state: { ...rule, topicOption: "mode_state_topic" } };
}

function button(config: Options): Behaviour {
  const payload = config.text("payload_press") ?? "PRESS";
  return {
    neuron: Entity,
    command: { neuron: Press, write: () => payload, template: commandTemplate },
  };
}

const lockStates = ["locked", "unlocked", "locking", "unlocking", "open", "opening", "jammed"];
const coverStates = ["open", "closed", "opening", "closing", "stopped"];

const platforms = new Map(
  Object.entries<(config: Options) => Behaviour>({
    binary_sensor: (config) => ({
      neuron: Flag,
      state: stateRule(readFlag(...payloadsOf(config))),
    }),
    button,
    climate: thermostat,
    cover: (config) => namedStates(config, coverStates, (name) => name),
    fan: (config) => onOff(config, "state_value_template"),
    light,
    lock: (config) => namedStates(config, lockStates, (name) => name.toUpperCase()),
    number,
    select,
    sensor,
    switch: (config) => onOff(config, "value_template"),
    text: freeText,
    water_heater: thermostat,
  }),
);

/** Entities of other platforms have no value. @throws {CodecError} if an option is invalid. */
export function behaviourOf(platform: string, config: Options): Behaviour {
  return platforms.get(platform)?.(config) ?? { neuron: Entity };
}
