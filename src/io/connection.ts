/** Runs a ZMTP session over a socket, and cleans up both when the connection ends. */
import type { Socket } from "node:net";
import { PeerError, TransportError } from "../errors.ts";
import { FrameSealer } from "../protocol/zmtp/frame-sealer.ts";
import type { Peer } from "../protocol/zmtp/handshake.ts";
import type { FrameCipher, MechanismMaker } from "../protocol/zmtp/mechanism.ts";
import { Session, type SessionOptions, type SessionSink } from "../protocol/zmtp/session.ts";
import type { MessageSink } from "../protocol/zmtp/subscription.ts";
import type { Place, StreamAddress } from "./address.ts";
import type { Clock } from "./clock.ts";
import { FairAlarm } from "./fair-alarm.ts";
import { SendBuffer, type SendTarget } from "./send-buffer.ts";

export interface ConnectionOptions extends Omit<SessionOptions, "mechanism"> {
  /**
   * Returns the factory for the security mechanism of a connection. `address` is the address of an
   * outgoing connection, and undefined for an incoming one. Default: NULL for all connections.
   */
  readonly mechanismAt?: ((address: StreamAddress | undefined) => MechanismMaker) | undefined;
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
export interface ConnectionMaker {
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
const partingMs = 1_000;
// The codes of an abrupt disconnect. The session decides whether it counts as a normal end.
const endCodes: ReadonlySet<unknown> = new Set(["ECONNRESET", "EPIPE", "ECONNABORTED"]);

export class Connection {
  /** The peer's address, for display. */
  readonly remote: string;
  /** The address of an outgoing connection; undefined for an incoming one. */
  readonly address: StreamAddress | undefined;
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #session: Session;
  readonly #output: SendBuffer;
  readonly #maker: ConnectionMaker;
  readonly #sink: ConnectionSink;
  readonly #alarm: FairAlarm;
  #reason: CloseReason;
  /** When to destroy a connection that is ending. */
  #endsMs: number | undefined;
  /**
   * True if the peer has ended its stream, but frames that were read ahead are still undelivered.
   */
  #isEndUnread = false;
  #writeWaits = false;
  #roomCount = 0;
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
    { remote, address }: Place,
    options: ConnectionOptions,
    maker: ConnectionMaker,
    clock: Clock,
  ) {
    this.remote = remote;
    this.address = address;
    this.#socket = socket;
    this.#clock = clock;
    this.#alarm = new FairAlarm(clock, () => this.#ring());
    this.#output = new SendBuffer(this.#sendTarget(), {
      highWater: options.sendHighWaterBytes ?? sendHighWaterDefault,
    });
    const mechanism = options.mechanismAt?.(address);
    this.#session = new Session({ ...options, mechanism }, this.#sessionSink());
    this.#maker = maker;
    this.#sink = maker.accept(this);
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
    socket.on("error", (error: NodeJS.ErrnoException) => this.#failedBySystem(error));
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
  get roomCount(): number {
    return this.#roomCount;
  }

  /** The number of bytes that the kernel had not accepted when the connection ended. */
  get unsentBytes(): number {
    return this.#unsentBytes;
  }

  /**
   * Stops delivering frames, even in the middle of a chunk, and stops reading the socket. If the
   * peer ends its stream meanwhile, all frames already read are still delivered.
   */
  pause(): void {
    this.#session.pause();
    this.#readOrNot();
    this.#setAlarm();
  }

  /** Resumes, starting with the data already read. */
  resume(): void {
    this.#guard(() => this.#session.resume(this.#clock.nowMs()));
    this.#readOrNot();
    if (this.#isEndUnread) this.#peerEnded();
  }

  /** Lets replies overtake while paused; see `Session.readAhead`. */
  readAhead(): void {
    this.#guard(() => this.#session.readAhead(this.#clock.nowMs()));
    this.#readOrNot();
  }

  /** Admits a waiting peer; see `Session.admit`. */
  admit(): void {
    this.#guard(() => this.#session.admit(this.#clock.nowMs()));
    this.#readOrNot();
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
    if (this.#endsMs !== undefined && this.#endsMs <= endsMs) return;
    this.#endsMs = endsMs;
    if (this.#session.state !== "traffic") this.#session.close();
    this.#output.flush();
    if (lingerMs === 0) this.#endInVain();
    else this.#setAlarm();
  }

  /** Ends the connection, and sends the reason to a plexo peer (see `Session.refuse`). */
  refuse(reason: string): void {
    this.#session.refuse(reason);
    this.#part();
  }

  /** Like `refuse`, after a protocol violation. `cause` becomes the close reason. */
  giveUp(cause: PeerError): void {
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
      knocks: (peer) => {
        this.#sink.knocks(peer);
        this.#readOrNot();
      },
      ready: (peer, cipher) => {
        if (cipher !== undefined) this.#encrypt(cipher);
        this.#maker.readied?.(this);
        this.#sink.ready(peer, this.#output);
        return this.#sink;
      },
      subscribe: (prefix) => this.#sink.subscribe?.(prefix),
      cancel: (prefix) => this.#sink.cancel?.(prefix),
      pingContext: () => this.#sink.pingContext(),
      ping: (context) => this.#sink.ping(context),
      pong: (context) => this.#sink.pong(context),
      talk: (message) => this.#sink.talk?.(message),
      held: (isHeld) => this.#sink.held?.(isHeld),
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
        if (this.#endsMs !== undefined) this.#endOutput();
      },
    };
  }

  #readOrNot(): void {
    if (this.#session.isReading) this.#socket.resume();
    else this.#socket.pause();
  }

  #receive(chunk: Buffer): void {
    // Not a Buffer, whose `slice` differs from that of a Uint8Array.
    const bytes = new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length);
    this.#guard(() => this.#session.receive(bytes, this.#clock.nowMs()));
    if (this.#session.hasReadAhead) this.#readOrNot();
  }

  /** @returns True if the kernel has accepted everything. */
  #write(pieces: readonly Uint8Array[]): boolean {
    const socket = this.#socket;
    socket.cork();
    for (const piece of pieces) socket.write(piece, this.#onWritten);
    socket.uncork();
    if (this.#isGone) return false;
    if (socket.writableLength === 0) return true;
    this.#writeWaits = true;
    this.#session.sendBlocked();
    return false;
  }

  /**
   * The write callback. For a write that the kernel accepted at once, it comes late, when no write
   * is waiting. Node also calls it, without an error, for data that a closed socket never wrote.
   */
  #written(): void {
    if (!this.#writeWaits || this.#socket.writableLength > 0 || this.#isGone) return;
    this.#writeWaits = false;
    this.#roomCount += 1;
    this.#guard(() => this.#session.sendProgressed(this.#clock.nowMs()));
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
      this.#part();
      return;
    }
    this.#socket.destroy();
    if (!(error instanceof TransportError)) throw error;
    this.#reason ??= error;
  }

  /** Ends the connection, but gives the peer time to read any ERROR that the session has sent. */
  #part(): void {
    // Closing with unread bytes would send a TCP reset, and the peer would lose the data sent to
    // it.
    this.#socket.resume();
    this.end(partingMs);
  }

  #failedBySystem(error: NodeJS.ErrnoException): void {
    if (!endCodes.has(error.code)) {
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
    if (this.#endsMs === undefined) this.end(partingMs);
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

  #endInVain(): void {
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
    const earlierMs = Math.min(deadlineMs, this.#endsMs ?? Number.POSITIVE_INFINITY);
    this.#alarm.set(Number.isFinite(earlierMs) ? earlierMs : undefined);
  }

  #ring(): void {
    const nowMs = this.#clock.nowMs();
    if (nowMs >= (this.#endsMs ?? Number.POSITIVE_INFINITY)) this.#endInVain();
    else this.#guard(() => this.#session.wake(nowMs));
  }

  #closed(): void {
    this.#alarm.set(undefined);
    this.#session.close();
    this.#unsentBytes = this.#output.pendingBytes;
    this.#output.close();
    this.#sink.closed(this.#reason);
    this.#maker.closed?.(this, this.#reason);
  }
}
