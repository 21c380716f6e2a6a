/**
 * The entities that a config of each of Home Assistant's platforms gives.
 * Source: the documentation and the behaviour of its MQTT Sensor, MQTT Switch and so on.
 *
 * An optimistic lock with `payload_open` or a state topic takes the value of each command, while
 * Home Assistant keeps a state such as `open` or `jammed`. Such a lock has a `problem`.
 */
import type { Options } from "./config.ts";
import { textLengthMax } from "./limits.ts";
import { cover, valve } from "./platforms/cover.ts";
import { event, trigger } from "./platforms/event.ts";
import { light } from "./platforms/light.ts";
import { thermostat } from "./platforms/thermostat.ts";
import { update } from "./platforms/update.ts";
import {
  among,
  type Behaviour,
  type Channel,
  type CommandRule,
  channel,
  commandChannel,
  finite,
  inRange,
  readChoice,
  readFlag,
  readNumber,
  readOption,
  type StateRule,
  stateChannel,
  stateIn,
  type Value,
  type Write,
  writeChoice,
} from "./rules.ts";
import { mismatch, NoValueError, quoted, UnknownStateError } from "./template/values.ts";
import { Entity, Flag, Press, Reading, SetFlag, SetNumber, SetText, Text } from "./types.ts";

export type { Value } from "./rules.ts";

const timeClasses = new Set(["date", "timestamp", "uptime"]);
const isoTime =
  /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d)?)(?:[.,]\d+)? ?(Z|[+-]\d\d:?\d\d)?)?$/;

function stateRule(read: StateRule["read"]): StateRule {
  return { ...stateChannel, read };
}

function commandRule(
  neuron: CommandRule["neuron"],
  write: (value: Value) => Write["value"],
): CommandRule {
  return { ...commandChannel, neuron, write: (value) => [{ value: write(value) }] };
}

function ofLength(text: string, min: number, max: number): string {
  const { length } = Array.from(text);
  if (length >= min && length <= max) return text;
  throw mismatch(`the text must have ${min} to ${max} characters`);
}

function readText(text: string): string | null {
  if (Array.from(text).length <= textLengthMax) return text === "None" ? null : text;
  throw new UnknownStateError(`it has more than ${textLengthMax} characters`);
}

/** Gives a date, or a time in UTC and whole seconds. */
function readTime(text: string, isDate: boolean): string | null {
  if (text === "" || text === "None") return null;
  const [, date = "", time = "00:00", zone] = isoTime.exec(text) ?? [];
  const ms = Date.parse(`${date}T${time}${zone ?? "Z"}`);
  // `Date.parse` takes the 30th of February for a day in March.
  if (Number.isNaN(ms) || !new Date(date).toISOString().startsWith(date)) {
    throw new NoValueError(`${quoted(text)} is not a time`);
  }
  if (isDate) return date;
  if (zone === undefined) throw mismatch(`${quoted(text)} has no time zone`);
  return new Date(ms).toISOString().replace(".000Z", "+00:00");
}

function payloadsOf(options: Options): readonly [string, string] {
  return [options.text("payload_on") ?? "ON", options.text("payload_off") ?? "OFF"];
}

function sensor(config: Options): Behaviour {
  const strict = (read: StateRule["read"]): StateRule => ({ ...stateRule(read), isStrict: true });
  const given = config.text("unit_of_measurement");
  const unit = given?.trim() ? given : undefined;
  const deviceClass = config.text("device_class")?.toLowerCase() || undefined;
  if (timeClasses.has(deviceClass ?? "")) {
    return { neuron: Text, state: strict((text) => readTime(text, deviceClass === "date")) };
  }
  const hint =
    unit ?? deviceClass ?? config.get("state_class") ?? config.get("suggested_display_precision");
  if (hint !== undefined && deviceClass !== "enum") {
    return { neuron: Reading, details: { unit }, state: strict(readNumber) };
  }
  const options = config.texts("options");
  if (options.length === 0) return { neuron: Text, state: strict(readText) };
  return { neuron: Text, details: { options }, state: strict(readOption(options)) };
}

function number(config: Options): Behaviour {
  const [min, max] = [config.number("min") ?? 0, config.number("max") ?? 100];
  if (min > max) throw mismatch("min is greater than max");
  const reset = config.text("payload_reset") ?? "None";
  const unit = config.text("unit_of_measurement") || undefined;
  return {
    neuron: Reading,
    details: { unit, min, max, step: config.number("step") ?? 1 },
    state: stateRule((payload) => {
      if (payload.trim() === "") return undefined;
      return payload === reset || /^-?nan$/i.test(payload)
        ? null
        : inRange(finite(payload), min, max);
    }),
    command: commandRule(SetNumber, (given) => {
      const value = inRange(given, min, max);
      return Number.isInteger(value) ? BigInt(value) : value;
    }),
  };
}

