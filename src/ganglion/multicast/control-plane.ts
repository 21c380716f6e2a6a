/**
 * Control plane: connects the agreement on addresses to its channels, and tells the ganglion the
 * results.
 */

import type { EpgmChannel } from "../../epgm/channel.ts";
import type { EpgmListener, RefusedReason } from "../../epgm/listener.ts";
import type { EpgmNode } from "../../epgm/node.ts";
import { ClosedError, PeerError, TransportError } from "../../errors.ts";
import { systemClock, wallClockNs } from "../../io/clock.ts";
import { Drive } from "../../io/drive.ts";
import { randomFraction, randomUint32 } from "../../io/entropy.ts";
import { WakingClock } from "../../io/waking-clock.ts";
import type { AddressSpace } from "../../protocol/consensus/address-space.ts";
import { AddressAgreement } from "../../protocol/consensus/agreement.ts";
import {
  type ControlChannel,
  channelOf,
  controlChannels,
} from "../../protocol/consensus/messages/channel.ts";
import type { ControlMessage } from "../../protocol/consensus/messages/message.ts";
import { ControlMessageCodec } from "../../protocol/consensus/messages/message-codec.ts";
import { controlLimits } from "../../protocol/consensus/messages/message-rules.ts";
import type {
  AgreementOutput,
  IncidentOutput,
  RecordOutput,
  RouteOutput,
} from "../../protocol/consensus/output.ts";
import type { Use } from "../../protocol/consensus/routes.ts";
import { matches } from "../../topic.ts";
import type { OwnTraffic } from "./loopback-check.ts";
import { isSameBytes } from "./same-bytes.ts";

/** Short, because little is lost with a goodbye: without it the others wait for some heartbeats. */
export const goodbyeGraceMs = 100;

/** Messages older than this are not asked for after an interruption: what still matters is repeated. */
const staleMs = 2_000;

/** What the control plane needs of its ganglion. */
export interface ControlOwner {
  /** Joins and leaves groups. This node announces that it listens only when the promise resolves. */
  route(route: RouteOutput): Promise<void>;
  recorded(record: RecordOutput["record"]): void;
  /**
   * Nodes have joined or left, or announced what they hold, or this node has announced what it
   * listens to: for these topics, or for all.
   */
  changed(topics?: readonly string[]): void;
  incident(incident: IncidentOutput): void;
  malformed(cause: PeerError): void;
  /** A message has the frames or the topic of another channel. */
  misplaced(cause: PeerError): void;
  refused(reason: RefusedReason): void;
  failed(cause: TransportError): void;
  /** Whether this node only watches, so that others need not wait for it. */
  watches(): boolean;
}

/** A node of the network as this one hears it. */
export interface MulticastPeer {
  /** A new one at each start. */
  readonly instanceId: bigint;
  /** True for a node of pyplexo, which does not support the agreement. */
  readonly legacy: boolean;
  readonly voter: boolean;
  readonly heartbeatIntervalMs: number;
}

/** The address that the nodes have agreed on for a type. */
export interface Assignment {
  readonly topic: string;
  /** In the usual notation: `239.255.0.77`. */
  readonly address: string;
  /** How many times the type has moved. */
  readonly epoch: bigint;
  /** True if a pyplexo node holds the address, so that the type cannot move. */
  readonly legacy: boolean;
}

export class ControlPlane {
  readonly instanceId: bigint = randomInstanceId();
  readonly #owner: ControlOwner;
  readonly #space: AddressSpace;
  readonly #codec: ControlMessageCodec;
  readonly #agreement: AddressAgreement;
  readonly #drive: Drive<ControlMessage, AgreementOutput>;
  /**
   * Stops while this process stands still, so that no node counts as gone only because nothing was
   * read.
   */
  readonly #clock = new WakingClock(systemClock);
  readonly #channels = new Map<ControlChannel, EpgmChannel>();
  #isForeign = false;
  /**
   * Settles when groups being joined, and messages waiting for that, are done; undefined if there are
   * none.
   */
  #underWay: Promise<unknown> | undefined;
  #hearingChangeCount = 0;
  #isCalled = false;
  /** The `talkersVersion` for which `#isCalled` was found. */
  #calledVersion = 0;

