/** An EPGM node: the sockets and state that all channels on one interface and port share. */

import { systemClock } from "../../io/clock.ts";
import { DatagramSocket } from "../../io/datagram-socket.ts";
import { randomFraction, randomUint32 } from "../../io/entropy.ts";
import { sealCryptoOf } from "../../io/epgm-crypto.ts";
import { InterfaceFilter } from "../../io/interface-filter.ts";
import { findMulticastInterface, type MulticastInterface } from "../../io/multicast-interface.ts";
import type { IncomingDatagram } from "../../protocol/epgm/datagram.ts";
import { NakRelay } from "../../protocol/epgm/nak-relay.ts";
import { readPacket } from "../../protocol/epgm/packet-reader.ts";
import { PacketSeal } from "../../protocol/epgm/sealed-packet.ts";
import { makeGsi } from "../../protocol/epgm/tsi.ts";
import { WindowPool } from "../../protocol/epgm/window-pool.ts";
import { formatIp, isMulticastIp, parseIp } from "../../protocol/ip.ts";
import { checkFunction } from "../../util/checks/arguments.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { ClosedError, type TransportError, UsageError } from "../../util/errors.ts";
import { describe } from "../../util/text/describe-value.ts";
import { type ChannelContext, EpgmChannel } from "./channel.ts";
import { type EpgmListener, epgmListenerTable } from "./listener.ts";
import {
  type ChannelCloseOptions,
  type CompleteEpgmOptions,
  checkClose,
  completeEpgmOptions,
  type EpgmChannelOptions,
  type EpgmOptions,
  epgmChannelOptionTable,
} from "./options.ts";
import { SendPacer } from "./send-pacer.ts";

/** Used to find the interface if none is named. */
export const sampleGroups = { IPv4: "239.255.0.1", IPv6: "ff15::1" } as const;

/** One network interface and one UDP port, shared by all channels of a program. */
export class EpgmNode {
  /** The network interface in use. */
  readonly interface: MulticastInterface;
  readonly #networks: InterfaceFilter;
  readonly #options: CompleteEpgmOptions;
  readonly #gsi = makeGsi(randomUint32());
  readonly #pool: WindowPool;
  readonly #pace = new SendPacer();
  readonly #sender: DatagramSocket;
  readonly #seal: PacketSeal | undefined;
  readonly #relay = new NakRelay();
  readonly #channels = new Set<EpgmChannel>();
  readonly #joining = new Set<Promise<EpgmChannel>>();
  readonly #sources = new Map<number, ((datagram: IncomingDatagram) => void) | undefined>();
  readonly #failed: (error: TransportError) => void;
  #nakSocket: Promise<DatagramSocket> | undefined;
  #closing: Promise<void> | undefined;
  #isReferenced = true;

  /**
   * @internal @param failed Called for send errors that belong to no channel.
   * @param found The interface to use, if it is already known.
   * @throws {UsageError} if an option is invalid, or the interface does not exist.
   * @throws {TransportError} if the system provides no socket, or does not list its interfaces.
   */
  static async open(
    options: EpgmOptions = {},
    failed: (error: TransportError) => void = () => {},
    found?: MulticastInterface,
  ): Promise<EpgmNode> {
    checkFunction("the listener for failures given to openEpgm", failed);
    const complete = completeEpgmOptions(options);
    const via =
      found ?? (await findMulticastInterface(options.interface, sampleGroups[complete.family]));
    // Create this before the socket, which would leak if this throws.
    const networks = new InterfaceFilter(via);
    const { hops } = complete;
    const open = (): Promise<DatagramSocket> =>
      DatagramSocket.open({ via, address: via.address, port: 0, hops, failed });
    let sender = await open();
    if (sender.port === complete.port) {
      // The socket got the NAK port. Close it only after opening another, which cannot get that
      // port.
      const first = sender;
      sender = await open().finally(() => void first.close());
    }
    return new EpgmNode(complete, via, networks, sender, failed);
  }

  private constructor(
    options: CompleteEpgmOptions,
    via: MulticastInterface,
    networks: InterfaceFilter,
    sender: DatagramSocket,
    failed: (error: TransportError) => void,
  ) {
    this.interface = via;
    this.#networks = networks;
    this.#options = options;
    this.#pool = new WindowPool(options.windowBytesMax);
    this.#seal = makeSeal(options);
    this.#sender = sender;
    this.#failed = failed;
  }

  /** How many datagrams were ignored because they came from the network of another interface. */
  get elsewhereCount(): number {
    return this.#networks.ignoredCount;
  }

  /** The open channels. */
  get channels(): Iterable<EpgmChannel> {
    return this.#channels;
  }

