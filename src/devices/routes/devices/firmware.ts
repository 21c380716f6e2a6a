/** What the option `devices` knows about a firmware: its routes, its commands and its status requests. */

import { wrongArgument } from "../../../util/checks/arguments.ts";
import type { Message } from "../../discovery/definition.ts";
import { Flag, Reading } from "../../discovery/types.ts";
import { IncomingRoute, type RouteInOptions } from "../route-in.ts";
import { type Captures, TopicTemplate } from "../topic-template.ts";

export type Family = "tasmota" | "shelly" | "ispindel";

/** One number that a device measures. */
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

export interface RelayState {
  readonly device: string;
  /** Tasmota counts from 1, and Shelly from 0. */
  readonly channel: number;
  readonly isOn: boolean;
}

/** A message on the topic of one of a firmware's routes. */
export interface FirmwareMessage {
  readonly captures: Captures;
  readonly payload: unknown;
}

/** How devices are asked for their state. The firmware's routes read the replies. */
export interface StatusProtocol {
  /** Empty for a device that must not be asked. */
  requestsOf(device: string): readonly Message[];
  /** Present if devices may report only changes, and so are asked regularly: what a user checks if one does not reply. */
  readonly repeated?: { readonly remedy: string };
  /** Present if devices of other kinds may have the same topics, and could take a request as a command. */
  readonly identification?: {
    isNameProof(device: string): boolean;
    isMessageProof(message: FirmwareMessage): boolean;
    /** Only this firmware subscribes to its topic. Each device replies with a message that is proof. */
    readonly broadcast: Message;
  };
}

/** One firmware, with the topics that the user has chosen for it. */
export interface Firmware {
  readonly family: Family;
  readonly routes: readonly IncomingRoute[];
  /** The messages that switch a relay. @throws {UsageError} if the name does not fit into a topic. */
  readonly commandsOf?: (relay: RelayState) => readonly Message[];
  readonly status?: StatusProtocol;
  /** Whether a message has all relays of its device. Without it, a device replies with a message for each. */
  readonly listsRelays?: (message: FirmwareMessage) => boolean;
  readonly probes?: {
    /** Matches the sensors whose name is only a position on the 1-Wire bus. */
    readonly numbered: RegExp;
    /** Maps those sensors to names that follow their probes, such as `DS18B20-00000566CC39`. */
    namesIn(message: FirmwareMessage): ReadonlyMap<string, string>;
  };
}

export interface FirmwareRouteOptions<T, Topic extends string> extends RouteInOptions<T> {
  readonly readAll: (payload: unknown, captures: Captures<Topic>) => readonly T[];
}

/** Its values become entities: mostly `Reading`, and `Flag` for contacts. */
export function sensorRoute<Topic extends string>(
  topic: Topic,
  options: FirmwareRouteOptions<SensorReading, Topic>,
): IncomingRoute {
  return new IncomingRoute(topic, Reading, options);
}

export function relayRoute<Topic extends string>(
  topic: Topic,
  options: FirmwareRouteOptions<RelayState, Topic>,
): IncomingRoute {
  return new IncomingRoute(topic, Flag, options);
}

/**
 * Returns the first levels of a firmware's topics, without a final slash.
 * @throws {UsageError} unless they have exactly the placeholders of `example`.
 */
export function checkLevels(option: string, given: string, example: string): string {
  const what = `an element of ${option}`;
  const { names, hasWildcard } = new TopicTemplate(given, what);
  const needed = new TopicTemplate(example, what).names;
  const fits =
    names.length === needed.length && needed.every((name) => given.includes(`{${name}}`));
  if (fits && !hasWildcard) return given.replace(/\/$/, "");
  const placeholders = needed.map((name) => `{${name}}`).join(" and ");
  throw wrongArgument(what, given, `a topic with ${placeholders}, such as ${example}`);
}

/** Whether a device's text can be a probe's id, and so a part of a key. */
export function isProbeId(id: unknown): id is string {
  return typeof id === "string" && /^\w{1,32}$/.test(id);
}
