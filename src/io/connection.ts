/** Runs a ZMTP session over a socket, and cleans up both when the connection ends. */
import type { Socket } from "node:net";
import { FrameSealer } from "../protocol/zmtp/frame-sealer.ts";
import type { Peer } from "../protocol/zmtp/handshake.ts";
import type { FrameCipher, MechanismFactory } from "../protocol/zmtp/mechanism.ts";
import { Session, type SessionOptions, type SessionSink } from "../protocol/zmtp/session.ts";
import type { MessageSink } from "../protocol/zmtp/subscription.ts";
import { PeerError, TransportError } from "../util/errors.ts";
import type { PeerAddress, StreamAddress } from "./address.ts";
import type { Clock } from "./clock.ts";
import { DeferredAlarm } from "./deferred-alarm.ts";
import { allocate, SendBuffer, type SendTarget } from "./send-buffer.ts";

export interface ConnectionOptions extends Omit<SessionOptions, "mechanism" | "allocate"> {
  /**
   * Returns the factory for the security mechanism of a connection. `address` is the address of an
   * outgoing connection, and undefined for an incoming one. Default: NULL for all connections.
   */
  readonly mechanismAt?: ((address: StreamAddress | undefined) => MechanismFactory) | undefined;
  /** The number of pending bytes at which `writable` becomes false. Default: 1 MiB. */
  readonly sendHighWaterBytes?: number | undefined;
}

/** Why a connection has ended. Undefined if either side closed it normally. */
export type CloseReason = PeerError | TransportError | undefined;

/** The callbacks through which a connection reports to its owner. */
export interface ConnectionSink extends Omit<SessionSink, "send" | "ready">, MessageSink {
  /**
   * The handshake is over. Incoming messages go to `frame` from now on.
   * @param output Takes outgoing messages, as frames with their headers. All frames of a message
   *   must be written together.
   */
  ready(peer: Peer, output: SendBuffer): void;
  /** `output` has become writable again. */
  writable(): void;
  /** The last call, made once. The socket, timers and listeners have been released. */
  closed(reason: CloseReason): void;
}

/** The callbacks of the listener or connector that created a connection. */
export interface ConnectionHooks {
  /** Returns the sink for a new connection. Called in the constructor of the connection. */
  accept(connection: Connection): ConnectionSink;
  /** The handshake is over. Called before `ready` of the sink. */
  readied?(connection: Connection): void;
  /** Called after `closed` of the sink. */
  closed?(connection: Connection, reason: CloseReason): void;
}

const sendHighWaterDefault = 1024 * 1024;
/**
 * After this much idle time, TCP keepalive checks whether the peer's host still has the connection.
 */
const keepAliveMs = 30_000;
/**
 * How long a peer that has ended its stream, or is sent an ERROR, has to read the data in flight.
 */
const errorLingerMs = 1_000;
// The codes of an abrupt disconnect. The session decides whether it counts as a normal end.
const disconnectCodes: ReadonlySet<unknown> = new Set(["ECONNRESET", "EPIPE", "ECONNABORTED"]);

export class Connection {
  /** The peer's address, for display. */
  readonly remote: string;
  /** The address of an outgoing connection; undefined for an incoming one. */
  readonly address: StreamAddress | undefined;
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #session: Session;
  readonly #output: SendBuffer;
  readonly #hooks: ConnectionHooks;
  readonly #sink: ConnectionSink;
  readonly #alarm: DeferredAlarm;
  #reason: CloseReason;
  /** When to destroy a connection that is ending. */
  #lingerEndsMs: number | undefined;
  /**
   * True if the peer has ended its stream, but frames that were read ahead are still undelivered.
   */
  #isEndUnread = false;
  #isWritePending = false;
  /** True if the pending write waits for room in the kernel, which only a live peer makes. */
  #isBlocked = false;
  #blockCheck: NodeJS.Immediate | undefined;
  #drainCount = 0;
  #unsentBytes = 0;
  #addedByteCount = 0;
  readonly #onWritten = (): void => this.#written();

