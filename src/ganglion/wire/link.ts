/** WireLink: one connection to a peer, and the state of the messages sent and received on it. */
import { PeerError, type UsageError } from "../../errors.ts";
import type { StreamAddress } from "../../io/address.ts";
import { systemClock } from "../../io/clock.ts";
import type { CloseReason, Connection, ConnectionSink } from "../../io/connection.ts";
import type { SendBuffer } from "../../io/send-buffer.ts";
import { callsVersion, compactHeadBytesMax } from "../../protocol/compact/form.ts";
import { isCallFrame } from "../../protocol/questions/call-kinds.ts";
import { mayOvertake } from "../../protocol/questions/overtaking.ts";
import { Span } from "../../protocol/span.ts";
import { talkHeadByteCount } from "../../protocol/zmtp/command.ts";
import type { Peer } from "../../protocol/zmtp/handshake.ts";
import type { Watching } from "../../protocol/zmtp/metadata.ts";
import { makeGate } from "../../waiting/gate.ts";
import type { Wait } from "../../waiting/wait.ts";
import type { CallLink } from "../control/connection-calls.ts";
import type { ControlLink } from "../control/connection-control.ts";
import type { WireSynapse } from "../transport.ts";
import { DeliveryCount } from "./delivery-count.ts";
import { type InstanceIds, parseInstanceId } from "./instance-id.ts";
import { encodeIntroduction, type Introduction, readIntroduction } from "./introduction.ts";
import { tooLargeError, tooManyMalformedError } from "./link-errors.ts";
import type { LinkOwner } from "./link-owner.ts";
import { Probes } from "./probes.ts";
import type { Watched } from "./silence.ts";
import { writeTalk } from "./talk-frame.ts";
import { UnsentCount } from "./unsent-count.ts";

export type WireLinkOwner = LinkOwner<WireLink>;

/** How many more malformed than valid messages a peer may send; each costs an error. */
const malformedSurplusMax = 100;
/** More than topic and envelope add to a payload. */
const headBytesMax = 512;

/** A reader refers to the last body until the next one comes. A longer one is released at once. */
export const idleBodyBytesMax: number = 16 * 1024;

/** Subclasses know the frames of their messages. */
export abstract class WireLink implements ConnectionSink, Watched, ControlLink, CallLink {
  /** True if the peer's version has call frames. Set by the handshake. */
  hasCalls = false;
  readonly #connection: Connection;
  readonly #owner: WireLinkOwner;
  readonly #count = new DeliveryCount();
  readonly #unsent = new UnsentCount();
  readonly #probes: Probes;
  #output: SendBuffer | undefined;
  #peer: Peer | undefined;
  /** Of a plexo peer. */
  #instanceIds: InstanceIds | undefined;
  #isCompact = false;
  /** What the peer has said about itself after the handshake. */
  #introduction: Introduction | undefined;
  /** What this end says about itself as soon as the handshake is over. */
  #ownIntroduction: Introduction | undefined;
  /** The peer certainly accepts payloads of this length, whatever their topic. */
  #sureBytesMax = -1;
  #isEnding = false;
  #readsAhead = false;
  /** True while the peer has asked this end to hold back its messages. */
  #isPeerFull = false;
  #holdCount = 0;
  /** The promise of the last `holdUntil`; frames that come while held wait for it. */
  #lastHold: Promise<void> | undefined;
  #inMultipart = false;
  #malformedCount = 0;
  #untaken = 0;
  readonly #gone = makeGate();

  constructor(connection: Connection, owner: WireLinkOwner) {
    this.#connection = connection;
    this.#owner = owner;
    this.#probes = new Probes(() => connection.ping());
  }

  /** Resolves when the connection has ended. */
  get gone(): Promise<void> {
    return this.#gone.opened;
  }

  /** The address of the peer, for people. */
  get remote(): string {
    return this.#connection.remote;
  }

  /** The address this end connected to; undefined if the peer connected. */
  get address(): StreamAddress | undefined {
    return this.#connection.address;
  }

  /** Undefined until the peer's READY has arrived. */
  get peer(): Peer | undefined {
    return this.#peer;
  }

  /** True once the peer's READY has arrived, which identifies it. */
  get isKnown(): boolean {
    return this.#peer !== undefined;
  }

  /** The ganglion of the peer; undefined for a foreign one. */
  get peerId(): string | undefined {
    return this.#instanceIds?.ganglionId;
  }

