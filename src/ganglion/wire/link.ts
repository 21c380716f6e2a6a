/** One ZMTP connection to a peer, and the state of the messages sent and received on it. */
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

/** By how many a peer's malformed messages may outnumber its valid ones. Each costs an error. */
const malformedSurplusMax = 100;
/** An upper bound for the bytes that topic and envelope add to a payload. */
const headBytesMax = 512;

/** A reader retains the last body until the next arrives. Longer bodies are released at once. */
export const idleBodyBytesMax: number = 16 * 1024;

/** Subclasses implement the framing of messages. */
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
  /** Only plexo peers have these ids. */
  #instanceIds: InstanceIds | undefined;
  #isCompact = false;
  /** The identity that the peer has sent after the handshake. */
  #introduction: Introduction | undefined;
  /** The identity to send as soon as the handshake is complete. */
  #ownIntroduction: Introduction | undefined;
  /** The peer accepts payloads up to this length for any topic. */
  #sureBytesMax = -1;
  #isEnding = false;
  #readsAhead = false;
  /** True while the peer has asked this side to stop sending messages. */
  #isPeerFull = false;
  #holdCount = 0;
  /** The promise of the last `pauseUntil`. Frames that arrive during the pause wait for it. */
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

  /** The peer's address, for errors and incidents. */
  get remote(): string {
    return this.#connection.remote;
  }

  /** The address of an outgoing connection; undefined for an incoming one. */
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

  /** The id of the peer's ganglion; undefined for a non-plexo peer. */
  get peerId(): string | undefined {
    return this.#instanceIds?.ganglionId;
  }

  /** The id of the peer's plexus, if any; undefined for a non-plexo peer. */
  get nodeId(): string | undefined {
    const introduction = this.#introduction;
    return introduction === undefined ? this.#instanceIds?.nodeId : introduction.nodeId;
  }

  get isOurs(): boolean {
    return this.#peer?.plexo !== undefined;
  }

  /** True if the peer is a passive observer, which `ready` ignores by default. */
  get isWatcher(): boolean {
    return this.#watches !== undefined;
  }

  /** False if the peer only inspects the network, so messages sent to it would be lost. */
  get takesMessages(): boolean {
    return this.#watches !== "network";
  }

  get #watches(): Watching | undefined {
    return (this.#introduction ?? this.#peer?.plexo)?.watches;
  }

  /** False once a plexo peer is closing, and accepts no more messages. */
  get isWanted(): boolean {
    return !this.#count.isPeerOver;
  }

  /** True while the link has room for messages, and the peer accepts them. */
  get isWritable(): boolean {
    return (
      this.#output !== undefined && this.#output.writable && this.isWanted && !this.#isPeerFull
    );
  }

  /** True if all messages on this connection use the compact form, in both directions. */
  get isCompact(): boolean {
    return this.#isCompact;
  }

  /** The message size limit that the peer has announced, if any. */
  get messageBytesMax(): number {
    return this.#peer?.plexo?.messageBytesMax ?? Number.POSITIVE_INFINITY;
  }

  /**
   * The error for a payload that is too large for the peer; undefined if it fits. The peer would
   * close the connection on such a payload, and other messages would be lost too.
   */
  objectionTo(synapse: WireSynapse, payloadByteCount: number): UsageError | undefined {
    // Most payloads are so short that the exact frame length does not matter.
    if (payloadByteCount <= this.#sureBytesMax) return undefined;
    const bytesMax = this.messageBytesMax;
    if (this.bodyByteCountOf(synapse, payloadByteCount) <= bytesMax) return undefined;
    return tooLargeError(synapse.topic, payloadByteCount, this.remote, bytesMax);
  }

  /** True while reading is paused because a local receiver is slow. */
  get isHeld(): boolean {
    return this.#holdCount > 0;
  }

  /**
   * True if the peer answers a PING promptly, so silence means that it is gone. A non-plexo peer
   * answers only after it has read all earlier messages, which can take arbitrarily long. So for
   * such a peer this is false once a message was sent to it.
   */
  get answersSoon(): boolean {
    return this.isOurs || (this.#knowsPing && this.#count.sent === 0);
  }

  /** RFC 23 (ZMTP 3.0) has no PING. Old peers may mistake it for a message, or disconnect. */
  get #knowsPing(): boolean {
    return this.isOurs || this.#peer?.revision === "3.1";
  }

  /**
   * The number of messages sent but not confirmed. Non-plexo peers confirm nothing: for them it is
   * the number of messages that had not left this process when the connection ended.
   */
  get unconfirmed(): number {
    return this.isOurs ? this.#count.unconfirmed : this.#unsent.after(this.#connection.unsentBytes);
  }

  /**
   * The number of messages that a non-plexo peer sent after this side had stopped accepting. Plexo
   * peers learn how many messages were accepted, and count the rest themselves.
   */
  get untaken(): number {
    return this.#untaken;
  }

  /**
   * Resolves when the peer has answered a PING sent after all earlier data, or the link has closed.
   * Resolves immediately before `ready`, because nothing was sent yet.
   */
  probe(signal?: AbortSignal): Promise<void> {
    return this.#output === undefined ? Promise.resolve() : this.#probes.ask(signal);
  }

  /**
   * Resolves when the peer has read everything sent so far, or the link has closed. A closing plexo
   * peer reads but discards messages, so then this waits for the link to close. If the peer does
   * not support PING, this resolves when the operating system has accepted all data.
   */
  async caughtUp(signal?: AbortSignal): Promise<void> {
    if (this.#knowsPing) await this.probe(signal);
    else await this.#output?.taken(signal);
    if (this.#count.isPeerOver) await this.gone;
  }

  /** Changes with any activity on the link; see `withIdleTimeout`. */
  get traffic(): string {
    return `${this.#connection.receivedBytes} ${this.#count.received} ${this.#connection.roomCount}`;
  }

  /** True if the peer supports control messages and neither side is closing. */
  get talks(): boolean {
    return this.#isCompact && this.isWanted && !this.#isEnding;
  }

  get incompatiblePeer(): string | undefined {
    if (this.#peer === undefined || this.#isCompact) return undefined;
    const { plexo } = this.#peer;
    return `${plexo ? `plexo ${plexo.version}` : "a foreign program"} at ${this.remote}`;
  }

  /**
   * The size limit for a control message: as large as the largest payload that the peer accepts.
   */
  get talkBytesMax(): number {
    return this.messageBytesMax + compactHeadBytesMax - talkHeadByteCount;
  }

  /** Sends a plexo peer the current identity, which the handshake may have missed. */
  introduce(introduction: Introduction): void {
    if (this.#output === undefined) this.#ownIntroduction = introduction;
    else if (this.talks) void this.say(encodeIntroduction(introduction));
  }

  /** Requires `supportsControl`. @returns A promise while the send buffer is full. */
  say(message: Uint8Array): Wait {
    if (this.hasCalls && !this.#readsAhead && mayOvertake(message)) this.#readAhead();
    return writeTalk(this.output, message);
  }

  /** True if the peer supports call frames and the connection is open. */
  get carriesCalls(): boolean {
    return this.hasCalls && this.talks && !this.output.closed;
  }

  /** Sends a call frame. Requires `carriesCalls`. @returns Like `sendControl`. */
  sendCall(head: Uint8Array, payload: Uint8Array | undefined): Wait {
    if (!this.#readsAhead) this.#readAhead();
    return writeTalk(this.output, head, payload);
  }

  /** Only connections that carry requests read ahead. */
  #readAhead(): void {
    this.#readsAhead = true;
    // Defer while paused: buffered frames would be delivered while the caller is still sending.
    if (this.isHeld) queueMicrotask(() => this.#connection.readAhead());
    else this.#connection.readAhead();
  }

  /** For `UndeliveredFrames`: delivers a frame that arrived while the link was paused. */
  takeLeft(body: Span, more: boolean): Wait {
    this.#lastHold = undefined;
    try {
      this.receive(body, more);
    } catch (cause) {
      // The error would close the connection, which is already closed.
      if (!(cause instanceof PeerError)) throw cause;
    }
    return this.#lastHold;
  }

  /**
   * Stops accepting messages, reports the accepted count to a plexo peer, waits until that peer has
   * confirmed all sent messages, and closes. Closes immediately before `ready`. Resolves once
   * closed.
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

  /** Admits the waiting peer; see `LinkOwner.admissionRequested`. */
  admit(): void {
    if (!this.#isEnding) this.#connection.admit();
  }

  /** Closes the connection, and sends the reason to a plexo peer. */
  refuse(reason: string): void {
    this.#isEnding = true;
    this.#connection.refuse(reason);
  }

  /** Like `refuse`, for an error that the peer caused. `closed` receives the cause. */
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

  /** True once this side has decided to close, and drops incoming messages. */
  protected get isEnding(): boolean {
    return this.#isEnding;
  }

  /** False while incoming frames are dropped, or buffered until a slow reactant has room. */
  protected get isTaking(): boolean {
    return !this.#isEnding && this.#holdCount === 0;
  }

  /** Handles one frame of a message. Not called after `finish`. */
  protected abstract receive(body: Span, more: boolean): void;

  /** The buffer for outgoing messages. Use only after `ready`. */
  protected get output(): SendBuffer {
    return this.#output as SendBuffer;
  }

  /**
   * Counts a message written to `output`.
   * @param byteCount Its length, including frame headers.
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
   * Drops multipart messages, for formats that have one frame per message.
   * @param more Whether further frames follow the current one.
   * @returns True if the current frame belongs to a multipart message.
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
   * Drops a malformed message that was already counted as received.
   * @throws {PeerError} if malformed messages outnumber valid ones by too many. A non-plexo
   *   publisher is exempt: its messages may be for other subscribers, and only share a prefix with
   *   our topics.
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

  /** Pauses reading until `wait` settles. After several calls, until all their promises settle. */
  protected holdUntil(wait: Promise<void>): void {
    this.#lastHold = wait;
    if (this.#holdCount++ === 0) this.#connection.pause();
    const release = (): void => {
      // `finish` has already ended all pauses.
      if (!this.#isEnding && --this.#holdCount === 0) this.#connection.resume();
    };
    wait.then(release, release);
  }

  // Called by the connection.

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
      // Frames arrive during a pause only if the peer has closed. Copy, to avoid retaining the
      // chunk.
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
    // A closing plexo peer echoes no context. Its own PING may still be waiting for an earlier
    // PONG.
    if (this.isOurs && context.length === 0) this.#count.isPeerOver = true;
    this.#probes.answered();
  }

  talk(message: Uint8Array): void {
    const introduction = isCallFrame(message) ? undefined : readIntroduction(message);
    if (introduction === undefined) {
      // A slow subscriber to requests or replies applies backpressure, as for other messages.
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
