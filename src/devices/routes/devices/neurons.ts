/** The types that the shipped routes share, and their codecs, which need no schema library. */

import type { StandardSchemaV1 } from "@standard-schema/spec";
import type { Codec } from "../../../codec/codec.ts";
import { jsonCodec } from "../../../codec/json.ts";
import type { Namespace } from "../../../core/namespace.ts";
import { Neuron } from "../../../core/neuron.ts";
import { isObject } from "../../../util/checks/is-object.ts";

/** One number that a device measures. Its key is `device/sensor/quantity`. */
export interface SensorReading {
  /** The device's name in its MQTT topics. */
  readonly device: string;
  /** The part of the device, such as `DS18B20-1` or `switch:0`. */
  readonly sensor: string;
  /** The device's own name for the quantity, such as `Temperature` or `apower`. */
  readonly quantity: string;
  readonly value: number;
  /** Absent if it is unknown. */
  readonly unit?: string | undefined;
}

/** The state of one relay. Its key is `device/channel`. */
export interface RelayState {
  readonly device: string;
  /** Tasmota counts from 1, and Shelly from 0. */
  readonly channel: number;
  readonly isOn: boolean;
}

/** A command that switches a relay. */
export interface RelayCommand {
  readonly device: string;
  /** Default: the first relay. */
  readonly channel?: number | undefined;
  readonly isOn: boolean;
}

interface Field {
  readonly type: "string" | "number" | "integer" | "boolean";
  readonly unit?: string;
  readonly isOptional?: boolean;
}

/** A JSON codec for flat objects. It validates them, and announces their JSON Schema. */
export function flatCodec<T>(fields: Readonly<Record<keyof T, Field>>): Codec<T> {
  const entries = Object.entries<Field>(fields);
  const validate = (value: unknown): StandardSchemaV1.Result<object> => {
    if (!isObject(value)) return { issues: [{ message: "expected an object" }] };
    const issues = entries
      .filter(([name, field]) => !fits(value[name], field))
      .map(([name, { type }]) => ({ message: `expected ${type}`, path: [name] }));
    return issues.length > 0 ? { issues } : { value };
  };
  const input = (): object => ({
    $schema: "https://json-schema.org/draft/2020-12/schema",
    type: "object",
    properties: Object.fromEntries(
      entries.map(([name, { type, unit }]) => [name, { type, ...(unit && { unit }) }]),
    ),
    required: entries.filter(([, { isOptional }]) => !isOptional).map(([name]) => name),
  });
  const standard = { version: 1, vendor: "plexo", validate, jsonSchema: { input } } as const;
  const schema: StandardSchemaV1<object> = { "~standard": standard };
  // "as": `validate` has checked every field of `T`.
  return jsonCodec(schema) as Codec<T>;
}

function fits(value: unknown, { type, isOptional = false }: Field): boolean {
  if (value === undefined) return isOptional;
  return type === "integer" ? Number.isSafeInteger(value) : typeof value === type;
}

export function readingNeuron(namespace: Namespace): Neuron<SensorReading> {
  const codec = flatCodec<SensorReading>({
    device: { type: "string" },
    sensor: { type: "string" },
    quantity: { type: "string" },
    value: { type: "number" },
    unit: { type: "string", isOptional: true },
  });
  return new Neuron("Reading", namespace, codec, {
    keep: ({ device, sensor, quantity }) => `${device}/${sensor}/${quantity}`,
  });
}

export function relayNeuron(namespace: Namespace): Neuron<RelayState> {
  const codec = flatCodec<RelayState>({
    device: { type: "string" },
    channel: { type: "integer" },
    isOn: { type: "boolean" },
  });
  return new Neuron("Relay", namespace, codec, {
    keep: ({ device, channel }) => `${device}/${channel}`,
  });
}

export function relayCommandNeuron(namespace: Namespace): Neuron<RelayCommand> {
  const codec = flatCodec<RelayCommand>({
    device: { type: "string" },
    channel: { type: "integer", isOptional: true },
    isOn: { type: "boolean" },
  });
  return new Neuron("SetRelay", namespace, codec);
}