  /** The plexus that contains that ganglion, if any; undefined for a foreign peer. */
  get nodeId(): string | undefined {
    const introduction = this.#introduction;
    return introduction === undefined ? this.#instanceIds?.nodeId : introduction.nodeId;
  }

  get isOurs(): boolean {
    return this.#peer?.plexo !== undefined;
  }

  /** True if the peer only watches, so that nobody needs to wait for it. */
  get isWatcher(): boolean {
    return this.#watches !== undefined;
  }

  /** False if the peer looks only at the network, so that messages for others would be lost on it. */
  get takesMessages(): boolean {
    return this.#watches !== "network";
  }

  get #watches(): Watching | undefined {
    return (this.#introduction ?? this.#peer?.plexo)?.watches;
  }

  /** False once a plexo peer closes: it accepts no more messages. */
  get isWanted(): boolean {
    return !this.#count.isPeerOver;
  }

  /** True while the link has room for messages, and the peer accepts them. */
  get isWritable(): boolean {
    return (
      this.#output !== undefined && this.#output.writable && this.isWanted && !this.#isPeerFull
    );
  }

  /** True if all messages of this connection have the compact form, in both directions. */
  get isCompact(): boolean {
    return this.#isCompact;
  }

  /** The longest message that the peer accepts, as far as it has said so. */
  get messageBytesMax(): number {
    return this.#peer?.plexo?.messageBytesMax ?? Number.POSITIVE_INFINITY;
  }

