/** Connection: connects a socket with a ZMTP session, and cleans up both at the end. */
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
   * Makes the security mechanism of a connection. Its argument is the address this end connected to;
   * undefined if the peer connected. Default: NULL for all.
   */
  readonly mechanismAt?: ((address: StreamAddress | undefined) => MechanismMaker) | undefined;
  /** Bytes not taken by the system at which `writable` becomes false. Default: 1 MiB. */
  readonly sendHighWaterBytes?: number | undefined;
}

/** Why a connection has ended. Undefined if one of the ends closed it normally. */
export type CloseReason = PeerError | TransportError | undefined;

/** What a connection needs of its owner. */
export interface ConnectionSink extends Omit<SessionSink, "send" | "ready">, MessageSink {
  /**
   * The handshake is over: `frame` takes the messages.
   * @param output Where messages go from now on, frames with their heads. All frames of a message
   *   have to be written in one go.
   */
  ready(peer: Peer, output: SendBuffer): void;
  /** `output` is writable again after it was not. */
  writable(): void;
  /** The last call, once: socket, timers and listeners are gone. */
  closed(reason: CloseReason): void;
}

/** What a connection needs of the listener or connector that has made it. */
export interface ConnectionMaker {
  /** Returns the sink for a new connection. Called in the constructor of the connection. */
  accept(connection: Connection): ConnectionSink;
  /** The handshake is over. Called before `ready` of the sink. */
  readied?(connection: Connection): void;
  /** Called after `closed` of the sink. */
  closed?(connection: Connection, reason: CloseReason): void;
}

const sendHighWaterDefault = 1024 * 1024;
/** After this much silence the system checks whether the other system still has the connection. */
const keepAliveMs = 30_000;
/** How long a peer that has ended, or is sent an error, can read what is under way. */
const partingMs = 1_000;
// How an abrupt end of the peer shows. Whether it was normal, the session decides.
const endCodes: ReadonlySet<unknown> = new Set(["ECONNRESET", "EPIPE", "ECONNABORTED"]);

export class Connection {
  /** The peer's address, for people. */
  readonly remote: string;
  /** The address this end connected to; undefined if the peer connected. */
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
  /** True if the peer has ended behind frames that were read ahead. */
  #isEndUnread = false;
  #writeWaits = false;
  #roomCount = 0;
  #unsentBytes = 0;
  #addedByteCount = 0;
  readonly #onWritten = (): void => this.#written();

  /**
   * Does nothing until `start`.
   * @param socket Must be connected, and made with `allowHalfOpen`.
   * @throws {UsageError} if an option is not in its range.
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
    // For peers without heartbeats. Without it a connection with a cut cable would stay for ever.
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

  /** Bytes that the system has not taken yet. */
  get pendingBytes(): number {
    return this.#output.pendingBytes;
  }

  /** How often the system has taken bytes again after it was full, which shows that the peer reads. */
  get roomCount(): number {
    return this.#roomCount;
  }

  /** The number of bytes that the system had not taken when the connection ended. */
  get unsentBytes(): number {
    return this.#unsentBytes;
  }

  /**
   * Stops passing on frames, even in the middle of a chunk, and stops reading the socket. If the peer
   * ends meanwhile, everything read before is still passed on.
   */
  pause(): void {
    this.#session.pause();
    this.#readOrNot();
    this.#setAlarm();
  }

  /** Continues, first with what has been read already. */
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

  /** From now on PONGs return no context, because this end drops incoming messages. */
  stopEchoing(): void {
    this.#session.stopEchoing();
  }

  /**
   * Sends a PING after everything sent before, with the context of the sink: now, or when the system
   * takes bytes again. One waiting PING serves all callers. Does nothing before `ready`.
   */
  ping(): void {
    this.#guard(() => this.#session.ping(this.#clock.nowMs()));
  }

  /**
   * Sends what is pending, and ends when the peer has ended, too. Frames that arrive until then are
   * still passed on. While paused, the peer's end is noticed only after everything before it has been
   * read.
   * @param lingerMs The connection is destroyed after this time. If bytes are still pending then, that
   *   becomes its close reason. With 0, only what the system takes at once is sent. Of several calls,
   *   the one that ends first decides.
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

  /** Ends the connection, and tells the peer why if it can understand that (see `Session.refuse`). */
  refuse(reason: string): void {
    this.#session.refuse(reason);
    this.#part();
  }

  /** The same because the peer broke a rule. */
  giveUp(cause: PeerError): void {
    this.#reason ??= cause;
    this.refuse(cause.message);
  }

  /**
   * Ends the connection at once and drops what is pending. `closed` is called afterwards.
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

  /** @returns True if the system has taken everything. */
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
   * Called late for a write that the system took at once, when nothing waits. Node also calls it,
   * without an error, for data that a closed socket never wrote.
   */
  #written(): void {
    if (!this.#writeWaits || this.#socket.writableLength > 0 || this.#isGone) return;
    this.#writeWaits = false;
    this.#roomCount += 1;
    this.#guard(() => this.#session.sendProgressed(this.#clock.nowMs()));
    this.#output.written();
  }

  /**
   * True from the end of the socket to the call of `closed`. The system takes nothing more, so
   * everything pending counts as unsent.
   */
  get #isGone(): boolean {
    return this.#socket.destroyed || this.#socket.errored !== null;
  }

  /** Runs `act`, in which the session may find a reason to end the connection. */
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

  /** Ends after an error of the peer, but lets it read first what the session may have told it. */
  #part(): void {
    // With unread bytes the system would reset the connection, and the peer would lose what was sent.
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
    // If this end is ending already, the peer has the rest of `lingerMs` to read what is pending.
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
