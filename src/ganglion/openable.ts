/**
 * The table of transports that `openGanglion` can open by URL, and that the `plexo` command offers.
 */
import { meshUrls } from "./mesh/url.ts";
import { mqttUrls } from "./mqtt/url.ts";
import { multicastUrls } from "./multicast/url.ts";
import { natsUrls } from "./nats/url.ts";
import { pairUrls } from "./pair/url.ts";
import { pubSubUrls } from "./pubsub/url.ts";
import { schemeOf, type UrlTraits } from "./url.ts";
import { webSocketUrls } from "./websocket/url.ts";

export type { OpenMeshOptions } from "./mesh/url.ts";
export type { OpenMqttOptions } from "./mqtt/url.ts";
export type { OpenMulticastOptions } from "./multicast/url.ts";
export type { OpenNatsOptions } from "./nats/url.ts";
export type { OpenPairOptions } from "./pair/url.ts";
export type { OpenPubSubOptions } from "./pubsub/url.ts";
export { type UrlListener, withoutParameter } from "./url.ts";
export type { OpenWebSocketOptions } from "./websocket/url.ts";

/** The URL support of each transport. */
export const openable: readonly [
  typeof meshUrls,
  typeof multicastUrls,
  typeof mqttUrls,
  typeof natsUrls,
  typeof pairUrls,
  typeof pubSubUrls,
  typeof webSocketUrls,
] = [meshUrls, multicastUrls, mqttUrls, natsUrls, pairUrls, pubSubUrls, webSocketUrls];

/** The traits of the transport that has the scheme of `url`; none for an unknown scheme. */
export function traitsOf(url: string): UrlTraits {
  const scheme = schemeOf(url);
  return openable.find(({ schemes }) => schemes.some((each) => each === scheme)) ?? {};
}
