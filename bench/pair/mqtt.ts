/** MQTT.js through a broker between the two ends, with the topics and properties that plexo uses. */
import { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import { connectAsync } from "mqtt";
import type { PairEnd, PairRival } from "./rival.ts";

const out = "dev/plexo/bench/RawOut/bytes";
const back = "dev/plexo/bench/RawBack/bytes";
/** At QoS 0, the sender waits for the socket after this many messages. MQTT.js has no limit. */
const batchCount = 1_000;

export function mqttJs(qos: 0 | 1): PairRival {
  return {
    listen: async (port, payloadBytes) => ({
      end: await open(port, qos, [back, out], payloadBytes),
      port,
    }),
    connect: (port, payloadBytes) => open(port, qos, [out, back], payloadBytes),
  };
}

async function open(
  port: number,
  qos: 0 | 1,
  [sends, takes]: readonly [string, string],
  payloadBytes: number,
): Promise<PairEnd> {
  const client = await connectAsync({ host: "127.0.0.1", port, protocolVersion: 5 });
  // "as": the URL has no other protocol than TCP.
  (client.stream as Socket).setNoDelay(true);
  const inFlightMax = client.serverProperties?.receiveMaximum ?? batchCount;
  const payload = Buffer.alloc(payloadBytes);
  let count = 0;
  let inFlightCount = 0;
  let resume = (): void => {};
  const acknowledged = (): void => {
    inFlightCount -= 1;
    resume();
  };
  return {
    awaitsEach: true,
    send() {
      const id = `8899aabbccddeeff${(count++).toString(16).padStart(16, "0")}00`;
      const properties = { userProperties: { "Plexo-Id": id, "Plexo-Topic-Hash": "0badcafe" } };
      if (qos === 0 && count % batchCount === 0) {
        return client.publishAsync(sends, payload, { properties }).then(() => {});
      }
      client.publish(sends, payload, { qos, properties }, qos === 1 ? acknowledged : undefined);
      if (qos === 0 || ++inFlightCount < inFlightMax) return undefined;
      return new Promise((resolve) => {
        resume = resolve;
      });
    },
    async receive(onPayload) {
      client.on("message", (_topic, bytes) => onPayload(bytes));
      await client.subscribeAsync(takes, {
        qos,
        nl: true,
        properties: { subscriptionIdentifier: 256 },
      });
    },
    close: () => client.endAsync(),
  };
}
