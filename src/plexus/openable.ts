/**
 * The table of transports that `openGanglion` can open by URL, and that the `plexo` command offers.
 */

import { mqttUrls } from "../brokers/mqtt/url.ts";
import { natsUrls } from "../brokers/nats/url.ts";
import { meshUrls } from "../ganglion/mesh/url.ts";
import { multicastUrls } from "../ganglion/multicast/url.ts";
import { pairUrls } from "../ganglion/pair/url.ts";
import { pubSubUrls } from "../ganglion/pubsub/url.ts";
import { schemeOf, type UrlTraits } from "../ganglion/url.ts";
import { webSocketUrls } from "../ganglion/websocket/url.ts";

export type { OpenMqttOptions } from "../brokers/mqtt/url.ts";
export type { OpenNatsOptions } from "../brokers/nats/url.ts";
export type { OpenMeshOptions } from "../ganglion/mesh/url.ts";
export type { OpenMulticastOptions } from "../ganglion/multicast/url.ts";
export type { OpenPairOptions } from "../ganglion/pair/url.ts";
export type { OpenPubSubOptions } from "../ganglion/pubsub/url.ts";
export { type UrlListener, withoutParameter } from "../ganglion/url.ts";
export type { OpenWebSocketOptions } from "../ganglion/websocket/url.ts";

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
