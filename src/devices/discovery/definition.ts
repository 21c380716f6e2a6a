/** Turns the options of one entity into its description, and the rules for its topics. */
import type { Neuron } from "../../core/neuron.ts";
import { Options } from "./config.ts";
import { availabilityTopicsMax } from "./limits.ts";
import { behaviourOf, type CommandRule, type TemplateSource, type Value } from "./platforms.ts";
import type { TemplateCache } from "./template/cache.ts";
import type { Input } from "./template/expression.ts";
import type { Template } from "./template/template.ts";
import { mismatch, textOf } from "./template/values.ts";
import type { Entity } from "./types.ts";

/** A topic, and how to read its messages. Undefined means no change. `read` may throw. */
export interface Source<T> {
  readonly topic: string;
  read(input: Input): T | undefined;
}

export type DeviceInfo = Pick<Entity, "device" | "deviceId" | "manufacturer" | "model">;

interface Command {
  readonly neuron: Neuron;
  readonly topic: string;
  /** True if the command itself sets the value. */
  readonly isOptimistic: boolean;
  /** @throws if the entity does not take the value. */
  payloadOf(value: Value): string;
}

export interface Definition {
  readonly neuron: Neuron;
  /** `name` is the entity's own name; empty if it has only that of its device. */
  readonly description: Entity;
  readonly device: DeviceInfo;
  readonly state: Source<Value> | undefined;
  readonly command: Command | undefined;
  readonly availability: readonly Source<boolean>[];
  readonly availabilityMode: string;
  /** 0 for never. */
  readonly expireAfterMs: number;
  /** 0 for never. */
  readonly offDelayMs: number;
}

/** Returns undefined if the template cannot be read. */
type Templates = (options: Options, source: TemplateSource | undefined) => Template | undefined;

const unchanged: Template = ({ value }) => textOf(value);
const namedByClass = new Set(["binary_sensor", "button", "event", "number", "sensor", "update"]);
/** The device classes whose name is not simply their words. */
const classNames = new Map(
  Object.entries({
    aqi: "Air quality index",
    battery_charging: "Charging",
    energy_storage: "Stored energy",
    ph: "pH",
    pm1: "PM1",
    pm10: "PM10",
    pm25: "PM2.5",
  }),
);

/** @throws {CodecError} if an option is invalid. */
export function define(
  entity: string,
  platform: string,
  options: Options,
  cache: TemplateCache,
): Definition {
  let problem: string | undefined;
  const templates: Templates = (from, source) => {
    const text =
      source &&
      ("text" in source ? source.text : from.text(source.option, Number.POSITIVE_INFINITY));
    const template = text ? cache.get(text, entity) : unchanged;
    if (typeof template !== "string") return template;
    problem ??= template;
    return undefined;
  };
  const { neuron, details, state: rule, command: commandRule } = behaviourOf(platform, options);
  const isSensor = platform === "sensor" || platform === "binary_sensor";
  const topic = rule && options.topic(rule.topicOption, "subscribe");
  if (isSensor && topic === undefined) throw mismatch("state_topic is missing");
  const template = rule && templates(options, rule.template);
  const state =
    rule && topic && template
      ? { topic, read: (input: Input) => rule.read(template(input)) }
      : undefined;
  const isOptimistic = rule !== undefined && (topic === undefined || options.isSet("optimistic"));
  const command = commandRule && commandOf(options, commandRule, isOptimistic, templates);
  const availability = availabilityOf(options, templates);
  const availabilityMode = options.text("availability_mode") ?? "latest";
  if (!["all", "any", "latest"].includes(availabilityMode)) {
    throw mismatch("availability_mode is none of all, any and latest");
  }
  const deviceClass = options.text("device_class") || undefined;
  const name = nameOf(options, platform, deviceClass);
  return {
    neuron,
    description: {
      entity,
      name,
      ...details,
      platform,
      deviceClass,
      command: command?.neuron.typeName,
      problem,
    },
    device: deviceOf(options),
    state,
    command,
    availability,
    availabilityMode,
    expireAfterMs: isSensor ? millisecondsOf(options, "expire_after") : 0,
    offDelayMs: isSensor ? millisecondsOf(options, "off_delay") : 0,
  };
}

function millisecondsOf(options: Options, name: string): number {
  return Math.max(0, options.number(name) ?? 0) * 1_000;
}

function nameOf(options: Options, platform: string, deviceClass: string | undefined): string {
  if (options.own("name") !== undefined) return options.text("name") ?? "";
  const words = (text: string): string =>
    text.replaceAll("_", " ").replace(/^./, (first) => first.toUpperCase());
  if (deviceClass === undefined || !namedByClass.has(platform)) return `MQTT ${words(platform)}`;
  return classNames.get(deviceClass) ?? words(deviceClass);
}

function deviceOf(options: Options): DeviceInfo {
  const device = new Options(options.get("device") ?? {}, "device");
  const [connection] = device.list("connections");
  return {
    device: device.text("name"),
    deviceId:
      device.texts("identifiers")[0] ?? new Options({ connection }, "").texts("connection")[1],
    manufacturer: device.text("manufacturer"),
    model: device.text("model") ?? device.text("model_id"),
  };
}

function commandOf(
  options: Options,
  rule: CommandRule,
  isOptimistic: boolean,
  templates: Templates,
): Command | undefined {
  const topic = options.topic("command_topic", "publish");
  const template = templates(options, rule.template);
  const offTemplate = rule.offTemplate ? templates(options, rule.offTemplate) : template;
  if (topic === undefined || template === undefined || offTemplate === undefined) return undefined;
  const payloadOf = (value: Value): string =>
    (value === false ? offTemplate : template)({ value: rule.write(value), json: undefined });
  return { neuron: rule.neuron, topic, isOptimistic, payloadOf };
}

function availabilityOf(options: Options, templates: Templates): readonly Source<boolean>[] {
  const sourceOf = (from: Options, topicOption: string, option: string): Source<boolean> => {
    const topic = from.topic(topicOption, "subscribe");
    if (topic === undefined) throw mismatch("an availability has no topic");
    const template = templates(from, { option });
    const online = from.text("payload_available") ?? "online";
    const offline = from.text("payload_not_available") ?? "offline";
    const read = (input: Input): boolean | undefined => {
      const text = template?.(input);
      return text === online || text === offline ? text === online : undefined;
    };
    return { topic, read };
  };
  const list = options.own("availability_topic") ? [] : options.list("availability");
  if (list.length > availabilityTopicsMax) {
    throw mismatch(`availability has more than ${availabilityTopicsMax} topics`);
  }
  if (list.length === 0 && options.text("availability_topic")) {
    return [sourceOf(options, "availability_topic", "availability_template")];
  }
  return list.map((each) =>
    sourceOf(new Options(each, "availability", options), "topic", "value_template"),
  );
}
