/**
 * `cover` and `valve`: the state, with the position and a stop button as further entities.
 *
 * An optimistic cover whose `position_closed` is not 0 is `closed` after a command for 0 %, while
 * Home Assistant shows `closed` up to `position_closed`. Such a cover has a `problem`.
 */
import type { Options } from "../config.ts";
import {
  among,
  type Behaviour,
  type Channel,
  type CommandRule,
  channel,
  commandChannel,
  finite,
  inRange,
  objectOf,
  readChoice,
  rounded,
  type StateRule,
  stateChannel,
  stateIn,
  type Value,
  type Variables,
  type Write,
  writeChoice,
} from "../rules.ts";
import { mismatch, numberOf } from "../template/values.ts";
import { Entity, Press, Reading, SetNumber, SetText, Text } from "../types.ts";

const states = ["opening", "closing", "open", "closed"];
const ends = ["open", "closed"];

/** Converts between the device's positions and whole percentages, of which 0 is closed. */
class Travel {
  readonly variables: Variables;
  readonly #closed: number;
  readonly #span: number;
  /** As last reported or assumed. */
  percent: number | null = null;

  constructor(config: Options) {
    const open = Math.trunc(config.number("position_open") ?? 100);
    this.#closed = Math.trunc(config.number("position_closed") ?? 0);
    this.#span = open - this.#closed;
    this.variables = { position_open: BigInt(open), position_closed: BigInt(this.#closed) };
  }

  read(position: unknown): number {
    if (this.#span === 0) throw mismatch("position_open equals position_closed");
    const percent = Math.floor(((finite(position) - this.#closed) * 100) / this.#span);
    this.percent = Math.min(100, Math.max(0, percent));
    return this.percent;
  }

  write(value: Value): readonly Write[] {
    const position = Math.trunc(inRange(value, 0, 100));
    const scaled = rounded((position * this.#span) / 100 + this.#closed);
    return [{ value: BigInt(scaled), variables: { position: BigInt(position) } }];
  }

  /** The values after a command to an optimistic device. */
  assume(value: Value): Record<string, Value> {
    if (typeof value === "number") this.percent = Math.trunc(value);
    else this.percent = value === "open" ? 100 : 0;
    return { "": this.restingState, position: this.percent };
  }

  get restingState(): string {
    return this.percent === 0 ? "closed" : "open";
  }
}

function readState(config: Options, names: readonly string[]): (text: string) => Value | undefined {
  return readChoice(names.map((name) => [config.text(`state_${name}`) ?? name, name]));
}

/** A payload that is null disables its command. */
function payloadOf(config: Options, name: string, usual?: string): string | undefined {
  return config.own(name) === null ? undefined : (config.text(name) ?? usual);
}

function writeEnd(config: Options): CommandRule["write"] {
  return writeChoice({
    open: payloadOf(config, "payload_open", "OPEN"),
    closed: payloadOf(config, "payload_close", "CLOSE"),
  });
}

function stop(config: Options, to: Channel, usual?: string): readonly Behaviour[] {
  const value = payloadOf(config, "payload_stop", usual);
  if (value === undefined || !config.has(to.topicOption)) return [];
  const command = { ...to, neuron: Press, write: () => [{ value }] };
  return [{ part: "stop", neuron: Entity, command }];
}

const stateEntity = { neuron: Text, details: { options: states } };
const positionEntity = {
  part: "position",
  neuron: Reading,
  details: { unit: "%", min: 0, max: 100, step: 1 },
};

export function cover(config: Options): readonly Behaviour[] {
  const travel = new Travel(config);
  const variables = {
    ...travel.variables,
    tilt_min: BigInt(Math.trunc(config.number("tilt_min") ?? 0)),
    tilt_max: BigInt(Math.trunc(config.number("tilt_max") ?? 100)),
  };
  const hasPosition = config.has("position_topic");
  const isSilent = !hasPosition && !config.has("state_topic") && !config.has("tilt_status_topic");
  const isOptimistic = isSilent || config.isSet("optimistic");
  const assume = (value: Value): Record<string, Value> =>
    isOptimistic ? travel.assume(value) : {};
  const position: StateRule = {
    ...channel("position_topic", "position_template", variables),
    read: (text) => (text === "" ? undefined : travel.read(objectOf(text)?.["position"] ?? text)),
  };
  const readName = readState(config, ["stopped", ...states]);
  const reported: StateRule = {
    ...stateChannel,
    read: (text, current) => {
      const name = readName(text);
      if (name !== "stopped") return name;
      if (hasPosition) return travel.restingState;
      return current === "closing" || current === "closed" ? "closed" : "open";
    },
  };
  const derived: StateRule = {
    ...position,
    read: (text) => (position.read(text, null) === undefined ? undefined : travel.restingState),
  };
  const to = { topicOption: "command_topic" };
  // Home Assistant compares the percentage of a command with `position_closed`, a raw position.
  const differs =
    isOptimistic && config.has("set_position_topic") && config.number("position_closed");
  const main: Behaviour = {
    ...stateEntity,
    state: config.has("state_topic") ? reported : derived,
    inputs: [position],
    command: { ...to, neuron: SetText, write: writeEnd(config), assume },
    problem: differs ? "Home Assistant may assume another state for a position" : undefined,
  };
  const command: CommandRule = {
    ...channel("set_position_topic", "set_position_template", {
      ...variables,
      position: undefined,
    }),
    neuron: SetNumber,
    write: (value) => travel.write(value),
    assume,
  };
  const parts = hasPosition ? [{ ...positionEntity, state: position, command }] : [];
  return [main, ...parts, ...stop(config, to, "STOP")];
}

export function valve(config: Options): readonly Behaviour[] {
  const travel = new Travel(config);
  const from = { ...stateChannel, variables: travel.variables };
  const readName = readState(config, states);
  if (!config.isSet("reports_position")) {
    const read: StateRule["read"] = (text) => readName(stateIn(text));
    const command = { ...commandChannel, neuron: SetText, write: writeEnd(config) };
    return [{ ...stateEntity, state: { ...from, read }, command }, ...stop(config, commandChannel)];
  }
  const movements = ["opening", "closing"];
  /** A message has a position, a movement, or both as JSON. */
  const parse = (text: string): { readonly state?: Value; readonly position?: Value } => {
    if (text === "") return {};
    const { state, position } = objectOf(text) ?? { state: text, position: text };
    if (position === undefined || position === null) throw mismatch("it has no position");
    if (state === "None") return { position: null };
    const movement = movements.find((name) => state === (config.text(`state_${name}`) ?? name));
    if (movement && numberOf(position) === undefined) return { state: movement };
    return { position: travel.read(position), state: movement ?? travel.restingState };
  };
  const read: StateRule["read"] = (text, current) => {
    const { state, position } = parse(text);
    return position === null && !movements.includes(String(current)) ? null : state;
  };
  const isOptimistic = config.isSet("optimistic") || !config.has("state_topic");
  const command: CommandRule = {
    ...commandChannel,
    variables: { ...travel.variables, position: undefined },
    neuron: SetNumber,
    write: (value) => travel.write(value),
    assume: (value) => (isOptimistic ? travel.assume(value) : {}),
  };
  const write: CommandRule["write"] = (value) =>
    travel.write(among(value, ends) === "open" ? 100 : 0);
  return [
    { ...stateEntity, state: { ...from, read }, command: { ...command, neuron: SetText, write } },
    { ...positionEntity, state: { ...from, read: (text) => parse(text).position }, command },
    ...stop(config, commandChannel),
  ];
}
