/** Opens a connection of its own to an MQTT broker, for code that needs a will. */

import { type Incident, reportUnhandled } from "../../core/incident.ts";
import { closeWithin } from "../../core/linger.ts";
import type { Broker } from "../../devices/host.ts";
import { schemeOf, urlError } from "../../ganglion/url.ts";
import { systemClock } from "../../io/clock.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { UsageError } from "../../util/errors.ts";
import { linkOptionsOf, type Will } from "./client-options.ts";
import { MqttLink } from "./link.ts";
import { LinkBroker } from "./link-broker.ts";
import { connectionOptionTable, type MqttConnectionOptions } from "./options.ts";
import { isTopicName } from "./topics.ts";
import { withMqttUrl } from "./url.ts";

export interface OpenBrokerOptions extends MqttConnectionOptions {
  readonly will?: Will | undefined;
  /** Receives lost connections and refused subscriptions. Default: they are process warnings. */
  readonly report?: ((incident: Incident) => void) | undefined;
}

const lingerMs = 2_000;

/**
 * Resolves when connected, with MQTT 5 or else 3.1.1. After `close`, the broker discards the will.
 * @throws {UsageError} (rejects) if the URL or an option is invalid.
 * @throws {TransportError} (rejects) if the broker cannot be reached, or refuses.
 */
export async function openBroker(
  url: string,
  { will, report = reportUnhandled, ...options }: OpenBrokerOptions = {},
): Promise<Broker & { close(): Promise<void> }> {
  if (!/^mqtts?$/.test(schemeOf(url)))
    throw urlError(url, "it must begin with mqtt:// or mqtts://");
  checkOptions<MqttConnectionOptions>("the MQTT connection", options, connectionOptionTable);
  if (will !== undefined && !isTopicName(will.topic)) {
    throw new UsageError(`${JSON.stringify(will.topic)} is not a valid MQTT topic name for a will`);
  }
  const link: MqttLink = new MqttLink(linkOptionsOf(withMqttUrl(url, options), will), {
    connected: () => broker.connectionChanged(),
    disconnected: () => broker.connectionChanged(),
    writable: () => broker.flush(),
    report,
  });
  const broker = new LinkBroker(link, report);
  await link.open();
  const close = (): Promise<void> =>
    closeWithin(systemClock.nowMs() + lingerMs, async (lingerOver) => {
      await Promise.race([broker.passed(), lingerOver]);
      await link.close(lingerOver);
    });
  return Object.assign(broker, { close });
}
