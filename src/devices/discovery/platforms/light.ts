/**
 * `light` in its three schemas: on or off, with the brightness (1 to 255) as a further entity.
 *
 * A light with several colour modes and no JSON states has its brightness, while Home Assistant has
 * none until it knows the colour mode. That brightness has a `problem`.
 */
import { isObject } from "../../../util/checks/is-object.ts";
import type { Options } from "../config.ts";
import {
  among,
  type Behaviour,
  type Channel,
  type CommandRule,
  channel,
  finite,
  inRange,
  objectOf,
  readFlag,
  rounded,
  type StateRule,
  type Value,
  type Write,
} from "../rules.ts";
import { mismatch, numberOf, quoted } from "../template/values.ts";
import { Flag, Reading, SetFlag, SetNumber } from "../types.ts";

interface Schema {
  readonly state: StateRule;
  /** Reads a brightness above 0. Absent if the light cannot be dimmed. */
  readonly level: (Channel & { convert(reported: number, text: string): number }) | undefined;
  /** The first switches the light off, and the last sets its brightness. */
  readonly channels: readonly [Channel, ...Channel[]];
  readonly off: Write;
  /** @param last The last brightness that is known. */
  on(level: number | undefined, last: number | null): readonly Write[];
  /** Why the brightness is not available. */
  readonly problem?: string | undefined;
}

const commands = { topicOption: "command_topic" };
const clamped = (level: number, max: number): number => Math.min(max, Math.max(1, rounded(level)));

function basic(config: Options, scale: number): Schema {
  const [on, off] = [config.text("payload_on") ?? "ON", config.text("payload_off") ?? "OFF"];
  const order = among(config.text("on_command_type") ?? "last", ["first", "last", "brightness"]);
  const dimmer = channel("brightness_command_topic", "brightness_command_template");
  const from = channel("brightness_state_topic", "brightness_value_template");
  const isInColour = (use: string): boolean =>
    !config.has(`brightness_${use}_topic`) &&
    ["rgb", "rgbw", "rgbww"].some((colour) => config.has(`${colour}_${use}_topic`));
  const problem =
    isInColour("command") || isInColour("state")
      ? "its brightness is a part of its colour"
      : undefined;
  const convert = (value: number): number => Math.min(255, rounded((value / scale) * 255));
  return {
    state: { ...channel("state_topic", "state_value_template"), read: readFlag(on, off) },
    level:
      problem || config.has(dimmer.topicOption) ? { ...from, isStrict: true, convert } : undefined,
    channels: [commands, dimmer],
    off: { value: off, channel: commands },
    on: (given, last) => {
      const switchOn = { value: on, channel: commands };
      if (given === undefined && order !== "brightness") return [switchOn];
      if (given === undefined && problem) throw mismatch(problem);
      const level = clamped(((given ?? (last || 255)) / 255) * scale, scale);
      const dim = { value: BigInt(level), channel: dimmer };
      if (order === "brightness") return [dim];
      return order === "first" ? [switchOn, dim] : [dim, switchOn];
    },
    problem,
  };
}

function json(config: Options, scale: number): Schema {
  const modes = config.texts("supported_color_modes");
  const isDimmer =
    modes.length > 0 ? modes.some((mode) => mode !== "onoff") : config.isSet("brightness");
  const from = (text: string): Channel => ({
    topicOption: "state_topic",
    template: { text },
    isStrict: true,
  });
  const level = "{% set b=value_json.brightness %}{{ b if b is number and 'state' in value_json }}";
  const state = from("{{ value_json.state if value_json.state != 'None' }}");
  const convert = (value: number): number => clamped((value * 255) / scale, 255);
  return {
    state: { ...state, read: readFlag("ON", "OFF") },
    level: isDimmer ? { ...from(level), convert } : undefined,
    channels: [commands],
    off: { value: '{"state":"OFF"}' },
    on: (given) => {
      const brightness = given && clamped((given * scale) / 255, scale);
      return [{ value: JSON.stringify({ state: "ON", brightness }) }];
    },
  };
}

/** plexo sets no colours, effects or transitions, so a template finds these undefined. */
const unset = Object.fromEntries(
  "brightness color_temp red green blue hue sat effect flash transition"
    .split(" ")
    .map((name) => [name, undefined]),
);

function template(config: Options): Schema {
  const on = channel("command_topic", "command_on_template", { ...unset, state: true });
  const off = channel("command_topic", "command_off_template", { ...unset, state: false });
  if (!config.has("command_on_template") || !config.has("command_off_template")) {
    throw mismatch("command_on_template or command_off_template is missing");
  }
  const convert = (value: number, text: string): number => {
    if (!/[.e]/i.test(text)) return value;
    throw mismatch(`${quoted(text)} is not a whole number`);
  };
  const level = { ...channel("state_topic", "brightness_template"), convert };
  return {
    state: { ...channel("state_topic", "state_template"), read: readFlag("on", "off") },
    level: config.has("brightness_template") ? level : undefined,
    channels: [off, on],
    off: { value: null, channel: off },
    on: (given) => [
      { value: null, channel: on, variables: { brightness: given && BigInt(given) } },
    ],
  };
}