  /**
   * Does nothing until `start`.
   * @param socket Must be connected, and created with `allowHalfOpen`.
   * @throws {UsageError} if an option is out of range.
   */
  constructor(
    socket: Socket,
    { remote, address }: PeerAddress,
    options: ConnectionOptions,
    hooks: ConnectionHooks,
    clock: Clock,
  ) {
    this.remote = remote;
    this.address = address;
    this.#socket = socket;
    this.#clock = clock;
    this.#alarm = new DeferredAlarm(clock, () => this.#handleAlarm());
    this.#output = new SendBuffer(this.#sendTarget(), {
      highWater: options.sendHighWaterBytes ?? sendHighWaterDefault,
    });
    const mechanism = options.mechanismAt?.(address);
    this.#session = new Session({ ...options, mechanism, allocate }, this.#sessionSink());
    this.#hooks = hooks;
    this.#sink = hooks.accept(this);
  }

  /** Starts the handshake and begins to read. Call it once. */
  start(): void {
    const socket = this.#socket;
    socket.setNoDelay(true);
    // For peers without heartbeats. Without keepalive, a connection would outlive a cut cable
    // forever.
    socket.setKeepAlive(true, keepAliveMs);
    socket.on("data", (chunk: Buffer) => this.#receive(chunk));
    socket.on("end", () => this.#peerEnded());
    socket.on("error", (error: NodeJS.ErrnoException) => this.#handleSocketError(error));
    socket.on("close", () => this.#closed());
    this.#guard(() => this.#session.start(this.#clock.nowMs()));
  }

  /** Undefined until the handshake is over. */
  get peer(): Peer | undefined {
    return this.#session.peer;
  }

  /** The number of bytes received from the peer, including those not processed yet. */
  get receivedBytes(): number {
    return this.#socket.bytesRead;
  }

  /** How many bytes encryption adds to each frame; 0 without it. */
  get addedByteCount(): number {
    return this.#addedByteCount;
  }

  /** Bytes that the kernel has not accepted yet. */
  get pendingBytes(): number {
    return this.#output.pendingBytes;
  }

  /** How often the socket has drained after being full, which shows that the peer is reading. */
  get drainCount(): number {
    return this.#drainCount;
  }

  /** The number of bytes that the kernel had not accepted when the connection ended. */
  get unsentBytes(): number {
    return this.#unsentBytes;
  }

  /**
   * Stops delivering frames, even in the middle of a chunk, and stops reading the socket. If the
   * peer ends its stream meanwhile, all frames already read are still delivered.
   * @param holdsReplies See `Session.pause`.
   */
  pause(holdsReplies = false): void {
    this.#session.pause(holdsReplies);
    this.#updateReading();
    this.#setAlarm();
  }

  /** Resumes, starting with the data already read. */
  resume(): void {
    this.#guard(() => this.#session.resume(this.#clock.nowMs()));
    this.#updateReading();
    if (this.#isEndUnread) this.#peerEnded();
  }

  /** Lets replies overtake while paused; see `Session.readAhead`. */
  readAhead(): void {
    this.#guard(() => this.#session.readAhead(this.#clock.nowMs()));
    this.#updateReading();
  }

  /** Admits a waiting peer; see `Session.admit`. */
  admit(): void {
    this.#guard(() => this.#session.admit(this.#clock.nowMs()));
    this.#updateReading();
  }

  /** From now on PONGs carry no context, because the owner is dropping incoming messages. */
  stopEchoing(): void {
    this.#session.stopEchoing();
  }

  /**
   * Sends a PING with the sink's context behind all earlier data: now, or when the socket drains.
   * All callers share one deferred PING. Does nothing before `ready`.
   */
  ping(): void {
    this.#guard(() => this.#session.ping(this.#clock.nowMs()));
  }

  /**
   * Closes gracefully: sends the pending data, then waits for the peer to end its stream. Frames
   * that arrive until then are still delivered. While paused, the connection notices the peer's end
   * only after reading all data before it.
   * @param lingerMs The connection is destroyed after this time. If bytes are still pending then,
   *   that becomes the close reason. With 0, only what the kernel accepts at once is sent. Across
   *   several calls, the earliest deadline applies.
   */
  end(lingerMs: number): void {
    const endsMs = this.#clock.nowMs() + lingerMs;
    if (this.#lingerEndsMs !== undefined && this.#lingerEndsMs <= endsMs) return;
    this.#lingerEndsMs = endsMs;
    if (this.#session.state !== "traffic") this.#session.close();
    this.#output.flush();
    if (lingerMs === 0) this.#lingerExpired();
    else this.#setAlarm();
  }

  /** Ends the connection, and sends the reason to a plexo peer (see `Session.refuse`). */
  refuse(reason: string): void {
    this.#session.refuse(reason);
    this.#endAfterError();
  }

  /** Like `refuse`, after a protocol violation. `cause` becomes the close reason. */
  refuseWithError(cause: PeerError): void {
    this.#reason ??= cause;
    this.refuse(cause.message);
  }

  /**
   * Ends the connection at once and drops pending data. `closed` is called afterwards.
   * @param reason Undefined for a normal end.
   */
  destroy(reason?: PeerError | TransportError): void {
    this.#reason ??= reason;
    this.#socket.destroy();
  }

  /** Keeps the process alive; the default, as in Node. */
  ref(): void {
    this.#socket.ref();
    this.#alarm.ref();
  }

  unref(): void {
    this.#socket.unref();
    this.#alarm.unref();
  }

  #sessionSink(): SessionSink {
    return {
      send: (bytes) => {
        if (!this.#output.closed) this.#output.append(bytes);
      },
      admissionRequested: (peer) => {
        this.#sink.admissionRequested(peer);
        this.#updateReading();
      },
      ready: (peer, cipher) => {
        if (cipher !== undefined) this.#encrypt(cipher);
        this.#hooks.readied?.(this);
        this.#sink.ready(peer, this.#output);
        return this.#sink;
      },
      subscribe: (prefix) => this.#sink.subscribe?.(prefix),
      cancel: (prefix) => this.#sink.cancel?.(prefix),
      pingContext: () => this.#sink.pingContext(),
      awaitsConfirmation: () => this.#sink.awaitsConfirmation?.() === true,
      ping: (context) => this.#sink.ping(context),
      pong: (context) => this.#sink.pong(context),
      talk: (message) => this.#sink.talk?.(message),
      flow: (name, data) => this.#sink.flow?.(name, data),
      command: (name, data) => this.#sink.command?.(name, data),
    };
  }

  #encrypt(cipher: FrameCipher): void {
    this.#addedByteCount = cipher.addedByteCount;
    const sealer = new FrameSealer(cipher);
    this.#output.filterBy((part) => sealer.seal(part));
  }

  #sendTarget(): SendTarget {
    return {
      write: (pieces) => this.#write(pieces),
      writable: () => this.#sink.writable(),
      emptied: () => {
        if (this.#lingerEndsMs !== undefined) this.#endOutput();
      },
    };
  }

  #updateReading(): void {
    if (this.#session.isReading) this.#socket.resume();
    else this.#socket.pause();
  }

  #receive(chunk: Buffer): void {
    // Not a Buffer, whose `slice` differs from that of a Uint8Array.
    const bytes = new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length);
    this.#guard(() => this.#session.receive(bytes, this.#clock.nowMs()));
    if (this.#session.hasReadAhead) this.#updateReading();
  }

  /** @returns True if the kernel has accepted everything. */
  #write(pieces: readonly Uint8Array[]): boolean {
    this.#session.bytesSent();
    const socket = this.#socket;
    socket.cork();
    for (const piece of pieces) socket.write(piece, this.#onWritten);
    socket.uncork();
    if (this.#isGone) return false;
    if (socket.writableLength === 0) return true;
    this.#isWritePending = true;
    if ("encrypted" in socket) this.#checkBlockedLater();
    else this.#blocked();
    return false;
  }

  /**
   * TLS completes every write asynchronously, also on a dead link. If the kernel has room, that
   * happens before the immediates of this event-loop tick, or of the next one.
   */
  #checkBlockedLater(): void {
    this.#blockCheck = setImmediate(() => {
      this.#blockCheck = setImmediate(() => this.#blocked());
    });
  }

  #blocked(): void {
    this.#isBlocked = true;
    this.#session.sendBlocked();
  }

  /**
   * The write callback. For a write that the kernel accepted at once, it comes late, when no write
   * is waiting. Node also calls it, without an error, for data that a closed socket never wrote.
   */
  #written(): void {
    if (!this.#isWritePending || this.#socket.writableLength > 0 || this.#isGone) return;
    this.#isWritePending = false;
    if (this.#isBlocked) {
      this.#isBlocked = false;
      this.#drainCount += 1;
      this.#guard(() => this.#session.sendProgressed(this.#clock.nowMs()));
    } else clearImmediate(this.#blockCheck);
    this.#output.written();
  }

  /**
   * True from the end of the socket until the call of `closed`. The kernel accepts nothing more, so
   * all pending data counts as unsent.
   */
  get #isGone(): boolean {
    return this.#socket.destroyed || this.#socket.errored !== null;
  }

  /** Runs `act`, and ends the connection if the session throws. */
  #guard(act: () => void): void {
    try {
      act();
    } catch (error) {
      this.#fail(error);
    }
    this.#setAlarm();
  }

  #fail(error: unknown): void {
    if (error instanceof PeerError) {
      this.#reason ??= error;
      this.#endAfterError();
      return;
    }
    this.#socket.destroy();
    if (!(error instanceof TransportError)) throw error;
    this.#reason ??= error;
  }

  /** Ends the connection, but gives the peer time to read any ERROR that the session has sent. */
  #endAfterError(): void {
    // Closing with unread bytes would send a TCP reset, and the peer would lose the data sent to
    // it.
    this.#socket.resume();
    this.end(errorLingerMs);
  }

  #handleSocketError(error: NodeJS.ErrnoException): void {
    if (!disconnectCodes.has(error.code)) {
      this.#reason ??= new TransportError(
        `the system ended the connection: ${error.code ?? error.message}`,
        { cause: error, details: { remote: this.remote, code: error.code } },
      );
    }
    this.#endSession();
  }

  #peerEnded(): void {
    this.#isEndUnread = this.#session.hasReadAhead;
    if (this.#isEndUnread) return;
    this.#endSession();
    // If the connection is already ending, the peer has the rest of `lingerMs` to read pending
    // data.
    if (this.#lingerEndsMs === undefined) this.end(errorLingerMs);
  }

  #endSession(): void {
    this.#guard(() => {
      const error = this.#session.end();
      this.#reason ??= error;
    });
  }

  #endOutput(): void {
    this.#output.close();
    this.#socket.end();
  }

  #lingerExpired(): void {
    const pendingBytes = this.#output.pendingBytes;
    if (pendingBytes > 0) {
      this.#reason ??= new TransportError(
        `the connection ended with ${pendingBytes} bytes unsent: the peer does not read`,
        { details: { remote: this.remote, pendingBytes } },
      );
    }
    this.#socket.destroy();
  }

  #setAlarm(): void {
    if (this.#socket.destroyed) return;
    const deadlineMs = this.#session.deadlineMs ?? Number.POSITIVE_INFINITY;
    const earlierMs = Math.min(deadlineMs, this.#lingerEndsMs ?? Number.POSITIVE_INFINITY);
    this.#alarm.set(Number.isFinite(earlierMs) ? earlierMs : undefined);
  }

  #handleAlarm(): void {
    const nowMs = this.#clock.nowMs();
    if (nowMs >= (this.#lingerEndsMs ?? Number.POSITIVE_INFINITY)) this.#lingerExpired();
    else this.#guard(() => this.#session.wake(nowMs));
  }

  #closed(): void {
    this.#alarm.set(undefined);
    this.#session.close();
    this.#unsentBytes = this.#output.pendingBytes;
    this.#output.close();
    this.#sink.closed(this.#reason);
    this.#hooks.closed?.(this, this.#reason);
  }
}
