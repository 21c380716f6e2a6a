/** A program whose connection can be cut, while the broker keeps its retained messages. */
import { onTestFinished } from "vitest";
import type { OpenMqttOptions } from "../../../src/index.ts";
import { openGanglion } from "../../../src/index.ts";
import type { Mosquitto } from "../../support/mosquitto.ts";
import { Relay } from "../../support/relay.ts";
import { quietPlexus } from "../../support/wired.ts";

export async function joinByRelay({ port }: Mosquitto, options: OpenMqttOptions) {
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  const target = { host: "127.0.0.1", port };
  relay.target = target;
  const url = `mqtt://127.0.0.1:${relay.address.port}` as const;
  const ganglion = await openGanglion(url, { retryMinMs: 10, retryMaxMs: 50, ...options });
  return {
    plexus: quietPlexus({ ganglia: [ganglion] }),
    outage: async (during: () => Promise<unknown>): Promise<void> => {
      relay.target = undefined;
      relay.cut();
      await during();
      relay.target = target;
    },
  };
}
