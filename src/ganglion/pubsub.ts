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

import type { Impulse } from "../core/impulse.ts";
import type { Neuron } from "../core/neuron.ts";
import { completeQueueOptions, type Patience } from "../core/queue.ts";
import { type TopicPattern, topicBytesMax } from "../core/topic.ts";
import { formatUrl, type StreamAddress } from "../io/address.ts";
import { checkAddress } from "../io/check-address.ts";
import { systemClock } from "../io/clock.ts";
import { checkOptions } from "../util/checks/options.ts";
import { checkCount } from "../util/checks/ranges.ts";
import { UsageError } from "../util/errors.ts";
import type { Wait } from "../util/waiting/wait.ts";
import type { ConnectionCallsOwner } from "./control/connection-calls.ts";
import type { ConnectionControlOwner } from "./control/connection-control.ts";
import { closeWithin } from "./linger.ts";
import { type PubSubOptions, pubSubOptionTable } from "./pubsub/options.ts";
import { Publisher } from "./pubsub/publisher.ts";
import { RemotePublishers } from "./pubsub/remote-publishers.ts";
import { PubSubSynapse, type Subscriber } from "./pubsub/synapse.ts";
import type { WireLink } from "./wire/link.ts";
import { SocketGanglion } from "./wire/socket-ganglion.ts";

export type { IpcAddress, StreamAddress, TcpAddress } from "../io/address.ts";
export type { Curve } from "./curve/option.ts";
export type { PubSubOptions } from "./pubsub/options.ts";
export type { StreamOptions } from "./wire/options.ts";

const queueBytesMaxDefault = 16 * 1024 * 1024;
const queueBytesTotalMaxDefault = 256 * 1024 * 1024;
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
export class PubSubGanglion extends SocketGanglion<PubSubSynapse> {
  readonly #publisher: Publisher;
  readonly #remotePublishers: RemotePublishers;
  readonly #subscribersMax: number;
  /** The link on which the last message arrived. */
  #lastLink: WireLink | undefined;
  #address: StreamAddress | undefined;

