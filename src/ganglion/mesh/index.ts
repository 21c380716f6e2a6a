/**
 * "plexo/mesh": MeshGanglion, which finds its peers by UDP beacons and seeds, and exchanges messages with
 * each over one TCP connection.
 */

import type { Impulse } from "../../core/impulse.ts";
import type { Incident } from "../../core/incident.ts";
import { closeWithin } from "../../core/linger.ts";
import type { Patience } from "../../core/queue.ts";
import type { TopicPattern } from "../../core/topic.ts";
import { portMax } from "../../io/address.ts";
import { systemClock } from "../../io/clock.ts";
import { Connection, type ConnectionOptions } from "../../io/connection.ts";
import { environmentKeyPath, readEnvironmentKey } from "../../io/key-file.ts";
import { MeshNetwork, type MeshSession } from "../../io/mesh/network.ts";
import { decideReach, type Reach } from "../../io/reach.ts";
import { isMeshName, nameLengthMax } from "../../protocol/mesh/beacon.ts";
import { peersMax } from "../../protocol/mesh/gossip.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { checkMilliseconds } from "../../util/checks/ranges.ts";
import { PeerError, TransportError, UsageError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { ConnectionCallsOwner } from "../control/connection-calls.ts";
import type { ConnectionControlOwner } from "../control/connection-control.ts";
import { PublishingGanglion } from "../pubsub/publishing-ganglion.ts";
import { WantedPrefixes } from "../pubsub/subscription-prefix.ts";
import type { PubSubSynapse } from "../pubsub/synapse.ts";
import type { WireLink } from "../wire/link.ts";
import { Outbox } from "../wire/outbox.ts";
import { stallMsDefault } from "../wire/slow-subscribers.ts";
import { UndeliveredFrames } from "../wire/undelivered-frames.ts";
import { MeshLink } from "./link.ts";
import { type MeshOptions, meshOptionTable } from "./options.ts";
import { incidentOf } from "./problems.ts";

export type { Seed } from "../../protocol/mesh/membership.ts";
export type { MeshOptions } from "./options.ts";

const keyBytesMin = 32;
const seedsMax = 64;
const startBytesMax = 16 * 1024 * 1024;

/**
 * A transport without a broker or addresses, for up to about 30 programs on any IPv4 network. Without
 * a key or `open`, it stays on this machine. The constructor starts opening it; see `opened`.
 */
export class MeshGanglion extends PublishingGanglion {
  readonly #reach: Reach;
  /** For the messages of the start queue, because handlers may come and go while they wait. */
  readonly #wasHandled = new WeakMap<Impulse, boolean>();
  readonly #connectionOptions: ConnectionOptions;
  readonly #stallMs: number;
  /** By the peer's id. */
  readonly #links = new Map<string, MeshLink>();
  readonly #prefixes = new WantedPrefixes();
  readonly #undelivered = new UndeliveredFrames<WireLink>((link, count) =>
    this.countUntaken(link, count),
  );
  readonly #joined = makeLatch();
  /** Holds the first messages until the peers have been found. */
  #startQueue: Outbox<PubSubSynapse> | undefined;
  #network: MeshNetwork | undefined;
  #lastLink: MeshLink | undefined;
  #isReferenced = true;
  #hasHadPeer = false;

  /** @throws {UsageError} if an option is invalid, or leads to other machines without a key or `open`. */
  constructor(options: MeshOptions = {}) {
    checkMeshOptions(options);
    const stallMs = checkMilliseconds("stallMs", options.stallMs ?? stallMsDefault);
    // The option `name` is that of the network, not of the ganglion.
    super({ ...options, name: undefined }, `mesh://${options.name ?? ""}`, "block", stallMs);
    const hasKey = options.groupKey !== undefined || environmentKeyPath() !== undefined;
    this.#reach = decideReach(this.name, { ...options, hasKey });
    this.#stallMs = stallMs;
    this.#connectionOptions = this.connectionOptions("PAIR", options);
    this.#startQueue = new Outbox("queue of a mesh that is starting", options.queue, startBytesMax);
    const opening = this.#open({ ...options, interface: this.#reach.interface });
    this.opening.begin(opening.catch((cause: Error) => this.#failToOpen(cause)));
  }

  /** @internal */
  override get confinement(): string | undefined {
    return this.#reach.confinement;
  }

  /** @internal */
  override get isSearching(): boolean {
    return this.#startQueue !== undefined;
  }

  /** The TCP port on which it listens; undefined until `opened`. */
  get port(): number | undefined {
    return this.#network?.port || undefined;
  }

  /** The number of currently connected peers. */
  get peerCount(): number {
    return [...this.#links.values()].filter(({ supportsControl }) => supportsControl).length;
  }

  /** @internal */
  get hasHadPeer(): boolean {
    return this.#hasHadPeer;
  }

  /** The address of the peer that sent the last message. */
  get remote(): string | undefined {
    return this.#lastLink?.remote;
  }

  async #open(options: MeshOptions): Promise<void> {
    const { name = "", peers: seeds = [], discovery: hasBeacons = true, port } = options;
    const { connectTimeoutMs = 3_000, handshakeTimeoutMs = 10_000 } = options;
    const secret = options.groupKey ?? (await readEnvironmentKey());
    if (secret !== undefined && secret.length < keyBytesMin)
      throw new UsageError(`the key has ${secret.length} bytes, and needs at least ${keyBytesMin}`);
    const keys = secret && (await import("../../io/mesh/keys.ts")).meshKeysOf(secret, name);
    const settings = { id: this.instanceId, name, seeds, hasBeacons, port, keys };
    const network = new MeshNetwork(
      { ...settings, interface: options.interface, connectTimeoutMs, handshakeTimeoutMs },
      {
        began: (session) => this.#begin(session),
        gossip: (gossip) => {
          for (const link of this.#links.values()) link.sendGossip(gossip);
        },
        problem: (problem) => {
          const own = `${this.instanceId} on port ${network.port}`;
          const isOpen = keys === undefined && options.open === true;
          this.#reportSoon(
            incidentOf(problem, { name: own, isOpen, confinement: this.confinement }),
          );
        },
        rejected: (host, cause) => this.#rejected(host, cause),
        changed: () => this.#progressed(),
      },
    );
    this.#network = network;
    network.setReferenced(this.#isReferenced);
    await network.open();
    const { isLocal, hasOnlyLoopback } = network.interfaces;
    if (options.interface !== undefined && !isLocal && hasOnlyLoopback) {
      const message = `the interface ${options.interface} has no IPv4 address, so the mesh stays on this machine until it has one`;
      this.#reportSoon({ kind: "loopback-only", code: "interface-down", message });
    }
  }

  /** Deferred, so that the caller of `openGanglion` can add a listener first. */
  #reportSoon(incident: Incident): void {
    systemClock.startTimer(0, () => this.report(incident)).unref();
  }

  async #failToOpen(cause: Error): Promise<never> {
    this.#startQueue?.close(cause);
    this.#join();
    await this.#network?.close();
    throw cause;
  }

  #begin({ id, socket, remote, gossipReceived, ended }: MeshSession): void {
    this.#hasHadPeer = true;
    this.#links.get(id)?.destroy();
    const accept = (connection: Connection): MeshLink =>
      this.publisher.add((owner) => {
        const link: MeshLink = new MeshLink(connection, {
          ...owner,
          undelivered: this.#undelivered,
          ready: () => {
            if (link.peerId !== id)
              throw new PeerError("its identity differs from that in its beacon");
            for (const prefix of this.#prefixes.all()) link.sendSubscription(prefix, true);
            const gossip = this.#network?.membership?.gossip;
            if (gossip !== undefined) link.sendGossip(gossip);
            owner.ready();
          },
          arrivedCompact: (from, message) => {
            this.#lastLink = from;
            return this.arrivedNumbered(message, from.synapses, from);
          },
          gossipReceived,
          closed: (reason) => {
            if (this.#links.get(id) === link) this.#links.delete(id);
            ended(!link.isPeerAccepting);
            // A member that closes ends its unfinished handshakes.
            const isHangUp = reason instanceof TransportError && !("timeoutMs" in reason.details);
            owner.closed(isHangUp && !link.isIdentified ? undefined : reason);
          },
        });
        this.#links.set(id, link);
        return link;
      });
    const connection = new Connection(
      socket,
      { remote },
      this.#connectionOptions,
      { accept },
      systemClock,
    );
    if (this.#isReferenced) connection.ref();
    connection.start();
  }

  #rejected(remote: string, cause: Error): void {
    this.otherCounters.received += 1;
    this.otherCounters.countDropped("malformed", 1);
    const message = because(`a datagram or connection from ${remote} was dropped`, cause);
    this.report({ kind: "dropped", reason: "malformed", message, remote, cause });
  }

  // The start.

  #progressed(): void {
    if (this.#network?.membership?.hasJoined === true) this.#join();
    this.peersChanged();
    this.readinessChanged();
  }

  #join(): void {
    const queue = this.#startQueue;
    this.#startQueue = undefined;
    const patience = { timeoutMs: this.sendTimeoutMs, isAccepted: true };
    // A queue that refuses a message has counted it.
    const carry = (synapse: PubSubSynapse, impulse: Impulse): void =>
      void this.offer(synapse, impulse, patience)?.catch(() => {});
    queue?.connect({ isWritable: true, carry });
    this.#joined.open();
  }

  /** A caller that has waited for its receivers need not wait for the rest of the first second. */
  protected override isReady(topic: string, receivers?: number): boolean {
    const isCaughtUp = !this.#startQueue || this.#network?.membership?.isCaughtUp === true;
    if (!super.isReady(topic, receivers) || !isCaughtUp) return false;
    this.#join();
    return true;
  }

  // Sending.

  protected override offer(
    synapse: PubSubSynapse,
    impulse: Impulse,
    patience: Patience | undefined,
  ): Wait {
    if (this.#startQueue === undefined) return super.offer(synapse, impulse, patience);
    this.#wasHandled.set(impulse, super.isHandled(impulse));
    return this.#startQueue.offer(synapse, impulse, patience);
  }

  /** @internal */
  protected override isHandled(impulse: Impulse): boolean {
    return this.#wasHandled.get(impulse) ?? super.isHandled(impulse);
  }

  protected override async flushed(signal: AbortSignal | undefined, since?: number): Promise<void> {
    await this.#startQueue?.passed(signal);
    await super.flushed(signal, since);
  }

  // Subscriptions and control messages.

  protected override interestChanged(target: TopicPattern, wanted: boolean): void {
    const prefix = this.#prefixes.change(target, wanted);
    if (prefix === undefined) return;
    for (const link of this.#links.values()) link.sendSubscription(prefix, wanted);
  }

  protected override async inEffect(): Promise<void> {
    await this.#joined.opened;
    const caughtUp = Promise.all([...this.#links.values()].map((link) => link.subscribed()));
    // A stalled peer gets them when it reads again.
    const { opened, open } = makeLatch();
    const timer = systemClock.startTimer(this.#stallMs, open);
    timer.unref();
    await Promise.race([caughtUp, opened]);
    timer.cancel();
  }

  protected override links(): Iterable<WireLink> {
    return this.#links.values();
  }

  protected override talkOwner(): ConnectionControlOwner {
    return {
      sources: () => this.#links.values(),
      linkTo: (peerId) => this.#links.get(peerId),
      isOpening: () => this.#network?.membership?.isOpening ?? this.#startQueue !== undefined,
      hasUnreachable: () => this.#network?.membership?.hasUnreachable ?? true,
    };
  }

  protected override callsOwner(): ConnectionCallsOwner {
    return {
      linkTo: (peerId) => this.publisher.subscriberOf(peerId),
      publish: (impulse, peers) => this.publishCopy(impulse, peers),
    };
  }

  protected override receiversMax(): number {
    return peersMax;
  }

  // Lifecycle.

  protected override async shut(endsMs: number): Promise<void> {
    await this.opening.settled();
    // A silent seed must leave time to send to the peers that were found.
    const joinMs = (3 * endsMs + systemClock.nowMs()) / 4;
    const sent = this.#startQueue?.empty();
    await (this.isLingerFixed ? closeWithin(joinMs, (over) => Promise.race([sent, over])) : sent);
    this.#join();
    await this.linger(endsMs, async (lingerOver) => {
      // After a pause of this process, the subscribers need the network to return.
      const recovering = this.publisher.recovering();
      if (recovering !== undefined) await Promise.race([recovering, lingerOver]);
      const closed = this.#network?.close();
      for (const synapse of this.synapses.values()) synapse.reportUnclaimed();
      await this.publisher.close(endsMs, lingerOver);
      await Promise.all([this.#undelivered.close(lingerOver), closed]);
    });
  }

  override ref(): void {
    this.#isReferenced = true;
    this.#network?.setReferenced(true);
    for (const each of [this.publisher, this.#startQueue]) each?.ref();
  }

  override unref(): void {
    this.#isReferenced = false;
    this.#network?.setReferenced(false);
    for (const each of [this.publisher, this.#startQueue]) each?.unref();
  }
}

function checkMeshOptions(options: MeshOptions): void {
  checkOptions("MeshGanglion", options, meshOptionTable);
  const { name = "", peers = [], port = 0 } = options;
  if (!isMeshName(name)) {
    throw new UsageError(
      `the name of a mesh has at most ${nameLengthMax} letters, digits, ".", "_" and "-", unlike ${JSON.stringify(name)}`,
    );
  }
  const isPort = (each: number): boolean => Number.isInteger(each) && each >= 0 && each <= portMax;
  if (!isPort(port)) throw new UsageError(`port ${port}: it must be from 0 to ${portMax}`);
  if (peers.length > seedsMax)
    throw new UsageError(`a mesh takes at most ${seedsMax} peers as seeds`);
  for (const seed of peers) {
    const isHost = typeof seed?.host === "string" && /^[\w.-]+$/.test(seed.host);
    if (isHost && (seed.port === undefined || (seed.port > 0 && isPort(seed.port)))) continue;
    throw new UsageError(
      `the peer ${JSON.stringify(seed)} needs a host, as a name or an IPv4 address, and may have a port from 1 to ${portMax}`,
    );
  }
}
