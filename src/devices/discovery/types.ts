/** The fixed types in which `?devices` and `?discover` present devices, and their commands. */
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { flatCodec } from "./flat-codec.ts";

/** One function of a device, as Home Assistant's MQTT discovery describes it. */
export interface Entity {
  /** The key, from the discovery topic: `sensor/koji/bed`, `device/steamer:lid`, `light/hall:brightness`. */
  readonly entity: string;
  /** The device's name, then the entity's, as Home Assistant shows them. */
  readonly name: string;
  /** Home Assistant's platform: `sensor`, `switch`, `button` and so on. */
  readonly platform: string;
  /** What it measures or controls: `temperature`, `door`. */
  readonly deviceClass?: string | undefined;
  /** `diagnostic` or `config`. Absent for the main functions of a device. */
  readonly category?: string | undefined;
  /** False if Home Assistant hides it until a user enables it. Otherwise absent. */
  readonly isEnabledByDefault?: boolean | undefined;
  /** The type name of the command that it accepts, such as `SetFlag`. Absent if it is read-only. */
  readonly command?: string | undefined;
  /** The device's name. */
  readonly device?: string | undefined;
  /** The same for all entities of one device. */
  readonly deviceId?: string | undefined;
  readonly manufacturer?: string | undefined;
  readonly model?: string | undefined;
  /** Present if plexo cannot follow a part of its config, such as a template, or says why `value` is null. */
  readonly problem?: string | undefined;
}

/** A numeric sensor, a number that can be set, a set point, a position or a brightness. */
export interface Reading extends Entity {
  /** Null if it is unknown. */
  readonly value: number | null;
  /** As the device gives it. Nothing is converted. */
  readonly unit?: string | undefined;
  readonly min?: number | undefined;
  readonly max?: number | undefined;
  readonly step?: number | undefined;
}

/** Something that is on or off: a binary sensor, a switch, a light or a fan. */
export interface Flag extends Entity {
  /** Null if it is unknown. */
  readonly value: boolean | null;
}

/** A sensor that is not numeric, a select, a text, a mode, or the state of a lock, cover or valve. */
export interface Text extends Entity {
  /** Null if it is unknown. */
  readonly value: string | null;
  /** The possible values, if the device lists them. */
  readonly options?: readonly string[] | undefined;
}

/** A device reports that something has happened, such as a press of its button. */
export interface DeviceEvent extends Pick<Entity, "entity" | "name" | "device" | "deviceId"> {
  /** What has happened: `single`, `button_long_press`. */
  readonly value: string;
  /** The other members of an event, or the `type` and `subtype` of a device trigger. */
  readonly attributes: Readonly<Record<string, unknown>>;
}

/** Presses a button. */
export interface Press {
  /** The key of the entity. */
  readonly entity: string;
}

/** Turns a switch, light or fan on or off. */
export interface SetFlag extends Press {
  readonly value: boolean;
}

/** Sets a number, within its `min` and `max`. */
export interface SetNumber extends Press {
  readonly value: number;
}

/** Sets a text, an option, a mode, or the state that a lock, cover or valve should reach. */
export interface SetText extends Press {
  readonly value: string;
}

/** Reports a command that was not sent to its device. */
export interface CommandRefused {
  readonly entity: string;
  /** The type name of the command. */
  readonly command: string;
  /** `unknown-entity`, `unsupported`, `invalid-value`, `unavailable`, `resting`, `not-armed` or `not-sent`. */
  readonly reason: string;
  readonly message: string;
}

const devices = new Namespace("plexo.devices");
const byEntity = { keep: ({ entity }: Entity): string => entity };
const entityFields = {
  entity: "string",
  name: "string",
  platform: "string",
  deviceClass: "string?",
  category: "string?",
  isEnabledByDefault: "boolean?",
  command: "string?",
  device: "string?",
  deviceId: "string?",
  manufacturer: "string?",
  model: "string?",
  problem: "string?",
} as const;

/** Kept: the entities that have no value, such as buttons. */
export const Entity: Neuron<Entity> = new Neuron(
  "Entity",
  devices,
  flatCodec<Entity>(entityFields),
  byEntity,
);

/** Kept: the numeric entities. */
export const Reading: Neuron<Reading> = new Neuron(
  "Reading",
  devices,
  flatCodec<Reading>({
    ...entityFields,
    value: "number or null",
    unit: "string?",
    min: "number?",
    max: "number?",
    step: "number?",
  }),
  byEntity,
);

/** Kept: the entities that are on or off. */
export const Flag: Neuron<Flag> = new Neuron(
  "Flag",
  devices,
  flatCodec<Flag>({ ...entityFields, value: "boolean or null" }),
  byEntity,
);

/** Kept: the entities whose value is text. */
export const Text: Neuron<Text> = new Neuron(
  "Text",
  devices,
  flatCodec<Text>({ ...entityFields, value: "string or null", options: "strings?" }),
  byEntity,
);

/** Sent once for each press. It is not kept, so no program gets a press of the past. */
export const DeviceEvent: Neuron<DeviceEvent> = new Neuron(
  "DeviceEvent",
  devices,
  flatCodec<DeviceEvent>({
    entity: "string",
    name: "string",
    value: "string",
    attributes: "object",
    device: "string?",
    deviceId: "string?",
  }),
);

/** The adapter refuses a command with a `fallback`. If the sender omitted it, the device would start without one. */
const refusedMembers = ["fallback"];

/** The command for buttons. */
export const Press: Neuron<Press> = new Neuron(
  "Press",
  devices,
  flatCodec<Press>({ entity: "string" }, refusedMembers),
);

/** The command for switches, lights and fans. */
export const SetFlag: Neuron<SetFlag> = new Neuron(
  "SetFlag",
  devices,
  flatCodec<SetFlag>({ entity: "string", value: "boolean" }, refusedMembers),
);

/** The command for numbers, set points, positions and brightness. */
export const SetNumber: Neuron<SetNumber> = new Neuron(
  "SetNumber",
  devices,
  flatCodec<SetNumber>({ entity: "string", value: "number" }, refusedMembers),
);

/** The command for selects, texts, modes, locks, covers and valves. */
export const SetText: Neuron<SetText> = new Neuron(
  "SetText",
  devices,
  flatCodec<SetText>({ entity: "string", value: "string" }, refusedMembers),
);

/** Sent for each command that was refused. */
export const CommandRefused: Neuron<CommandRefused> = new Neuron(
  "CommandRefused",
  devices,
  flatCodec<CommandRefused>({
    entity: "string",
    command: "string",
    reason: "string",
    message: "string",
  }),
);