function select(config: Options): Behaviour {
  const options = config.texts("options");
  const read = readOption(options.filter((option) => option.trim() !== ""));
  return {
    neuron: Text,
    details: { options },
    state: stateRule((text) => (text.toLowerCase() === "none" ? null : read(text, null))),
    command: commandRule(SetText, (value) => among(value, options)),
  };
}

function freeText(config: Options): Behaviour {
  const min = config.number("min") ?? 0;
  const max = Math.min(config.number("max") ?? textLengthMax, textLengthMax);
  const checked = (value: Value): string => ofLength(String(value), min, max);
  // A regular expression from the broker could block the event loop.
  const problem = config.has("pattern") ? "its pattern is not checked" : undefined;
  const command = commandRule(SetText, checked);
  return { neuron: Text, state: stateRule(checked), command, problem };
}

function fan(config: Options): Behaviour {
  const [on, off] = payloadsOf(config);
  return {
    neuron: Flag,
    state: { ...channel("state_topic", "state_value_template"), read: readFlag(on, off) },
    command: commandRule(SetFlag, (value) => (value ? on : off)),
  };
}

function relay(config: Options): Behaviour {
  const [on, off] = payloadsOf(config);
  const read = readChoice([
    [config.text("state_off") || off, false],
    [config.text("state_on") || on, true],
  ]);
  return { ...fan(config), state: stateRule((text) => (text === "None" ? null : read(text))) };
}

function siren(config: Options): Behaviour {
  const [on, off] = payloadsOf(config);
  const states = [config.text("state_on") || on, config.text("state_off") || off] as const;
  const read = readFlag(...states);
  // plexo sets no tone, volume or duration, so a template finds these undefined.
  const unset = { state: undefined, tone: undefined, volume_level: undefined, duration: undefined };
  const channelOf = (option: string): Channel => ({
    topicOption: "command_topic",
    template: config.has(option) ? { option } : { text: "{{ {'state': state} | to_json }}" },
    variables: unset,
    needsPayload: true,
  });
  const toOn = channelOf("command_template");
  const toOff = config.has("command_off_template") ? channelOf("command_off_template") : toOn;
  const write: CommandRule["write"] = (isOn) => [
    { value: isOn ? on : off, channel: isOn ? toOn : toOff, variables: { state: isOn ? on : off } },
  ];
  return {
    neuron: Flag,
    state: {
      ...channel("state_topic", "state_value_template"),
      read: (text) => read(states.includes(text) ? text : stateIn(text)),
    },
    command: { ...toOn, channels: [toOn, toOff], neuron: SetFlag, write },
  };
}

/** If two have the same payload, the first counts. */
const lockStates = ["jammed", "opening", "locking", "open", "unlocking", "locked", "unlocked"];

function lock(config: Options): Behaviour {
  const reset = config.text("payload_reset") ?? "None";
  const read = readChoice<Value>([
    [reset, null],
    ...lockStates.map(
      (name) => [config.text(`state_${name}`) ?? name.toUpperCase(), name] as const,
    ),
  ]);
  const write = writeChoice({
    locked: config.text("payload_lock") ?? "LOCK",
    unlocked: config.text("payload_unlock") ?? "UNLOCK",
    open: config.text("payload_open"),
  });
  const needsCode = config.has("code_format");
  // Its optimistic `lock` and `unlock` do not clear a state such as `open` or `jammed`.
  const sticks = config.has("state_topic")
    ? config.isSet("optimistic")
    : config.has("payload_open");
  const doubt = sticks ? "Home Assistant may keep an earlier state after a command" : undefined;
  const command = { ...commandChannel, variables: { code: null }, neuron: SetText, write };
  return {
    neuron: Text,
    details: { options: lockStates },
    state: stateRule((text) => (text === "None" && reset !== text ? undefined : read(text))),
    command: needsCode ? undefined : command,
    problem: needsCode ? "its commands need a code" : doubt,
  };
}

function button(config: Options): Behaviour {
  const payload = config.text("payload_press") ?? "PRESS";
  return { neuron: Entity, command: commandRule(Press, () => payload) };
}

const platforms = new Map(
  Object.entries<(config: Options, platform: string) => Behaviour | readonly Behaviour[]>({
    binary_sensor: (config) => ({
      neuron: Flag,
      state: stateRule(readFlag(...payloadsOf(config))),
    }),
    button,
    climate: thermostat,
    cover,
    device_automation: trigger,
    event,
    fan,
    light,
    lock,
    number,
    select,
    sensor,
    siren,
    switch: relay,
    text: freeText,
    update,
    valve,
    water_heater: thermostat,
  }),
);

/** The main entity comes first. @throws {CodecError} if an option is invalid. */
export function behavioursOf(platform: string, config: Options): readonly Behaviour[] {
  const given = platforms.get(platform)?.(config, platform);
  return [given ?? { neuron: Entity, problem: "plexo does not read this platform" }].flat();
}
