/** The ZMTP 3.1 or 3.0 protocol on one connection, from greeting to close, without any I/O. */
import { PeerError, TransportError } from "../../util/errors.ts";
import { checkPositive } from "../check-positive.ts";
import { compactHeadBytesMax } from "../compact/form.ts";
import { isResponderFrame } from "../requests/call-kinds.ts";
import { mayOvertake } from "../requests/control-priority.ts";
import type { Span } from "../span.ts";
import {
  encodeCommand,
  encodeError,
  explainReason,
  parseCommand,
  parseError,
  parseTalkCommand,
} from "./command.ts";
import { FrameRules, frameFlags } from "./frame.ts";
import { type FrameHandler, FrameReader } from "./frame-reader.ts";
import { type Admission, Handshake, type Peer } from "./handshake.ts";
import {
  checkHeartbeatOptions,
  Heartbeat,
  type HeartbeatOptions,
  type HeartbeatSink,
} from "./heartbeat.ts";
import type {
  FrameCipher,
  HandshakeFrame,
  LocalProperties,
  Mechanism,
  MechanismFactory,
} from "./mechanism.ts";
import type { Metadata } from "./metadata.ts";
import { checkPlexoIdentity, type PlexoIdentity, parseMetadata } from "./metadata.ts";
import type { Allocate } from "./partial-frame.ts";
import { ReadAhead } from "./read-ahead.ts";
import { nextState, type SessionEvent, type SessionState } from "./session-state.ts";
import type { SocketType } from "./socket-type.ts";
import { type MessageSink, type SubscriberSink, SubscriptionReader } from "./subscription.ts";

export interface SessionOptions {
  readonly socketType: SocketType;
  /** Sent to the peer in READY. Default: the session does not identify itself as a plexo peer. */
  readonly plexo?: PlexoIdentity | undefined;
  /** The maximum length of a message frame's body. Default: 64 MiB; 8 KiB for PUB with encryption. */
  readonly bodyBytesMax?: number | undefined;
  /** The time from `start` to the end of the handshake. Default: 30,000. */
  readonly handshakeTimeoutMs?: number | undefined;
  /**
   * `by owner`: the session calls `admissionRequested`, and the owner admits the peer. Default:
   * `at once`.
   */
  readonly admission?: Admission | undefined;
  /** Default: no PING is sent, and the peer may be silent unless it sends a TTL. */
  readonly heartbeat?: HeartbeatOptions | undefined;
  /**
   * `ours`: only plexo peers get heartbeats. Some non-plexo peers do not support PING, and libzmq
   * does not answer while its application is slow to receive. Default: `all`.
   */
  readonly heartbeatWith?: "all" | "ours" | undefined;
  /** Default: NULL. */
  readonly mechanism?: MechanismFactory | undefined;
  /** For frames that arrive in pieces. Default: `new Uint8Array`, which clears the memory first. */
  readonly allocate?: Allocate | undefined;
}

/**
 * The callbacks of a session, which it calls only from within its own methods. After `ready`, the
 * owner encrypts the bytes that the session passes to `send`, like its own messages.
 */
export interface SessionSink extends HeartbeatSink, SubscriberSink {
  /**
   * Only with `by owner`: the frame that admits the peer is ready, but withheld until `admit`,
   * which may be called from here. If the peer finishes its part of the handshake first, the
   * session calls this again, and reads nothing more until `admit`.
   * @param peer Undefined until the peer has identified itself.
   */
  admissionRequested(peer: Peer | undefined): void;
  /**
   * The handshake is over, and messages may be sent.
   * @param cipher Encrypts every frame sent from now on; undefined without encryption.
   * @returns The receiver of message frames. A PUB session ignores it, and discards everything but
   *   subscriptions.
   */
  ready(peer: Peer, cipher: FrameCipher | undefined): MessageSink;
  /** A plexo peer has sent a control message in a TALK command. The bytes are a view. */
  talk?(message: Uint8Array): void;
  /** The peer has sent a command of the flow control between plexo peers. The bytes are a view. */
  flow?(name: FlowCommand, data: Uint8Array): void;
  /** Any other command. The bytes are a view. */
  command?(name: string, data: Uint8Array): void;
}

const flowCommands = ["HOLD", "RELEASE", "PROGRESS", "MARK", "MARKED", "BACKLOG"] as const;
export type FlowCommand = (typeof flowCommands)[number];

const bodyBytesMaxDefault = 64 * 1024 * 1024;
const handshakeTimeoutMsDefault = 30_000;
// Commands are short: READY has a few properties, SUBSCRIBE a topic.
const commandBytesMax = 8 * 1024;

