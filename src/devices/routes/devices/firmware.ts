/** What plexo knows about the devices of the included routes, beyond the routes themselves. */

import type { Message } from "../../discovery/definition.ts";
import type { Route } from "../route.ts";
import type { IncomingRoute } from "../route-in.ts";
import type { Captures } from "../topic-template.ts";

export type Family = "tasmota" | "shelly" | "ispindel";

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
  readonly routes: readonly Route[];
  /** Routes that only the option `devices` runs. */
  readonly furtherRoutes?: readonly IncomingRoute[];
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

const firmwares = new WeakMap<Route, Firmware>();

/** Returns the firmware's routes, for which `firmwareOf` then finds it. */
export function routesOfFirmware(firmware: Firmware): Route[] {
  for (const route of [...firmware.routes, ...(firmware.furtherRoutes ?? [])])
    firmwares.set(route, firmware);
  return [...firmware.routes];
}

/** Undefined for a program's own route. */
export function firmwareOf(route: Route): Firmware | undefined {
  return firmwares.get(route);
}

/** Whether a device's text can be a probe's id, and so a part of a key. */
export function isProbeId(id: unknown): id is string {
  return typeof id === "string" && /^\w{1,32}$/.test(id);
}