function modesOf(config: Options, schema: string): readonly string[] {
  if (schema === "json") return [...new Set(config.texts("supported_color_modes"))];
  if (schema === "template")
    return ["color_temp", "red"].filter((m) => config.has(`${m}_template`));
  const modes = ["color_temp", "hs", "rgb", "rgbw", "rgbww", "white", "xy"];
  return modes.filter((mode) => config.has(`${mode}_command_topic`));
}

/** Whether a JSON state has one of the modes, with a complete colour. */
function hasMode(text: string, modes: readonly string[]): boolean {
  const { state, color_mode: mode, color, color_temp } = objectOf(text) ?? {};
  if (state === undefined || typeof mode !== "string" || !modes.includes(mode)) return false;
  if (mode === "white" || mode === "color_temp")
    return mode === "white" || typeof color_temp === "number";
  const keys = Array.from(mode.replace("ww", "cw"));
  return isObject(color) && keys.every((key) => numberOf(color[key]) !== undefined);
}

export function light(config: Options): readonly Behaviour[] {
  const name = among(config.text("schema")?.toLowerCase() ?? "basic", [
    "basic",
    "json",
    "template",
  ]);
  const scale = Math.trunc(config.number("brightness_scale") ?? 255);
  if (scale < 1) throw mismatch("brightness_scale is less than 1");
  const schema = (name === "basic" ? basic : name === "json" ? json : template)(config, scale);
  const { state, level, channels, problem } = schema;
  const isSilent = (from: Channel): boolean =>
    config.isSet("optimistic") ||
    !config.has(from.topicOption) ||
    (name === "template" && !config.has("state_template"));

  // The light remembers its brightness while it is off, and shows none.
  let isOn: Value = null;
  let last: number | null = null;
  // Home Assistant shows no brightness until it knows which of several colour modes is in use.
  const modes = modesOf(config, name);
  let needsMode = modes.length > 1 && name === "json" && config.has("state_topic");
  const doubt = modes.length > 1 && !needsMode ? "plexo does not read its colour mode" : undefined;
  const readMode = (text: string): boolean => (needsMode &&= !hasMode(text, modes));
  const shown = (): Value => (isOn === true && !needsMode ? last : null);
  const readSwitch: StateRule["read"] = (text) => {
    const value = state.read(text, null);
    if (value !== undefined) isOn = value;
    return value === undefined ? undefined : shown();
  };
  const readLevel: StateRule["read"] = (text) => {
    const value = text === "" || text === "None" ? 0 : finite(text);
    if (value !== 0 && level) last = level.convert(value, text);
    return shown();
  };
  const command: CommandRule = {
    ...channels[0],
    channels,
    neuron: SetFlag,
    write: (value) => (value ? schema.on(undefined, last) : [schema.off]),
    assume: (value) => {
      const isByLevel = name === "basic" && config.text("on_command_type") === "brightness";
      const implied = value === true && isByLevel ? last || 255 : undefined;
      const given = typeof value === "number" ? Math.trunc(value) : implied;
      const isLevelSet = Boolean(given) && level !== undefined && isSilent(level);
      if (isLevelSet) last = given ?? last;
      if (!isSilent(state)) return isLevelSet ? { brightness: shown() } : {};
      isOn = Boolean(given ?? value);
      return { "": isOn, brightness: shown() };
    },
  };
  if (level === undefined) return [{ neuron: Flag, state, command }];
  const levelRule = { ...level, read: readLevel };
  const switchRule = { ...state, read: readSwitch };
  const write: CommandRule["write"] = (value) => {
    const given = Math.trunc(inRange(value, 0, 255));
    return given === 0 ? [schema.off] : schema.on(given, last);
  };
  const brightness: Behaviour = {
    part: "brightness",
    neuron: Reading,
    details: { min: 0, max: 255, step: 1 },
    inputs: [switchRule, levelRule, { topicOption: "state_topic", read: readMode }],
    // The inputs have read the message. Either of its two templates may fail without the other.
    state: name === "template" ? { topicOption: level.topicOption, read: shown } : levelRule,
    otherStates: [switchRule],
    command: { ...command, ...channels.at(-1), neuron: SetNumber, write },
    problem: problem ?? doubt,
  };
  return [{ neuron: Flag, state, command }, brightness];
}
