/**
 * "plexo/pubsub": PubSubGanglion, which connects any number of processes over TCP or Unix-domain
 * sockets.
 *
 * Each node publishes on at most one address, and subscribes to any number of other nodes, its
 * peers. On the wire it is a ZeroMQ PUB socket, plus a SUB socket for each peer. Each message has
 * two frames: topic and payload. A peer can be pyplexo or any other program that implements this
 * format. A node subscribes only to the topics that it needs locally. Ids, heartbeats,
 * confirmations and the compact form are used only between plexo peers, which recognise each other
 * by properties in the READY command.
 */

import { closeWithin } from "../../core/linger.ts";
import { type TopicPattern, topicBytesMax } from "../../core/topic.ts";
import { formatUrl, type StreamAddress } from "../../io/address.ts";
import { checkAddress } from "../../io/check-address.ts";
import { systemClock } from "../../io/clock.ts";
import type { ListenerOptions } from "../../io/listener.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { checkCount } from "../../util/checks/ranges.ts";
import { UsageError } from "../../util/errors.ts";
import type { ConnectionCallsOwner } from "../control/connection-calls.ts";
import type { ConnectionControlOwner } from "../control/connection-control.ts";
import type { WireLink } from "../wire/link.ts";
import { type PubSubOptions, pubSubOptionTable } from "./options.ts";
import { PublishingGanglion } from "./publishing-ganglion.ts";
import { RemotePublishers } from "./remote-publishers.ts";

export type { IpcAddress, StreamAddress, TcpAddress } from "../../io/address.ts";
export type { Curve } from "../curve/option.ts";
export type { StreamOptions } from "../wire/options.ts";
export type { PubSubOptions } from "./options.ts";

const publisherOptions = [
  "queue",
  "queueBytesTotalMax",
  "subscribersMax",
  "subscriptionsMax",
  "prefixBytesMax",
] as const;
const subscribersMaxDefault = 1_024;

/**
 * A brokerless publish/subscribe transport: it publishes on its own address and subscribes to its
 * peers. The constructor starts opening it; see `opened`.
 */
export class PubSubGanglion extends PublishingGanglion {
  readonly #listenerOptions: ListenerOptions;
  readonly #remotePublishers: RemotePublishers;
  readonly #subscribersMax: number;
  /** The link on which the last message arrived. */
  #lastLink: WireLink | undefined;
  #address: StreamAddress | undefined;

