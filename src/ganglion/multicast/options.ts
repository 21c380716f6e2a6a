/**
 * The options of a multicast node. They have their own file because `index.ts` loads socket
 * modules.
 */

import { type QueueOptions, queueOptionTable } from "../../core/queue.ts";
import type { OptionTable } from "../../util/checks/options.ts";
import { type GanglionOptions, ganglionOptionTable } from "../options.ts";

/** Options of a multicast node. All are optional. */
export interface MulticastOptions extends GanglionOptions {
  /** The range of group addresses for types; the same on all nodes. Default: `239.255.0.0/16`. */
  readonly network?: string | undefined;
  /** The UDP port of all groups; the same on all nodes. Default: 5560. */
  readonly port?: number | undefined;
  /**
   * The network interface, by name or address. Default: with a key or `open`, the one with a route to
   * multicast groups; otherwise loopback. While a named interface is down, the node uses loopback.
   */
  readonly interface?: string | undefined;
  /** The TTL: how many routers a packet may pass, plus one. Default: 1, the local network only. */
  readonly hops?: number | undefined;
  /** Maximum rate of each type in bit/s, including retransmissions. Default: 100,000,000. */
  readonly bitsPerSecond?: number | undefined;
  /** @internal Interval between heartbeats. Default: 1,000 ms; with more than 100 nodes, 10 ms per node. */
  readonly heartbeatIntervalMs?: number | undefined;
  /**
   * A key of at least 32 random bytes, shared by all nodes. It encrypts and authenticates all
   * traffic, and lets the node reach other machines. Default: the key in the file that the environment
   * variable `PLEXO_KEY` names.
   */
  readonly groupKey?: Uint8Array | undefined;
  /** True to reach other machines without a key. Any host on the network can then join. Default: false. */
  readonly open?: boolean | undefined;
  /**
   * Holds the messages of each type while it has no address or its rate limit is reached. Default:
   * 1000 messages, policy `block`.
   */
  readonly queue?: QueueOptions | undefined;
  /**
   * Maximum number of bytes in `queue`. The same limit applies to the messages of waiting senders
   * with `block`, and to received messages that wait for a slow reactant. A single message is
   * accepted whatever its length. Default: 64 MiB for each type.
   */
  readonly queueBytesMax?: number | undefined;
  /**
   * Maximum size of a message, in both directions. Its decoded value can take 20 to 160 times as much
   * memory. Default: 16 MiB.
   */
  readonly messageBytesMax?: number | undefined;
  /** How many sent bytes are kept for retransmission. Default: 64 MiB. */
  readonly windowBytesMax?: number | undefined;
  /** How long a closing node answers NAKs (retransmission requests). Default: 1,000 ms. */
  readonly graceMs?: number | undefined;
}

/** All options that are not part of a URL. */
export const multicastLimitTable: OptionTable<
  Omit<MulticastOptions, "network" | "port" | "interface">
> = {
  ...ganglionOptionTable,
  hops: "a number",
  bitsPerSecond: "a number",
  heartbeatIntervalMs: "a number",
  groupKey: "a Uint8Array",
  open: "a boolean",
  queue: queueOptionTable,
  queueBytesMax: "a number",
  messageBytesMax: "a number",
  windowBytesMax: "a number",
  graceMs: "a number",
};

export const multicastOptionTable: OptionTable<MulticastOptions> = {
  ...multicastLimitTable,
  network: "a string",
  port: "a number",
  interface: "a string",
};