  /**
   * Joins a group. If the listener has no `message`, nothing is received.
   * @throws {UsageError} if `group` is not a multicast address of the node's family.
   * @throws {TransportError} if the system refuses; the message says what to do.
   */
  async join(
    group: string,
    listener: EpgmListener = {},
    options: EpgmChannelOptions = {},
  ): Promise<EpgmChannel> {
    checkOptions("join", options, epgmChannelOptionTable);
    checkOptions("join's listener", listener, epgmListenerTable);
    if (this.#closing !== undefined) throw new ClosedError("the EPGM node is closed");
    const joining = EpgmChannel.open(this.#contextFor(group), listener, options);
    this.#joining.add(joining);
    try {
      const channel = await joining;
      this.#channels.add(channel);
      if (!this.#isReferenced) channel.unref();
      return channel;
    } finally {
      this.#joining.delete(joining);
    }
  }

  /** Keeps the process alive while the node or one of its channels is open; the default. */
  ref(): void {
    this.#isReferenced = true;
    this.#sender.ref();
    void this.#nakSocket?.then((socket) => socket.ref(), ignoreError);
    for (const channel of this.#channels) channel.ref();
  }

  /**
   * Lets the process exit while the node is open. Applies to all its channels, also future ones.
   */
  unref(): void {
    this.#isReferenced = false;
    this.#sender.unref();
    void this.#nakSocket?.then((socket) => socket.unref(), ignoreError);
    for (const channel of this.#channels) channel.unref();
  }

  /**
   * Closes all channels, as their own `close` does, and the sockets.
   * @throws {UsageError} if an option is invalid.
   */
  async close(options: ChannelCloseOptions = {}): Promise<void> {
    checkClose(options);
    const channelsClosed = this.#closeChannels(options);
    this.#closing ??= this.#close(channelsClosed);
    await this.#closing;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  async #closeChannels(options: ChannelCloseOptions): Promise<void> {
    await Promise.allSettled(this.#joining);
    await Promise.all([...this.#channels].map((channel) => channel.close(options)));
  }

  async #close(channelsClosed: Promise<void>): Promise<void> {
    await channelsClosed;
    const nakSocket = await this.#nakSocket?.catch(() => undefined);
    await nakSocket?.close();
    await this.#sender.close();
  }

  #contextFor(group: string): ChannelContext {
    return {
      group,
      groupBytes: this.#bytesOf(group),
      via: this.interface,
      networks: this.#networks,
      options: this.#options,
      gsi: this.#gsi,
      pool: this.#pool,
      pace: this.#pace,
      random: randomFraction,
      sender: this.#sender,
      makeSeal: () => makeSeal(this.#options),
      takePort: () => this.#takePort(),
      openSource: async (port, receive) => {
        this.#sources.set(port, receive);
        await this.#openNakSocket();
      },
      forgetPort: (port) => this.#sources.delete(port),
      channelClosed: (channel) => this.#channels.delete(channel),
    };
  }

  /** Never returns the UDP port: receivers use that to tell upstream from downstream packets. */
  #takePort(): number {
    for (;;) {
      const port = 1 + (randomUint32() % 65_535);
      if (port === this.#options.port || this.#sources.has(port)) continue;
      this.#sources.set(port, undefined);
      return port;
    }
  }

  /** Bound to the address that SPMs announce, so that it gets all NAKs sent there. */
  async #openNakSocket(): Promise<void> {
    this.#nakSocket ??= DatagramSocket.open({
      via: this.interface,
      address: this.interface.address,
      port: this.#options.port,
      receive: (bytes, from) => this.#receiveUnicast({ bytes, from }),
      failed: this.#failed,
    });
    try {
      const socket = await this.#nakSocket;
      if (!this.#isReferenced) socket.unref();
    } catch (error) {
      this.#nakSocket = undefined;
      throw error;
    }
  }

  #receiveUnicast({ bytes, from }: IncomingDatagram): void {
    const opened = this.#seal?.open(bytes) ?? bytes;
    if (typeof opened === "string") return;
    const packet = readPacket(opened);
    if (packet.kind !== "nak" && packet.kind !== "spmr") return;
    if (packet.tsi.gsi === this.#gsi) {
      this.#sources.get(packet.tsi.port)?.({ bytes: opened, from });
    } else if (packet.kind === "nak" && this.#relay.shouldForward(packet, systemClock.nowMs())) {
      this.#sender.send(bytes, formatIp(packet.group), this.#options.port);
    }
  }

  /** @throws {UsageError} unless it is a group of the node's family. */
  #bytesOf(group: string): Uint8Array {
    const bytes = typeof group === "string" ? parseIp(group) : undefined;
    const byteCount = this.#options.family === "IPv4" ? 4 : 16;
    if (bytes?.length === byteCount && isMulticastIp(bytes)) return bytes;
    throw new UsageError(
      `${describe(group)} is not an ${this.#options.family} multicast address, such as ${sampleGroups[this.#options.family]}`,
      { details: { group, family: this.#options.family } },
    );
  }
}

/** Ignores an error that the callers waiting for the socket already get. */
function ignoreError(): void {}

function makeSeal({ groupKey }: CompleteEpgmOptions): PacketSeal | undefined {
  return groupKey === undefined ? undefined : new PacketSeal(sealCryptoOf(groupKey));
}