/**
 * Takes received bytes and the time as inputs, and calls the sink. Times are monotonic
 * milliseconds. If a method throws, the session is closed, and the owner must end the connection.
 * Errors thrown by the sink have the same effect, and are rethrown unchanged.
 */
export class Session implements FrameHandler {
  readonly #options: SessionOptions;
  readonly #sink: SessionSink;
  readonly #handshake: Handshake;
  readonly #heartbeat: Heartbeat;
  readonly #rules = new FrameRules(commandBytesMax);
  readonly #reader: FrameReader;
  /** Receives message frames. Undefined before `ready`. */
  #messages: MessageSink | undefined;
  /** Only for PUB: the same object as `#messages`. It also handles subscription commands. */
  #subscriptions: SubscriptionReader | undefined;
  #state: SessionState = "idle";
  #peer: Peer | undefined;
  /** Defined if the traffic is encrypted. */
  #cipher: FrameCipher | undefined;
  /** True in the middle of a multipart message. */
  #isWithinMessage = false;
  #paused = false;
  #holdsReplies = false;
  /** How many replies wait in `#ahead`. Later ones must not pass them. */
  #heldReplyCount = 0;
  #ahead: ReadAhead | undefined;
  #peerHasEnded = false;
  /** The time of the current call. */
  #nowMs = 0;

  /** @throws {UsageError} if an option is out of range. */
  constructor(options: SessionOptions, sink: SessionSink) {
    checkSessionOptions(options);
    const { socketType, plexo, admission = "at once" } = options;
    const timeoutMs = options.handshakeTimeoutMs ?? handshakeTimeoutMsDefault;
    this.#options = options;
    this.#sink = sink;
    this.#reader = new FrameReader(this, this.#rules, options.allocate);
    const mechanism = options.mechanism ?? ((local) => new NullMechanism(local));
    const handshakeOptions = { socketType, plexo, timeoutMs, admission, mechanism };
    this.#handshake = new Handshake(handshakeOptions, (bytes) => sink.send(bytes));
    this.#heartbeat = new Heartbeat(sink);
  }

  /** Sends the start of the greeting. Call it once, before all other methods, when connected. */
  start(nowMs: number): void {
    this.#transition("started");
    this.#handshake.start(nowMs);
  }

