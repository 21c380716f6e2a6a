/** The options of a pub/sub node. They have their own file because `index.ts` loads sockets. */

import { type QueueOptions, queueOptionTable } from "../../core/queue.ts";
import type { StreamAddress } from "../../io/address.ts";
import type { OptionTable } from "../../util/checks/options.ts";
import { type StreamOptions, streamAddressTable, streamOptionTable } from "../wire/options.ts";

/** Options of a pub/sub node. */
export interface PubSubOptions extends StreamOptions {
  /**
   * The address to publish on. Port 0 selects any free port. Without it the node only subscribes.
   */
  readonly bind?: StreamAddress | undefined;
  /** The publishers to subscribe to, which may start later. */
  readonly peers?: readonly StreamAddress[] | undefined;
  /**
   * The send queue of each subscriber. Default: 1000 messages, policy `drop-newest`, so that a slow
   * subscriber delays neither the publisher nor other subscribers.
   */
  readonly queue?: QueueOptions | undefined;
  /**
   * Maximum number of bytes queued for all subscribers together; a message queued for several
   * counts once. Beyond this limit the slowest subscribers are disconnected. Default: 256 MiB, or
   * 16 times `queueBytesMax` if that is more.
   */
  readonly queueBytesTotalMax?: number | undefined;
  /** Maximum number of subscribers, including connections in their handshake. Default: 1,024. */
  readonly subscribersMax?: number | undefined;
  /** Maximum number of topics and prefixes per subscriber. Default: 65,536. */
  readonly subscriptionsMax?: number | undefined;
  /** Maximum total size in bytes of one subscriber's topics and prefixes. Default: 4 MiB. */
  readonly prefixBytesMax?: number | undefined;
}

/** All options but the addresses. */
export const pubSubLimitTable: OptionTable<Omit<PubSubOptions, "bind" | "peers">> = {
  ...streamOptionTable,
  queue: queueOptionTable,
  queueBytesTotalMax: "a number",
  subscribersMax: "a number",
  subscriptionsMax: "a number",
  prefixBytesMax: "a number",
};

export const pubSubOptionTable: OptionTable<PubSubOptions> = {
  bind: streamAddressTable,
  peers: "an array",
  ...pubSubLimitTable,
};
