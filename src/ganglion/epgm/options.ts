/** The options of an EPGM node and its channels, with their defaults. */

import type { QueueOptions } from "../../core/queue.ts";
import { queueOptionTable } from "../../core/queue.ts";
import { checkChoice } from "../../util/checks/choice.ts";
import { checkOptions, type OptionTable } from "../../util/checks/options.ts";
import { checkCount, checkMilliseconds, checkRange } from "../../util/checks/ranges.ts";
import { UsageError } from "../../util/errors.ts";

/** Options of a node. */
export interface EpgmOptions {
  /** The UDP port of all groups. Default: 5560. */
  readonly port?: number | undefined;
  /**
   * The network interface, by name or address. Default: with `groupKey` or `open`, the one with a route to
   * multicast groups; otherwise loopback.
   */
  readonly interface?: string | undefined;
  /** Default: "IPv4". */
  readonly family?: "IPv4" | "IPv6" | undefined;
  /** The TTL: how many routers a packet may pass, plus one. Default: 1, the local network only. */
  readonly hops?: number | undefined;
  /** Maximum rate of each channel in bit/s, including retransmissions. Default: 100,000,000. */
  readonly bitsPerSecond?: number | undefined;
  /** Maximum UDP payload. Default: 1,452, which fits Ethernet and every libzmq receiver. */
  readonly datagramBytesMax?: number | undefined;
  /** Longer messages are neither sent nor received. Default: 16 MiB. */
  readonly messageBytesMax?: number | undefined;
  /** How many sent bytes all channels together keep for retransmission. Default: 64 MiB. */
  readonly windowBytesMax?: number | undefined;
  /**
   * A key of at least 32 random bytes, shared by all members of a group. It encrypts and
   * authenticates every packet; other packets are ignored. libzmq cannot join such a group.
   */
  readonly groupKey?: Uint8Array | undefined;
  /** True to reach other machines without a key. Any host on the network can then join. Default: false. */
  readonly open?: boolean | undefined;
  /** How long a closing channel answers NAKs (retransmission requests). Default: 1,000 ms. */
  readonly graceMs?: number | undefined;
}

export const epgmOptionTable: OptionTable<EpgmOptions> = {
  port: "a number",
  interface: "a string",
  family: "a string",
  hops: "a number",
  bitsPerSecond: "a number",
  datagramBytesMax: "a number",
  messageBytesMax: "a number",
  windowBytesMax: "a number",
  groupKey: "a Uint8Array",
  open: "a boolean",
  graceMs: "a number",
};

/** Options of a channel. */
export interface EpgmChannelOptions {
  /** Holds messages that wait to be sent. Default: 1,000 messages, policy `block`. */
  readonly queue?: QueueOptions | undefined;
  /**
   * The age in ms at which data becomes useless: after an interruption, older data is neither
   * requested nor awaited. By default, and always with libzmq sources, the receiver requests
   * everything that the source still has.
   */
  readonly staleMs?: number | undefined;
  /** Longer messages are neither sent nor received. Default: the node's. */
  readonly messageBytesMax?: number | undefined;
}

/** Options of `close`. */
export interface ChannelCloseOptions {
  /** The total time limit. Messages not sent by then are dropped. Default: 10,000 ms. */
  readonly lingerMs?: number | undefined;
  /** How long to answer NAKs after everything is sent. Default: the node's `graceMs`. */
  readonly graceMs?: number | undefined;
}

const channelCloseOptionTable: OptionTable<ChannelCloseOptions> = {
  lingerMs: "a number",
  graceMs: "a number",
};

/** @throws {UsageError} */
export function checkClose(options: ChannelCloseOptions): void {
  checkOptions("close", options, channelCloseOptionTable);
  if (options.lingerMs !== undefined) checkMilliseconds("lingerMs", options.lingerMs);
  if (options.graceMs !== undefined) checkMilliseconds("graceMs", options.graceMs);
}

export const epgmChannelOptionTable: OptionTable<EpgmChannelOptions> = {
  queue: queueOptionTable,
  staleMs: "a number",
  messageBytesMax: "a number",
};

export type CompleteEpgmOptions = {
  readonly [Name in Exclude<keyof EpgmOptions, "interface" | "groupKey" | "open">]-?: NonNullable<
    EpgmOptions[Name]
  >;
} & { readonly groupKey: Uint8Array | undefined };

const groupKeyBytesMin = 32;

/** With a lower rate, a second would not be enough for one packet (libzmq's own limit). */
const bitsPerSecondMin = 12_000;

/** The header of a data packet, an offset, and at least some bytes of a message. */
const datagramBytesMin = 128;

/** The limit of UDP over IPv4. */
const datagramBytesLimit = 65_507;

/** @throws {UsageError} if an option is out of its range. */
export function completeEpgmOptions(options: EpgmOptions): CompleteEpgmOptions {
  const complete: CompleteEpgmOptions = {
    port: options.port ?? 5560,
    family: checkChoice("family", options.family ?? "IPv4", ["IPv4", "IPv6"]),
    hops: checkRange("hops", options.hops ?? 1, 1, 255),
    bitsPerSecond: options.bitsPerSecond ?? 100_000_000,
    datagramBytesMax: checkRange(
      "datagramBytesMax",
      options.datagramBytesMax ?? 1_452,
      datagramBytesMin,
      datagramBytesLimit,
    ),
    messageBytesMax: checkCount("messageBytesMax", options.messageBytesMax ?? 16 * 2 ** 20),
    windowBytesMax: checkCount("windowBytesMax", options.windowBytesMax ?? 64 * 2 ** 20),
    graceMs: checkMilliseconds("graceMs", options.graceMs ?? 1_000),
    groupKey: checkGroupKey(options.groupKey),
  };
  checkRange("port", complete.port, 1, 65_535);
  if (!(complete.bitsPerSecond >= bitsPerSecondMin)) {
    throw new UsageError(
      `bitsPerSecond is ${complete.bitsPerSecond}; give at least ${bitsPerSecondMin}`,
      { details: { bitsPerSecond: complete.bitsPerSecond, bitsPerSecondMin } },
    );
  }
  return complete;
}

function checkGroupKey(key: Uint8Array | undefined): Uint8Array | undefined {
  if (key === undefined) return undefined;
  const byteCount = key instanceof Uint8Array ? key.length : 0;
  // No error shows the key itself.
  if (byteCount >= groupKeyBytesMin) return key.slice();
  throw new UsageError(
    `groupKey has ${byteCount} bytes; give a Uint8Array of at least ${groupKeyBytesMin} random ones`,
    { details: { byteCount, groupKeyBytesMin } },
  );
}