  /**
   * Handles received bytes. While `isReading` is false they are only buffered, so the caller should
   * stop reading.
   * @param chunk The caller must not reuse its memory.
   * @throws {PeerError} if the peer violates the protocol, or refuses the connection.
   */
  receive(chunk: Uint8Array, nowMs: number): void {
    if (this.#state === "closed") return;
    this.#heartbeat.bytesReceived(nowMs);
    this.#run(nowMs, () => {
      const taken = this.#handshake.greeted ? 0 : this.#receiveGreeting(chunk);
      if (taken < chunk.length) this.#reader.push(taken === 0 ? chunk : chunk.subarray(taken));
    });
  }

  /**
   * Handles timeouts and sends due PINGs. Early or repeated calls change nothing.
   * @throws {TransportError} if the handshake or the heartbeat times out.
   * @throws {UsageError} if the sink returns a PING context of more than 16 bytes.
   */
  wake(nowMs: number): void {
    if (this.#state === "closed") return;
    this.#run(nowMs, () => {
      if (this.#state === "traffic") this.#heartbeat.wake(nowMs);
      else this.#handshake.wake(nowMs);
    });
  }

  /** When to call `wake` next; undefined if nothing is scheduled. */
  get deadlineMs(): number | undefined {
    if (this.#state === "closed") return undefined;
    const waiting = this.#state === "traffic" ? this.#heartbeat : this.#handshake;
    return Number.isFinite(waiting.deadlineMs) ? waiting.deadlineMs : undefined;
  }

  /**
   * Stops delivering frames, even the rest of the current chunk, and suspends the heartbeat
   * timeout. A plexo peer gets PINGs more often, so that it does not consider this side dead;
   * `deadlineMs` may therefore move earlier. Does nothing once the peer has ended its stream.
   * @param holdsReplies True to keep replies and marks in order, also after `readAhead`.
   */
  pause(holdsReplies = false): void {
    if (this.#peerHasEnded) return;
    this.#paused = true;
    this.#holdsReplies = holdsReplies;
    if (!this.isReading) this.#reader.pause();
    this.#heartbeat.suspend();
  }

  /**
   * From now on `pause` holds back only the frames that must stay in order, so that replies still
   * arrive. The session buffers the held frames, and sends HOLD to stop the peer's messages. Only
   * for plexo peers.
   * @throws {PeerError} like `receive`.
   */
  readAhead(nowMs: number): void {
    if (this.#state !== "traffic") return;
    this.#ahead ??= new ReadAhead((isHolding) => {
      this.#sink.send(encodeCommand(isHolding ? "HOLD" : "RELEASE", new Uint8Array(0)));
    });
    this.#run(nowMs, () => this.#continueReading());
  }

  /** True while frames that were read ahead wait for `resume`. */
  get hasReadAhead(): boolean {
    return this.#state === "traffic" && this.#ahead?.isEmpty === false;
  }

  /** Delivers the buffered frames, and resumes reading. @throws {PeerError} like `receive`. */
  resume(nowMs: number): void {
    this.#paused = false;
    this.#heartbeat.resume(nowMs);
    this.#run(nowMs, () => {
      this.#deliverReadAhead();
      this.#continueReading();
    });
  }

  /**
   * False while received bytes are only buffered: after `pause`, or while the peer awaits
   * admission.
   */
  get isReading(): boolean {
    return !(this.#ahead?.isFull ?? this.#paused) && this.#state !== "knocking";
  }

  /**
   * Only with `by owner`: admits the peer. Sends the withheld frame, now or when it is ready. If
   * the peer has finished its part of the handshake, traffic begins, starting with the messages
   * that have already arrived. A second call does nothing.
   * @throws {PeerError} like `receive`.
   */
  admit(nowMs: number): void {
    if (this.#state === "closed") return;
    this.#run(nowMs, () => {
      this.#handshake.admit();
      if (this.#state !== "knocking" || this.#peer === undefined) return;
      this.#beginTraffic(this.#peer);
      this.#continueReading();
    });
  }

  /**
   * Sends a PING with the sink's context, or defers it as described at `Heartbeat.ping`. Does
   * nothing outside the `traffic` state.
   * @throws {UsageError} if the context has more than 16 bytes.
   */
  ping(nowMs: number): void {
    if (this.#state === "traffic") this.#run(nowMs, () => this.#heartbeat.ping(nowMs));
  }

  /** From now on PONGs carry no context; see `Heartbeat.stopEchoing`. */
  stopEchoing(): void {
    this.#heartbeat.stopEchoing();
  }

  /** Bytes were written to the socket. While traffic flows both ways, PINGs are skipped. */
  bytesSent(): void {
    this.#heartbeat.bytesSent();
  }

  /** The socket accepts no more bytes. Call `sendProgressed` when it drains. */
  sendBlocked(): void {
    this.#heartbeat.sendBlocked();
  }

  /**
   * The socket accepts bytes again, so the peer has made room.
   * @throws {UsageError} like `ping`.
   */
  sendProgressed(nowMs: number): void {
    if (this.#state !== "closed") this.#run(nowMs, () => this.#heartbeat.sendProgressed(nowMs));
  }

  /**
   * Handles the end of the peer's stream. Delivers the buffered frames even while paused, because
   * the peer no longer has them, and closes the session.
   * @returns An error if the stream ended prematurely; undefined for a clean end.
   * @throws {PeerError} like `receive`.
   */
  end(): TransportError | undefined {
    this.#peerHasEnded = true;
    this.#paused = false;
    if (this.#state === "traffic") {
      this.#run(this.#nowMs, () => {
        this.#deliverReadAhead();
        this.#reader.resume();
      });
    }
    const error = this.#endError();
    this.close();
    return error;
  }

  /**
   * Closes the session, and sends the reason to a plexo peer. A non-plexo peer gets no reason:
   * ERROR belongs to the handshake, where it means a permanent refusal, and libzmq would never
   * reconnect.
   */
  refuse(reason: string): void {
    if (this.#state !== "closed" && this.#peer?.plexo) this.#sink.send(encodeError(reason));
    this.close();
  }

  /** Drops the buffered bytes. The session does nothing from now on. */
  close(): void {
    this.#transition("closed");
    this.#reader.stop();
  }

  get state(): SessionState {
    return this.#state;
  }

  /** Defined after the peer's part of the handshake, even when the session is closed. */
  get peer(): Peer | undefined {
    return this.#peer;
  }

  /** Called by the frame reader. */
  frame(body: Span, flags: number): void {
    const opened = this.#cipher === undefined ? flags : this.#cipher.open(body);
    const ahead = this.#paused ? this.#ahead : undefined;
    if (ahead === undefined || this.#overtakes(body, opened)) {
      this.#receiveFrame(body, opened);
      return;
    }
    if (isReply(body, opened)) this.#heldReplyCount += 1;
    ahead.push(body, opened);
    if (ahead.isFull) this.#reader.pause();
  }

  #overtakes(body: Span, flags: number): boolean {
    if ((flags & frameFlags.command) === 0) return false;
    if (isReply(body, flags)) return !this.#holdsReplies && this.#heldReplyCount === 0;
    const control = parseTalkCommand(body);
    if (control !== undefined) return mayOvertake(control);
    const { name } = parseCommand(body.bytes);
    return name === "MARK" ? !this.#holdsReplies : overtakingCommands.includes(name);
  }

  #deliverReadAhead(): void {
    const ahead = this.#ahead;
    if (ahead === undefined) return;
    while (!this.#paused && this.#state === "traffic") {
      const flags = ahead.shift();
      if (flags === undefined) return;
      if (this.#heldReplyCount > 0 && isReply(ahead.body, flags)) this.#heldReplyCount -= 1;
      this.#receiveFrame(ahead.body, flags);
    }
  }

  #receiveFrame(body: Span, flags: number): void {
    if ((flags & frameFlags.command) === 0) {
      const more = (flags & frameFlags.more) !== 0;
      this.#isWithinMessage = more;
      // "as": no messages are accepted before `ready`.
      (this.#messages as MessageSink).frame(body, more);
      return;
    }
    const control = this.#state === "handshake" ? undefined : parseTalkCommand(body);
    if (control === undefined) this.#receiveCommand(body.bytes);
    else this.#sink.talk?.(control);
  }

  #receiveGreeting(chunk: Uint8Array): number {
    const taken = this.#handshake.receiveGreeting(chunk);
    if (this.#handshake.greeted) this.#transition("greeted");
    if (this.#handshake.isWithholding) this.#sink.admissionRequested(undefined);
    return taken;
  }

  #receiveCommand(body: Uint8Array): void {
    const { name, data } = parseCommand(body);
    if (name === "ERROR") {
      const reason = parseError(data);
      this.close();
      throw new PeerError(`the peer refused the connection: ${explainReason(reason)}`, {
        details: { reason },
      });
    }
    if (this.#state === "handshake") this.#receiveHandshakeCommand(name, data);
    else if (name === "PING") this.#heartbeat.receivePing(data, !this.#reader.hasMore);
    else if (name === "PONG") this.#heartbeat.receivePong(data);
    else if (isFlowCommand(name)) this.#sink.flow?.(name, data);
    else if (this.#subscriptions !== undefined) this.#subscriptions.command(name, data);
    else this.#sink.command?.(name, data);
    // Other commands are ignored, as in libzmq: they may belong to a later revision.
  }

  #receiveHandshakeCommand(name: string, data: Uint8Array): void {
    const peer = this.#handshake.receive(name, data);
    if (peer === undefined) {
      if (this.#handshake.isWithholding) this.#sink.admissionRequested(undefined);
      return;
    }
    this.#peer = peer;
    if (!this.#handshake.isWithholding) {
      this.#beginTraffic(peer);
      return;
    }
    this.#transition("knocked");
    this.#reader.pause();
    this.#sink.admissionRequested(peer);
  }

  #beginTraffic(peer: Peer): void {
    this.#transition("readied");
    const { heartbeat, heartbeatWith } = this.#options;
    const isPlexoPeer = peer.plexo !== undefined;
    const hasHeartbeat = isPlexoPeer || heartbeatWith !== "ours";
    this.#heartbeat.start(hasHeartbeat ? heartbeat : undefined, isPlexoPeer, this.#nowMs);
    this.#cipher = this.#handshake.cipher;
    this.#allowMessages(isPlexoPeer);
    const messages = this.#sink.ready(peer, this.#cipher);
    if (this.#isPublisher) this.#subscriptions = new SubscriptionReader(this.#sink);
    this.#messages = this.#subscriptions ?? messages;
  }

  get #isPublisher(): boolean {
    return this.#options.socketType === "PUB";
  }

  #allowMessages(isPlexoPeer: boolean): void {
    // An encrypted frame must be decrypted as a whole, so a PUB cannot skip the long ones.
    const keepsAll = !this.#isPublisher || this.#cipher !== undefined;
    const bytesMaxDefault = this.#isPublisher && keepsAll ? commandBytesMax : bodyBytesMaxDefault;
    // A connect-only subscriber sends its requests to the publisher as commands.
    const callBytesMax = isPlexoPeer ? this.#options.plexo?.messageBytesMax : undefined;
    const bytesMax = this.#options.bodyBytesMax ?? callBytesMax ?? bytesMaxDefault;
    // In the compact form, the message header shares a frame with the payload.
    const headBytesMax = isPlexoPeer ? compactHeadBytesMax : 0;
    this.#rules.allowMessages(bytesMax + headBytesMax + (this.#cipher?.addedByteCount ?? 0));
    if (!keepsAll) this.#rules.skipBodiesAbove(commandBytesMax);
    if (isPlexoPeer) this.#rules.allowLongCommands();
    if (this.#isPublisher) this.#rules.repairCommandFlags();
  }

  #continueReading(): void {
    if (this.isReading) this.#reader.resume();
  }

  /**
   * Reports a protocol violation to the peer. RFC 37 allows ERROR only in the handshake. plexo
   * peers also accept it later; other peers only see the connection close.
   */
  #sendError(error: PeerError): void {
    let reason: string | undefined;
    if (this.#state === "handshake") reason = this.#handshake.reasonFor(error);
    else if (this.#state === "traffic" && this.#peer?.plexo) reason = error.message;
    if (reason !== undefined) this.#sink.send(encodeError(reason));
  }

  /** Runs `act` at the time `nowMs`. An error closes the session. */
  #run(nowMs: number, act: () => void): void {
    this.#nowMs = nowMs;
    try {
      act();
    } catch (error) {
      if (error instanceof PeerError) this.#sendError(error);
      this.close();
      throw error;
    }
  }

  #transition(event: SessionEvent): void {
    this.#state = nextState(this.#state, event);
  }

  #endError(): TransportError | undefined {
    if (this.#state === "idle" || this.#state === "closed") return undefined;
    if (this.#state !== "traffic") return this.#handshake.endError();
    const unfinished = this.#reader.unfinished;
    if (unfinished !== undefined) {
      return new TransportError(
        `the peer ended the connection within a frame, after ${unfinished}`,
        { details: { unfinished } },
      );
    }
    if (!this.#isWithinMessage) return undefined;
    return new TransportError("the peer ended the connection between two frames of a message");
  }
}

/** They control the opposite direction. All but the first three belong to a mesh. */
const overtakingCommands = "HOLD RELEASE MARKED SUBSCRIBE CANCEL PEERS SYNC SYNCED".split(" ");

function isFlowCommand(name: string): name is FlowCommand {
  return flowCommands.some((each) => each === name);
}

function isReply(body: Span, flags: number): boolean {
  const control = (flags & frameFlags.command) === 0 ? undefined : parseTalkCommand(body);
  return control !== undefined && isResponderFrame(control);
}

/**
 * Validates options, also for code that creates its sessions later.
 * @throws {UsageError} if an option is out of range.
 */
export function checkSessionOptions(options: SessionOptions): void {
  checkPositive("bodyBytesMax", options.bodyBytesMax);
  checkPositive("handshakeTimeoutMs", options.handshakeTimeoutMs);
  if (options.heartbeat !== undefined) checkHeartbeatOptions(options.heartbeat);
  if (options.plexo !== undefined) checkPlexoIdentity(options.plexo);
}

// The NULL security mechanism: no authentication and no encryption.

/**
 * The whole handshake is one READY with metadata from each peer. Neither waits for the other.
 *
 * Source: RFC 37 (ZMTP 3.1), "The NULL Security Mechanism".
 */
class NullMechanism implements Mechanism {
  readonly name = "NULL";
  readonly isServer = false;
  readonly cipher = undefined;
  readonly #local: LocalProperties;
  #peerMetadata: Metadata | undefined;

  constructor(local: LocalProperties) {
    this.#local = local;
  }

  start(): HandshakeFrame {
    return { frame: encodeCommand("READY", this.#local.metadata), admits: true };
  }

  receive(name: string, data: Uint8Array): undefined {
    if (name !== "READY") {
      throw new PeerError(`command ${name} in the NULL handshake, READY or ERROR expected`, {
        details: { name },
      });
    }
    this.#peerMetadata = parseMetadata(data);
  }

  get peerMetadata(): Metadata | undefined {
    return this.#peerMetadata;
  }

  get pendingStep(): string {
    return `its READY arrived: perhaps it accepts no ${this.#local.socketType} peer`;
  }

  reasonFor(error: PeerError): string {
    return error.message;
  }
}