  /** @throws {UsageError} if an address or an option is invalid, or a peer is listed twice. */
  constructor(options: PubSubOptions = {}) {
    checkOptions("PubSubGanglion", options, pubSubOptionTable);
    const bind = options.bind && checkAddress(options.bind);
    super(options, nameOf(bind));
    const { subscribersMax, subscriptionsMax, prefixBytesMax, queue } = options;
    const { queueBytesMax = queueBytesMaxDefault, queueBytesTotalMax } = options;
    if (queueBytesTotalMax !== undefined) checkCount("queueBytesTotalMax", queueBytesTotalMax);
    this.#subscribersMax = checkCount("subscribersMax", subscribersMax ?? subscribersMaxDefault);
    this.#address = bind;
    for (const name of bind === undefined ? publisherOptions : []) {
      if (options[name] === undefined) continue;
      this.ignoreOption(name, "it is a limit of a publisher, and this node only subscribes");
    }
    this.#publisher = new Publisher(
      {
        queue: completeQueueOptions({ ...queue, policy: queue?.policy ?? "drop-newest" }),
        queueBytesMax,
        queueBytesTotalMax:
          queueBytesTotalMax ?? Math.max(queueBytesTotalMaxDefault, 16 * queueBytesMax),
        limits: { subscriptionsMax, prefixBytesMax },
        listener: this.connectionOptions("PUB", options, {
          // Subscribers send only subscriptions, and the session limits their length.
          bodyBytesMax: undefined,
          connectionsMax: this.#subscribersMax,
        }),
      },
      {
        subscribersChanged: () => this.readinessChanged(),
        linksChanged: () => this.peersChanged(),
        // The new node may also be one of our publishers, and the next retry may be seconds away.
        nodeConnected: () => this.#remotePublishers.retryNow(),
        malformed: (cause, link) => this.malformed(cause, link),
        failed: (cause, place) => this.listenerFailed(cause, place),
        controlReceived: (message, link) => this.talked(message, link),
        lost: (link) => this.countLost(link),
      },
    );
    const sourceOptions = this.connectionOptions("SUB", options, {
      // The limit applies to each frame, so it must also allow the longest topic.
      bodyBytesMax: Math.max(this.messageBytesMax, topicBytesMax),
    });
    this.#remotePublishers = new RemotePublishers(sourceOptions, {
      isItself: (link) => this.isItself(link),
      arrived: (link, topic, payload, id) => {
        this.#lastLink = link;
        return this.arrivedBytes(topic, payload, id);
      },
      arrivedCompact: (link, message) => {
        this.#lastLink = link;
        return this.arrivedNumbered(message, link.synapses);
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

  /**
   * Resolves when all subscribers have read all messages published so far. It does not wait for
   * subscribers that disconnect meanwhile.
   * @throws {TransportError} (rejects) if a non-plexo subscriber has neither answered nor read
   *   anything for `heartbeat.timeoutMs`.
   */
  protected override flushed(signal: AbortSignal | undefined): Promise<void> {
    return this.#publisher.flush(this.silenceMsMax, signal);
  }

  async #listen(address: StreamAddress): Promise<void> {
    this.#address = await this.#publisher.open(address);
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

  protected override makeWireSynapse(topic: string, neuron: Neuron | undefined): PubSubSynapse {
    return new PubSubSynapse(topic, neuron, this);
  }

  protected override offer(
    synapse: PubSubSynapse,
    impulse: Impulse,
    patience: Patience | undefined,
  ): Wait {
    const recipients = this.#publisher.recipientsOf(synapse);
    if (recipients.length === 0) {
      // A kept message is not lost: late subscribers still get it.
      if (synapse.neuron?.isKept !== true) synapse.countUnclaimed();
      return undefined;
    }
    synapse.reportUnclaimed();
    // Count one sent message per recipient, because each copy can arrive or be lost.
    synapse.sent += recipients.length - 1;
    synapse.bytesSent += (recipients.length - 1) * impulse.bytes.length;
    return this.#publisher.offer(recipients, synapse, impulse, patience);
  }

  protected override topicsForgotten(): void {
    super.topicsForgotten();
    this.#publisher.forgetRecipients();
  }

  protected override checkSize(synapse: PubSubSynapse, byteCount: number): void {
    if (byteCount <= this.messageBytesMax) return;
    throw new UsageError(
      `a message of ${byteCount} bytes of ${synapse.topic}, at most ${this.messageBytesMax} are ` +
        "sent; raise messageBytesMax at all nodes, or send it in parts",
      { details: { topic: synapse.topic, byteCount, bytesMax: this.messageBytesMax } },
    );
  }

  // Subscriptions and control messages.

  protected override interestChanged(target: TopicPattern, wanted: boolean): void {
    if (wanted) this.#remotePublishers.want(target);
    else this.#remotePublishers.unwant(target);
  }

  protected override links(): Iterable<WireLink> {
    return [...this.#publisher.links(), ...this.#remotePublishers.allLinks()];
  }

  /** Subscribers request snapshots of kept values from their publishers, which send them back. */
  protected override talkOwner(): ConnectionControlOwner {
    const links = (): WireLink[] => [...this.#publisher.links(), ...this.#remotePublishers.links()];
    const linkTo = (peerId: string): WireLink | undefined => {
      for (const link of this.#publisher.links()) if (link.peerId === peerId) return link;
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
        const subscriber = this.#publisher.subscriberOf(peerId);
        if (subscriber !== undefined) return subscriber;
        const link = [...this.#remotePublishers.links()].find((each) => each.peerId === peerId);
        return link && { link, outbox: undefined };
      },
      publish: (impulse, peers) => this.#publishCopy(impulse, peers),
    };
  }

  #publishCopy(impulse: Impulse, peers: readonly string[]): void {
    const synapse =
      this.synapses.find(impulse.topic) ?? this.obtainPassing(impulse.topic, undefined);
    const all = this.#publisher.recipientsOf(synapse);
    const recipients = all.filter(({ link }) => !peers.includes(link.peerId ?? ""));
    if (recipients.length === 0) return;
    synapse.sent += recipients.length;
    synapse.bytesSent += recipients.length * impulse.bytes.length;
    const patience = { timeoutMs: this.sendTimeoutMs };
    this.#publisher.offer(recipients, synapse, impulse, patience)?.catch(() => {});
  }

  protected override inEffect(): Promise<void> {
    return this.#remotePublishers.inEffect();
  }

  // Readiness and lifecycle.

  protected override wantedByPeers(): Iterable<TopicPattern> {
    return this.#publisher.wantedTopics();
  }

  protected override receivers(topic: string): number {
    return this.#recipientsOf(topic).length;
  }

  protected override watchers(topic: string): number {
    return this.#recipientsOf(topic).filter(({ link }) => link.isWatcher).length;
  }

  #recipientsOf(topic: string): readonly Subscriber[] {
    const known = this.synapses.find(topic);
    if (known !== undefined) return this.#publisher.recipientsOf(known);
    return this.#publisher.recipientsOfBytes(utf8.encode(topic));
  }

  protected override receiversMax(): number {
    return this.#subscribersMax;
  }

  protected override isReady(topic: string, receivers: number = 1 + this.watchers(topic)): boolean {
    this.checkSends();
    return this.receivers(topic) >= receivers;
  }

  protected override async shut(endsMs: number): Promise<void> {
    await this.opening.settled();
    for (const synapse of this.synapses.values()) synapse.reportUnclaimed();
    await closeWithin(endsMs, async (lingerOver) => {
      const ends = [this.#publisher, this.#remotePublishers];
      await Promise.all(ends.map((end) => end.close(endsMs, lingerOver)));
    });
  }

  override ref(): void {
    this.#publisher.ref();
    this.#remotePublishers.ref();
  }

  override unref(): void {
    this.#publisher.unref();
    this.#remotePublishers.unref();
  }
}

const utf8 = new TextEncoder();

function nameOf(address: StreamAddress | undefined): string {
  return address === undefined ? "pubsub" : formatUrl("pubsub", address);
}