  /** @throws {UsageError} if an address or an option is invalid, or a peer is listed twice. */
  constructor(options: PubSubOptions = {}) {
    checkOptions("PubSubGanglion", options, pubSubOptionTable);
    const bind = options.bind && checkAddress(options.bind);
    super(options, nameOf(bind), "drop-newest");
    this.#subscribersMax = checkCount(
      "subscribersMax",
      options.subscribersMax ?? subscribersMaxDefault,
    );
    this.#address = bind;
    for (const name of bind === undefined ? publisherOptions : []) {
      if (options[name] === undefined) continue;
      this.ignoreOption(name, "it is a limit of a publisher, and this node only subscribes");
    }
    this.#listenerOptions = this.connectionOptions("PUB", options, {
      // Subscribers send only subscriptions, and the session limits their length.
      bodyBytesMax: undefined,
      connectionsMax: this.#subscribersMax,
    });
    const sourceOptions = this.connectionOptions("SUB", options, {
      // The limit applies to each frame, so it must also allow the longest topic.
      bodyBytesMax: Math.max(this.messageBytesMax, topicBytesMax),
    });
    this.#remotePublishers = new RemotePublishers(sourceOptions, {
      isItself: (link) => this.isItself(link),
      arrived: (link, topic, payload) => {
        this.#lastLink = link;
        return this.arrivedBytes(topic, payload, undefined);
      },
      arrivedCompact: (link, message) => {
        this.#lastLink = link;
        return this.arrivedNumbered(message, link.synapses, link);
      },
      malformed: (cause, link) => this.malformed(cause, link),
      failed: (cause, place) => this.connectionFailed(cause, place),
      lost: (link) => this.countLost(link),
      undelivered: (link, count) => this.countUntaken(link, count),
      controlReceived: (message, link) => this.talked(message, link),
      changed: () => this.peersChanged(),
    });
    this.#remotePublishers.add(options.peers ?? []);
    this.opening.begin(bind === undefined ? Promise.resolve() : this.#listen(bind));
  }

  /** The address of the publisher that sent the last message. */
  get remote(): string | undefined {
    return this.#lastLink?.remote;
  }

  /**
   * The address that the node publishes on; undefined if it only subscribes. After `opened`, it
   * includes the port that the operating system chose.
   */
  get address(): StreamAddress | undefined {
    return this.#address;
  }

  /**
   * Subscribes to another publisher.
   * @throws {UsageError} if the publisher is already a peer.
   * @throws {ClosedError} after `close()`.
   */
  addPeer(address: StreamAddress): void {
    this.checkOpen();
    this.#remotePublishers.add([address]);
  }

  /**
   * Unsubscribes from a publisher. Resolves when the connection is closed. If an earlier connection
   * broke before slow reactants had received all its messages, this also waits for those, for at
   * most `lingerMs`; the rest are dropped and counted as `closed`.
   * @throws {UsageError} (rejects) if the publisher is not a peer.
   * @throws {ClosedError} (rejects) after `close()`.
   */
  async removePeer(address: StreamAddress): Promise<void> {
    this.checkOpen();
    const endsMs = systemClock.nowMs() + this.lingerMs;
    await closeWithin(endsMs, (over) => this.#remotePublishers.remove(address, endsMs, over));
  }

  /** The number of currently connected peers. */
  get peerCount(): number {
    return this.#remotePublishers.connectedCount;
  }

  async #listen(address: StreamAddress): Promise<void> {
    this.#address = await this.publisher.open(address, this.#listenerOptions);
    this.rename(nameOf(this.#address));
  }

  // Sending.

  protected override get sends(): boolean {
    return this.#address !== undefined;
  }

  protected override checkSends(): void {
    super.checkSends();
    if (this.sends) return;
    throw new UsageError(`${this.name} only subscribes; to publish, give it an address to bind`);
  }

  // Subscriptions and control messages.

  protected override interestChanged(target: TopicPattern, wanted: boolean): void {
    this.#remotePublishers.setInterest(target, wanted);
  }

  /** The new node may also be one of our publishers, and the next retry may be seconds away. */
  protected override nodeConnected(): void {
    this.#remotePublishers.retryNow();
  }

  protected override links(): Iterable<WireLink> {
    return [...this.publisher.links(), ...this.#remotePublishers.allLinks()];
  }

  /** Subscribers request snapshots of kept values from their publishers, which send them back. */
  protected override talkOwner(): ConnectionControlOwner {
    const links = (): WireLink[] => [...this.publisher.links(), ...this.#remotePublishers.links()];
    const linkTo = (peerId: string): WireLink | undefined => {
      for (const link of this.publisher.links()) if (link.peerId === peerId) return link;
      for (const link of this.#remotePublishers.links()) if (link.peerId === peerId) return link;
      return undefined;
    };
    const isOpening = (): boolean => this.#remotePublishers.isOpening;
    const hasUnreachable = (): boolean => this.#remotePublishers.hasUnreachable;
    const sources = (): Iterable<WireLink> => this.#remotePublishers.links();
    return { sources, links, linkTo, isOpening, hasUnreachable };
  }

  /** Requests and replies may travel in either direction of a connection. */
  protected override callsOwner(): ConnectionCallsOwner {
    return {
      linkTo: (peerId) => {
        const subscriber = this.publisher.subscriberOf(peerId);
        if (subscriber !== undefined) return subscriber;
        const link = [...this.#remotePublishers.links()].find((each) => each.peerId === peerId);
        return link && { link, outbox: undefined };
      },
      publish: (impulse, peers) => this.publishCopy(impulse, peers),
    };
  }

  protected override inEffect(): Promise<void> {
    return this.#remotePublishers.inEffect();
  }

  // Readiness and lifecycle.

  protected override receiversMax(): number {
    return this.#subscribersMax;
  }

  protected override async shut(endsMs: number): Promise<void> {
    await this.opening.settled();
    for (const synapse of this.synapses.values()) synapse.reportUnclaimed();
    await this.linger(endsMs, async (lingerOver) => {
      const ends = [this.publisher, this.#remotePublishers];
      await Promise.all(ends.map((end) => end.close(endsMs, lingerOver)));
    });
  }

  override ref(): void {
    this.publisher.ref();
    this.#remotePublishers.ref();
  }

  override unref(): void {
    this.publisher.unref();
    this.#remotePublishers.unref();
  }
}

function nameOf(address: StreamAddress | undefined): string {
  return address === undefined ? "pubsub" : formatUrl("pubsub", address);
}
