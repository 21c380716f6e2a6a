/** `climate` and `water_heater`: the mode, with the temperatures and settings as further entities. */
import type { Options } from "../config.ts";
import {
  among,
  type Behaviour,
  channel,
  inRange,
  readNumber,
  readOption,
  rounded,
  type StateRule,
} from "../rules.ts";
import { mismatch } from "../template/values.ts";
import { Reading, SetNumber, SetText, Text } from "../types.ts";

const climateModes = ["auto", "off", "cool", "heat", "dry", "fan_only"];
const heaterModes = ["eco", "electric", "gas", "heat_pump", "high_demand", "performance", "off"];
const actions = ["off", "heating", "cooling", "drying", "idle", "fan", "preheating", "defrosting"];

export function thermostat(config: Options, platform: string): readonly Behaviour[] {
  const isClimate = platform === "climate";
  const modes = config.texts("modes", isClimate ? climateModes : heaterModes);
  const scale = config.text("temperature_unit")?.toUpperCase();
  const unit = scale && `°${scale}`;
  const limits = scale === "F" ? [44.6, 95, 110, 140] : [7, 35, 43.3, 60];
  const [low = 0, high = 0] = limits.slice(isClimate ? 0 : 2);
  const [min, max] = [config.number("min_temp") ?? low, config.number("max_temp") ?? high];
  const precision = config.number("precision") ?? 0.1;
  if (![0.1, 0.5, 1].includes(precision)) throw mismatch("precision is none of 0.1, 0.5 and 1");

  const stateOf = (name: string, read: StateRule["read"]): StateRule => {
    const option = config.has(`${name}_template`) ? `${name}_template` : "value_template";
    return { ...channel(`${name}_topic`, option), read };
  };
  const readTemperature: StateRule["read"] = (text) => {
    const value = readNumber(text);
    if (typeof value !== "number") return value;
    if (precision !== 0.1) return rounded(value / precision) * precision;
    // Only quarters lie exactly between two tenths.
    return Number.isInteger(value * 4) ? rounded(value * 10) / 10 : Number(value.toFixed(1));
  };
  // A thermostat that has both a single set point and a range uses the one that it reported last.
  const hasBoth = modes.includes("heat_cool") && (modes.includes("heat") || modes.includes("cool"));
  const setPoint = (name: string, rivals: readonly string[]): Behaviour => ({
    part: `target_${name}`,
    neuron: Reading,
    details: { unit, min, max, step: isClimate ? (config.number("temp_step") ?? 1) : undefined },
    state: stateOf(`${name}_state`, readTemperature),
    otherStates: (hasBoth ? rivals : []).map((rival) =>
      stateOf(`${rival}_state`, (text) =>
        typeof readNumber(text) === "number" ? null : undefined,
      ),
    ),
    problem:
      hasBoth &&
      rivals.some((rival) => config.has(`${rival}_command_topic`)) &&
      (config.isSet("optimistic") || !config.has(`${name}_state_topic`))
        ? "plexo does not know whether the single set point or the range is in use"
        : undefined,
    command: {
      ...channel(`${name}_command_topic`, `${name}_command_template`),
      neuron: SetNumber,
      write: (value) => [{ value: inRange(value, min, max) }],
    },
  });
  const mode: Behaviour = {
    neuron: Text,
    details: { options: modes },
    state: stateOf("mode_state", readOption(modes)),
    command: {
      ...channel("mode_command_topic", "mode_command_template"),
      neuron: SetText,
      write: (value) => [{ value: among(value, modes) }],
    },
  };
  const range = ["temperature_low", "temperature_high"];
  const current = stateOf("current_temperature", readTemperature);
  const parts: Behaviour[] = [
    { part: "current_temperature", neuron: Reading, details: { unit }, state: current },
    setPoint("temperature", range),
  ];
  if (isClimate) {
    const state = stateOf("action", readOption(actions));
    parts.push(...range.map((name) => setPoint(name, ["temperature"])));
    parts.push({ part: "action", neuron: Text, details: { options: actions }, state });
  }
  const isAnnounced = ({ state, command }: Behaviour): boolean =>
    [state, command].some((rule) => rule && config.has(rule.topicOption));
  const problem = isAnnounced(mode) ? undefined : "it announces no mode";
  return [{ ...mode, problem }, ...parts.filter(isAnnounced)];
}
