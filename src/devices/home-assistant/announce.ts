/** `announce`: checks its arguments, connects to the broker and starts an announcer. */

import { openBroker } from "../../brokers/mqtt/open-broker.ts";
import { connectionOptionTable } from "../../brokers/mqtt/options.ts";
import type { Incident } from "../../core/incident.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { hasFunctions, wrongArgument } from "../../util/checks/arguments.ts";
import { checkOptions, type OptionTable } from "../../util/checks/options.ts";
import { checkMilliseconds } from "../../util/checks/ranges.ts";
import { UsageError } from "../../util/errors.ts";
import type { Announcement } from "./announcement.ts";
import { Announcer } from "./announcer.ts";
import { DeviceType } from "./device-type.ts";
import type { AnnounceOptions, AnyAnnouncedType } from "./options.ts";
import { deviceIdOf, Topics } from "./topics.ts";

/** The options without their type parameter. */
type AnyOptions = Omit<AnnounceOptions, "types"> & { readonly types: readonly unknown[] };

const optionTable: OptionTable<AnyOptions> = {
  id: "a string",
  types: "an array",
  discoveryPrefix: "a string",
  sweepAfterMs: "a number",
  ...connectionOptionTable,
};

/**
 * Shows kept types in Home Assistant, through its MQTT broker. Each key becomes a device, and each
 * field an entity. Resolves when the broker has the current devices.
 *
 * ```ts
 * await announce(plexus, "mqtt://broker", {
 *   id: "cellar",
 *   types: [{ state: Tank, fields: { celsius: { unit: "°C" } }, commands: { target: SetPoint } }],
 * });
 * ```
 * @throws {UsageError} (rejects) if an option is invalid, or Home Assistant would reject it.
 * @throws {TransportError} (rejects) if the broker cannot be reached, or refuses the login or a message.
 */
export async function announce<Types extends readonly unknown[]>(
  plexus: Plexus,
  url: string,
  options: AnnounceOptions<Types>,
): Promise<Announcement> {
  if (!hasFunctions(plexus, ["state", "transmit"])) {
    throw wrongArgument("the plexus given to announce", plexus, "a Plexus");
  }
  checkOptions<AnyOptions>("announce", options, optionTable);
  const {
    id,
    types,
    discoveryPrefix = "homeassistant",
    sweepAfterMs = 30_000,
    ...connection
  } = { ...options };
  if (typeof id !== "string" || !/^[\w-]{1,100}$/.test(id)) {
    throw wrongArgument("the option id of announce", id, "up to 100 letters, digits, _ and -");
  }
  if (!/^[\w.-]+(\/[\w.-]+)*$/.test(discoveryPrefix)) {
    throw wrongArgument("the option discoveryPrefix", discoveryPrefix, "an MQTT topic");
  }
  checkMilliseconds("sweepAfterMs", sweepAfterMs);
  const deviceTypes = deviceTypesOf(types);
  const topics = new Topics(id, discoveryPrefix);
  const will = { topic: topics.status, payload: new TextEncoder().encode("offline"), retain: true };
  const report = (incident: Incident): void =>
    plexus.report({ ganglion: `home-assistant:${id}`, ...incident });
  const broker = await openBroker(url, { ...connection, will, report });
  const announcer = new Announcer(plexus, broker, topics, report);
  try {
    await announcer.start(deviceTypes, sweepAfterMs);
  } catch (cause) {
    await announcer.close();
    throw cause;
  }
  return announcer;
}

function deviceTypesOf(types: unknown): readonly DeviceType[] {
  if (!Array.isArray(types)) {
    throw wrongArgument("the option types of announce", types, "an array: [{ state: neuron }]");
  }
  const seen = new Set<string>();
  return types.map((options: AnyAnnouncedType) => {
    const type = new DeviceType(options);
    const id = deviceIdOf(type.neuron, "");
    if (seen.has(id)) throw new UsageError(`announce was given ${type.neuron.name} twice`);
    seen.add(id);
    return type;
  });
}