  constructor(space: AddressSpace, heartbeatIntervalMs: number | undefined, owner: ControlOwner) {
    this.#owner = owner;
    this.#space = space;
    this.#codec = new ControlMessageCodec(space);
    this.#agreement = new AddressAgreement({
      instanceId: this.instanceId,
      space,
      random: randomFraction,
      firstProposalId: wallClockNs(),
      heartbeatIntervalMs,
      matches,
      watches: () => owner.watches(),
    });
    this.#drive = new Drive(this.#agreement, (output) => this.#perform(output), this.#clock);
  }

  /** Joins the control groups and says hello. Called again, it continues with other sockets. */
  async open(node: EpgmNode): Promise<void> {
    await Promise.all(controlChannels.map((channel) => this.#join(node, channel)));
    this.#agreement.start(this.#clock.nowMs());
    this.#drive.settle();
  }

  /** A text that changes whenever a node may begin to listen, or to listen on another address. */
  get audience(): string {
    return this.#agreement.audience;
  }

  get hasLegacyPeers(): boolean {
    return this.#agreement.hasLegacyNodes;
  }

  /** Whether there are other nodes, and all of them read messages in the compact form. */
  get isCompact(): boolean {
    return this.#agreement.isCompact;
  }

  /** True until it knows which nodes there are. */
  get isJoining(): boolean {
    return this.#agreement.state === "idle" || this.#agreement.state === "joining";
  }

  /** The other nodes that have joined the group for talk. */
  get talkers(): bigint[] {
    return [...this.#agreement.nodes].flatMap(({ talks, instanceId }) => (talks ? instanceId : []));
  }

  /** Whether others know that group and have not joined it. */
  get hasAbsentTalkers(): boolean {
    for (const { talks, compact } of this.#agreement.nodes) if (compact && !talks) return true;
    return false;
  }

  /** Nodes that do not know that group, described for people. */
  get strangers(): string[] {
    return [...this.#agreement.nodes].flatMap(({ legacy, compact }) => {
      if (compact) return [];
      return legacy ? "plexo for Python" : "plexo 0.1";
    });
  }

  /** Whether another node wants this one in that group. */
  get isCalled(): boolean {
    // It is asked at each heartbeat, and there may be a thousand nodes.
    const { talkersVersion } = this;
    if (talkersVersion !== this.#calledVersion) {
      this.#calledVersion = talkersVersion;
      this.#isCalled = [...this.#agreement.nodes].some(({ calls }) => calls);
    }
    return this.#isCalled;
  }

  /** Changes whenever `talkers` or `isCalled` does. */
  get talkersVersion(): number {
    return this.#agreement.talkersVersion;
  }

  /** How much was sent to the control groups, and how much of it has come back. */
  get ownTraffic(): OwnTraffic {
    const channels = [...this.#channels.values()];
    return {
      sent: channels.reduce((sum, { sent }) => sum + (sent?.packets ?? 0), 0),
      heard: channels.reduce((sum, { received }) => sum + received.ownPackets, 0),
    };
  }

  get peers(): MulticastPeer[] {
    return [...this.#agreement.nodes].map(({ instanceId, legacy, voter, intervalMs }) => {
      return { instanceId, legacy, voter, heartbeatIntervalMs: intervalMs };
    });
  }

  get assignments(): Assignment[] {
    return [...this.#agreement.records()].map(({ typeName, address, epoch, legacy }) => {
      return { topic: typeName, address: this.#space.textAt(address), epoch, legacy };
    });
  }

  /** Whether this node has announced that it listens to a topic or pattern. */
  hasToldListened(topic: string): boolean {
    return this.#agreement.hasToldListened(topic) && this.#underWay === undefined;
  }

  /** The address agreed on last. Senders may still be moving to it. */
  addressOf(topic: string): number | undefined {
    return this.#agreement.record(topic)?.address;
  }

  hasRecord(topic: string): boolean {
    return this.#agreement.record(topic) !== undefined;
  }

  /** How many control messages were refused, by reason. */
  get refusals(): Readonly<Record<string, number>> {
    return this.#agreement.refusals;
  }

  /** The topics and patterns that other nodes have announced to listen to. */
  get listenedTopics(): readonly string[] {
    return this.#agreement.listenedTypes;
  }

  receiverCount(topic: string): number {
    return this.#agreement.receiverCount(topic);
  }

  /** How many of the receivers only watch. */
  watcherCount(topic: string): number {
    return this.#agreement.watcherCount(topic);
  }

  use(topic: string, use: Use): void {
    this.#agreement.use(topic, use, this.#clock.nowMs());
    this.#drive.settle();
  }

  listenToAll(pattern: string, listens: boolean): void {
    this.#agreement.listenToAll(pattern, listens, this.#clock.nowMs());
    this.#drive.settle();
  }

  /** Notes whether a topic that this node listens to can be heard. */
  setHearing(topic: string, hears: boolean): void {
    const isNews = this.#agreement.setHearing(topic, hears, this.#clock.nowMs());
    if (isNews) this.#hearingChangeCount += 1;
    this.#drive.settle();
  }

  /** Notes whether this node has joined the group for talk, and calls others there. */
  setTalking(talks: boolean, calls: boolean): void {
    this.#agreement.setTalking(talks, calls, this.#clock.nowMs());
    this.#drive.settle();
  }

  release(topic: string): void {
    this.#agreement.release(topic, this.#clock.nowMs());
    this.#drive.settle();
  }

  /** Says goodbye. */
  async close(lingerMs: number): Promise<void> {
    this.#agreement.close(this.#clock.nowMs());
    this.#drive.settle();
    this.#drive.stop();
    await this.#underWay;
    const graceMs = Math.min(lingerMs, this.peers.length > 0 ? goodbyeGraceMs : 0);
    const channels = [...this.#channels.values()];
    await Promise.all(channels.map((channel) => channel.close({ lingerMs, graceMs })));
  }

  ref(): void {
    this.#drive.ref();
  }

  unref(): void {
    this.#drive.unref();
  }

  async #join(node: EpgmNode, channel: ControlChannel): Promise<void> {
    const listener: EpgmListener = {
      message: (parts) => this.#receive(channel, parts),
      refused: (reason) => this.#owner.refused(reason),
      failed: (cause) => this.#owner.failed(cause),
    };
    const joined = await node.join(this.#space.textAt(channel.offset), listener, {
      staleMs,
      // The application's own limit for messages does not apply here.
      messageBytesMax: utf8.encode(channel.topic).length + controlLimits.messageBytesMax,
    });
    joined.setForeign(this.#isForeign);
    this.#channels.set(channel, joined);
    await joined.openSource();
  }

  #receive(channel: ControlChannel, frames: readonly Uint8Array[]): void {
    let body: Uint8Array | undefined;
    let message: ControlMessage;
    try {
      body = bodyOf(channel, frames);
      message = this.#codec.decode(channel, body);
    } catch (error) {
      if (!(error instanceof PeerError)) throw error;
      if (body === undefined) this.#owner.misplaced(error);
      else this.#owner.malformed(error);
      return;
    }
    this.#drive.receive(message);
    const hasOthers = this.#adaptToLegacy();
    // A heartbeat may show what its sender holds and listens to.
    if (message.kind === "heartbeat" || hasOthers) this.#owner.changed();
    if (message.kind === "assignment") {
      this.#owner.changed(message.records.map(({ typeName }) => typeName));
    }
  }

  /**
   * Limits the rate to what libzmq can handle while a pyplexo node is heard.
   * @returns True if this has changed.
   */
  #adaptToLegacy(): boolean {
    if (this.#isForeign === this.hasLegacyPeers) return false;
    this.#isForeign = this.hasLegacyPeers;
    for (const channel of this.#channels.values()) channel.setForeign(this.#isForeign);
    return true;
  }

  #perform(output: AgreementOutput): void {
    switch (output.kind) {
      case "send":
        this.#sendInTurn(output.message);
        break;
      case "route":
        this.#route(output);
        break;
      case "record":
        this.#owner.recorded(output.record);
        break;
      case "view":
        this.#owner.changed();
        break;
      case "incident":
        this.#owner.incident(output);
        break;
      case "ballot":
        break;
      default:
        output satisfies never;
    }
  }

  /**
   * Sends a message once pending groups are joined: a node that learns of a record may send at once.
   */
  #sendInTurn(message: ControlMessage): void {
    const changeCount = this.#hearingChangeCount;
    if (this.#underWay === undefined) this.#send(message);
    else this.#putUnderWay(this.#underWay.then(() => this.#sendIfTrue(message, changeCount)));
  }

  /**
   * Drops a delayed message that may no longer be true, because it says that this node hears a type
   * whose group could not be joined. The next heartbeat follows soon, and repeats the records.
   */
  #sendIfTrue(message: ControlMessage, changeCount: number): void {
    const tells = message.kind === "heartbeat" || message.kind === "assignment";
    const isTrue = !tells || changeCount === this.#hearingChangeCount;
    if (isTrue || (message.kind === "heartbeat" && message.leaving)) this.#send(message);
  }

  #send(message: ControlMessage): void {
    const channel = channelOf(message.kind);
    const topic = utf8.encode(channel.topic);
    const sending = this.#channels.get(channel)?.send([topic, this.#codec.encode(message)]);
    sending?.catch((cause: unknown) => {
      if (cause instanceof TransportError) this.#owner.failed(cause);
      // After `close` nobody needs the message.
      else if (!(cause instanceof ClosedError)) throw cause;
    });
    if (message.kind === "heartbeat") this.#owner.changed(message.listening);
  }

  #route(route: RouteOutput): void {
    this.#putUnderWay(Promise.all([this.#underWay, this.#owner.route(route)]));
  }

  #putUnderWay(underWay: Promise<unknown>): void {
    this.#underWay = underWay;
    void underWay.then(() => {
      if (this.#underWay !== underWay) return;
      this.#underWay = undefined;
      this.#owner.changed();
    });
  }
}

/** @throws {PeerError} if the frames are not a message of the channel. */
function bodyOf({ topic }: ControlChannel, frames: readonly Uint8Array[]): Uint8Array {
  const [given, body] = frames;
  if (given === undefined || body === undefined || frames.length > 2) {
    throw new PeerError(`a control message of ${frames.length} frames instead of 2`, {
      details: { frameCount: frames.length },
    });
  }
  if (isSameBytes(given, utf8.encode(topic))) return body;
  throw new PeerError(`a message of another topic among those of ${topic}`, { details: { topic } });
}

const utf8 = new TextEncoder();

/** 64 random bits, other than 0. */
function randomInstanceId(): bigint {
  return (BigInt(randomUint32()) << 32n) | BigInt(randomUint32() || 1);
}