  /**
   * Why the peer would refuse a payload of this length; undefined if it accepts it. It would end the
   * connection, and other messages would be lost with it.
   */
  objectionTo(synapse: WireSynapse, payloadByteCount: number): UsageError | undefined {
    // Most are so short that their exact length does not matter.
    if (payloadByteCount <= this.#sureBytesMax) return undefined;
    const bytesMax = this.messageBytesMax;
    if (this.bodyByteCountOf(synapse, payloadByteCount) <= bytesMax) return undefined;
    return tooLargeError(synapse.topic, payloadByteCount, this.remote, bytesMax);
  }

  /** True while a slow receiver here keeps this end from reading. */
  get isHeld(): boolean {
    return this.#holdCount > 0;
  }

  /**
   * True if the peer answers a PING soon, so that its silence means it is gone. A foreign peer answers
   * only after it has read the messages before the PING, which takes any time while its program is busy;
   * so this is false once it was sent one.
   */
  get answersSoon(): boolean {
    return this.isOurs || (this.#knowsPing && this.#count.sent === 0);
  }

  /** RFC 23 (ZMTP 3.0) has no PING. Old peers may take it for a message, or close the connection. */
  get #knowsPing(): boolean {
    return this.isOurs || this.#peer?.revision === "3.1";
  }

  /**
   * The number of messages sent and not confirmed. Foreign peers confirm nothing: for them it is the
   * number of messages that had not left this process when the connection ended.
   */
  get unconfirmed(): number {
    return this.isOurs ? this.#count.unconfirmed : this.#unsent.after(this.#connection.unsentBytes);
  }

  /**
   * The number of messages from a foreign peer that arrived after this end had stopped taking any.
   * Plexo peers learn how many were taken, and count the others themselves.
   */
  get untaken(): number {
    return this.#untaken;
  }

  /**
   * Resolves when the peer has answered a PING sent after everything else, or the link is gone.
   * Resolves at once before `ready`, when nothing was sent.
   */
  probe(signal?: AbortSignal): Promise<void> {
    return this.#output === undefined ? Promise.resolve() : this.#probes.ask(signal);
  }

  /**
   * Resolves when the peer has read everything sent before, or the link is gone; a plexo peer that
   * closes has read it, but not taken it, so there it is the latter. For a peer that does not know
   * PING this resolves when the system has taken everything.
   */
  async caughtUp(signal?: AbortSignal): Promise<void> {
    if (this.#knowsPing) await this.probe(signal);
    else await this.#output?.taken(signal);
    if (this.#count.isPeerOver) await this.gone;
  }

  /** For `unlessSilent`. */
  get traffic(): string {
    return `${this.#connection.receivedBytes} ${this.#count.received} ${this.#connection.roomCount}`;
  }

  /** True if the peer supports talk, by which plexuses exchange kept values. */
  get talks(): boolean {
    return this.#isCompact && this.isWanted && !this.#isEnding;
  }

  get incompatiblePeer(): string | undefined {
    if (this.#peer === undefined || this.#isCompact) return undefined;
    const { plexo } = this.#peer;
    return `${plexo ? `plexo ${plexo.version}` : "a foreign program"} at ${this.remote}`;
  }

  /**
   * The longest message that `say` may send: as long as the longest payload that the peer accepts.
   */
  get talkBytesMax(): number {
    return this.messageBytesMax + compactHeadBytesMax - talkHeadByteCount;
  }

  /** Tells a plexo peer what the handshake may have missed. */
  introduce(introduction: Introduction): void {
    if (this.#output === undefined) this.#ownIntroduction = introduction;
    else if (this.talks) void this.say(encodeIntroduction(introduction));
  }

  /** Says something to a peer that `talks`. @returns A promise while there is no room for more. */
  say(message: Uint8Array): Wait {
    if (this.hasCalls && !this.#readsAhead && mayOvertake(message)) this.#readAhead();
    return writeTalk(this.output, message);
  }

  /** True if the peer takes call frames. */
  get carriesCalls(): boolean {
    return this.hasCalls && this.talks && !this.output.closed;
  }

  /** Sends a call frame to a peer that `carriesCalls`. @returns As `say`. */
  sendCall(head: Uint8Array, payload: Uint8Array | undefined): Wait {
    if (!this.#readsAhead) this.#readAhead();
    return writeTalk(this.output, head, payload);
  }

  /** Only connections that carry requests read ahead. */
  #readAhead(): void {
    this.#readsAhead = true;
    // If frames wait, they would be passed on while the caller is still sending.
    if (this.isHeld) queueMicrotask(() => this.#connection.readAhead());
    else this.#connection.readAhead();
  }

  /** For `Leftovers`: takes a frame that arrived while the link was held. */
  takeLeft(body: Span, more: boolean): Wait {
    this.#lastHold = undefined;
    try {
      this.receive(body, more);
    } catch (cause) {
      // The error would end the connection, which has ended already.
      if (!(cause instanceof PeerError)) throw cause;
    }
    return this.#lastHold;
  }

  /**
   * Accepts nothing more, tells a plexo peer how much was taken, waits until the peer has confirmed
   * everything sent, and closes. Before `ready` it closes at once. Resolves when the link is gone.
   */
  async finish(endsMs: number, lingerOver: Promise<void>): Promise<void> {
    if (this.#output === undefined) {
      this.destroy();
      return this.gone;
    }
    this.#isEnding = true;
    this.#count.isOver = true;
    this.#connection.stopEchoing();
    if (this.#holdCount > 0) {
      this.#holdCount = 0;
      this.#connection.resume();
    }
    if (this.isOurs) await Promise.race([this.probe(), lingerOver]);
    this.#connection.end(Math.max(0, endsMs - systemClock.nowMs()));
    await this.gone;
  }

  /** Admits the waiting peer; see `WireLinkOwner.knocks`. */
  admit(): void {
    if (!this.#isEnding) this.#connection.admit();
  }

  /** Closes the connection, and tells a plexo peer why. */
  refuse(reason: string): void {
    this.#isEnding = true;
    this.#connection.refuse(reason);
  }

  /** Does the same because of something that the peer did, which is passed to `closed`. */
  giveUp(cause: PeerError): void {
    this.#isEnding = true;
    this.#connection.giveUp(cause);
  }

  destroy(): void {
    this.#isEnding = true;
    this.#connection.destroy();
  }

  ref(): void {
    this.#connection.ref();
  }

  unref(): void {
    this.#connection.unref();
  }

  // For subclasses.

  /** The length of the frame body that contains such a payload. */
  protected bodyByteCountOf(_synapse: WireSynapse, payloadByteCount: number): number {
    return payloadByteCount;
  }

  /** True once this end has decided to close: incoming messages are no longer taken. */
  protected get isEnding(): boolean {
    return this.#isEnding;
  }

  /** False while frames that arrive are dropped, or kept until a slow reactant has room. */
  protected get isTaking(): boolean {
    return !this.#isEnding && this.#holdCount === 0;
  }

  /** Takes a frame of a message. Not called after `finish`. */
  protected abstract receive(body: Span, more: boolean): void;

  /** The buffer for outgoing messages; only after `ready`. */
  protected get output(): SendBuffer {
    return this.#output as SendBuffer;
  }

  /**
   * Counts a message written to `output`.
   * @param byteCount Its length, with the heads of its frames.
   */
  protected countSent(byteCount: number, frameCount: number): void {
    this.#count.sent += 1;
    if (this.isOurs) return;
    const sentByteCount = byteCount + frameCount * this.#connection.addedByteCount;
    this.#unsent.wrote(sentByteCount, this.output.pendingBytes);
  }

  /** Counts an incoming message, whether or not it is valid. */
  protected countReceived(): void {
    this.#count.received += 1;
  }

  /**
   * For messages of one frame: drops those of several.
   * @param more Whether further frames follow the current one.
   * @returns True if the current frame belongs to such a message.
   */
  protected dropsPart(more: boolean): boolean {
    if (!more && !this.#inMultipart) return false;
    this.#inMultipart = more;
    if (!more) {
      this.countReceived();
      this.dropMalformed(new PeerError("a message of several frames instead of one"));
    }
    return true;
  }

  /**
   * Drops something that was counted as received and is not a message.
   * @throws {PeerError} if such messages outnumber the others by too many. A foreign publisher may
   *   send as many as it likes: they are for its other subscribers, and begin like one of our topics.
   */
  protected dropMalformed(cause: PeerError): void {
    this.#malformedCount += 1;
    this.#owner.malformed(cause);
    const { received } = this.#count;
    const surplus = 2 * this.#malformedCount - received;
    const isBreach = this.isOurs || this.#peer?.socketType === "PAIR";
    if (surplus <= malformedSurplusMax || !isBreach) return;
    throw tooManyMalformedError(received, this.#malformedCount, malformedSurplusMax);
  }

  /** Stops taking frames until `wait` is settled. With several calls, until all are. */
  protected holdUntil(wait: Promise<void>): void {
    this.#lastHold = wait;
    if (this.#holdCount++ === 0) this.#connection.pause();
    const release = (): void => {
      // `finish` has ended all holds.
      if (!this.#isEnding && --this.#holdCount === 0) this.#connection.resume();
    };
    wait.then(release, release);
  }

  // For the connection.

  knocks(peer: Peer | undefined): void {
    this.#meet(peer);
    if (!this.#isEnding) this.#owner.knocks?.();
  }

  #meet(peer: Peer | undefined): void {
    this.#peer = peer;
    this.#instanceIds = peer?.plexo && parseInstanceId(peer.plexo.instanceId);
  }

  ready(peer: Peer, output: SendBuffer): void {
    this.#meet(peer);
    this.#isCompact = peer.plexo?.compactVersion !== undefined;
    this.hasCalls = (peer.plexo?.compactVersion ?? 0) >= callsVersion;
    this.#sureBytesMax = this.messageBytesMax - headBytesMax;
    this.#output = output;
    if (this.#ownIntroduction !== undefined) this.introduce(this.#ownIntroduction);
    this.#owner.ready();
    const leftoversOver = this.#owner.leftovers?.over;
    if (leftoversOver !== undefined && !this.#isEnding) this.holdUntil(leftoversOver);
  }

  writable(): void {
    this.#owner.writable();
  }

  frame(body: Span, more: boolean): void {
    if (this.#isEnding) {
      if (!more && !this.isOurs) this.#untaken += 1;
    } else if (this.#holdCount > 0 && this.#lastHold !== undefined) {
      // Frames arrive while held only if the peer has ended. A copy keeps no whole chunk in memory.
      const copy = Span.of(body.bytes.slice());
      this.#owner.leftovers?.add({ link: this, body: copy, more }, this.#lastHold);
    } else {
      this.receive(body, more);
    }
  }

  pingContext(): Uint8Array {
    this.#probes.sent();
    return this.isOurs ? this.#count.context() : nothing;
  }

  ping(context: Uint8Array): void {
    if (this.isOurs) this.#count.pinged(context);
  }

  pong(context: Uint8Array): void {
    this.#count.ponged(context);
    // A plexo peer that closes echoes no context; its own PING may still wait for an earlier answer.
    if (this.isOurs && context.length === 0) this.#count.isPeerOver = true;
    this.#probes.answered();
  }

  talk(message: Uint8Array): void {
    const introduction = isCallFrame(message) ? undefined : readIntroduction(message);
    if (introduction === undefined) {
      // A slow subscriber to requests or replies slows the sender down, as for other messages.
      const wait = this.#owner.talked(message);
      if (wait !== undefined && this.#readsAhead && this.isTaking) this.holdUntil(wait);
      return;
    }
    this.#introduction = introduction;
    this.#owner.introduced();
  }

  held(isHeld: boolean): void {
    this.#isPeerFull = isHeld && this.hasCalls;
    if (!isHeld) this.#owner.writable();
  }

  closed(reason: CloseReason): void {
    this.#probes.end();
    this.#gone.open();
    this.#owner.closed(reason);
  }
}

const nothing = new Uint8Array(0);
