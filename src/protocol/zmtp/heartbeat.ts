/**
 * ZMTP heartbeats: sends PING and PONG, and detects a dead peer by its silence.
 *
 * Source: RFC 37 (ZMTP 3.1), "Connection Heartbeating". As in libzmq 4.3.4, the timeout starts at
 * the first unanswered PING. Any received byte cancels it, even part of a frame.
 *
 * plexo skips a PING to a plexo peer if traffic has flowed both ways during the interval and all
 * its messages are confirmed. The timeout still starts then. If the traffic stops, the next PING
 * has the timeout less one interval for its PONG. plexo skips none if the timeout is shorter than
 * four intervals, if PINGs have a TTL, or while reading or sending is blocked. libzmq merges PONGs
 * while it cannot write, so at most one PING to it is in flight.
 */
import { PeerError, TransportError, UsageError } from "../../util/errors.ts";
import { encodePing, encodePong, parsePing, parsePong, pingTtlMsMax } from "./command.ts";

export interface HeartbeatOptions {
  /**
   * The interval between PINGs. A plexo peer gets them unless traffic flows both ways; a non-plexo
   * peer gets one only after it has been silent for this long.
   */
  readonly intervalMs: number;
  /** The peer is considered dead if nothing arrives for this long after a PING. */
  readonly timeoutMs: number;
  /** Asks the peer to close after this much silence; 0 for no such request. */
  readonly ttlMs: number;
}

export interface HeartbeatSink {
  /** Sends bytes after all earlier ones. They do not change afterwards. */
  send(bytes: Uint8Array): void;
  /** Returns the context for the next PING: at most 16 bytes, often none. */
  pingContext(): Uint8Array;
  /** True while sent messages await the confirmation that a PONG brings. */
  awaitsConfirmation?(): boolean;
  /** The peer has sent a PING. The PONG has already been sent. */
  ping(context: Uint8Array): void;
  /** The peer has answered a PING with this `context`. */
  pong(context: Uint8Array): void;
}

/**
 * The longest PING interval to a plexo peer while reading is paused. A paused session answers no
 * PINGs, so its own PINGs must show the peer that it is alive.
 */
const suspendedIntervalMs = 500;
/** With a timeout of fewer intervals, a PING that follows a skipped one would have too little time. */
const skippingIntervalsMin = 4;
const never = Number.POSITIVE_INFINITY;
/**
 * This many PONGs take less than a megabyte. A plexo peer that is paused by a slow reactant sends a
 * PING every 500 ms, so it may stay paused for five hours.
 */
const unsentPongsMax = 40_000;
const emptyContext = new Uint8Array(0);

/** The heartbeat of one connection. It has no deadline before `start`. */
export class Heartbeat {
  #options: HeartbeatOptions | undefined;
  #isPlexoPeer = false;
  readonly #sink: HeartbeatSink;
  /** When the last PING was sent or skipped; initially, when traffic began. */
  #pingedMs = never;
  /** When the oldest unanswered PING was sent. */
  #unansweredSinceMs = never;
  #lastReceivedMs = never;
  #peerTtlMs = never;
  /** Whether there was traffic since `#pingedMs`. Bytes that end in a PING or PONG do not count. */
  #hasReceived = false;
  #hasSent = false;
  #suspended = false;
  #echoes = true;
  #sendBlocked = false;
  #unsentPings = 0;
  /**
   * True if the owner wants a PING behind all its data, but an earlier PING is still unsent. The
   * requested PING is deferred until the socket drains.
   */
  #isPingDeferred = false;
  #unsentPongs = 0;

  constructor(sink: HeartbeatSink) {
    this.#sink = sink;
  }

  /**
   * Starts the heartbeat when traffic begins.
   * @param options If undefined, only `ping` sends PINGs, and there is no timeout. The peer's TTL
   *   still applies.
   * @param isPlexoPeer A plexo peer stays connected until all its data has been read. A non-plexo
   *   peer may send and exit. Its kernel would then answer a PING with a TCP reset, and unread data
   *   would be lost. So it gets no PING while there may be data to read.
   */
  start(options: HeartbeatOptions | undefined, isPlexoPeer: boolean, nowMs: number): void {
    this.#options = options;
    this.#isPlexoPeer = isPlexoPeer;
    this.#lastReceivedMs = nowMs;
    this.#pingedMs = nowMs;
    // The handshake is not traffic.
    this.#hasReceived = false;
  }

  /** Records that bytes have arrived. This also cancels the TTL of the peer's last PING. */
  bytesReceived(nowMs: number): void {
    this.#lastReceivedMs = nowMs;
    this.#unansweredSinceMs = never;
    this.#peerTtlMs = never;
    this.#hasReceived = true;
  }

  /** Records that bytes were written to the socket. */
  bytesSent(): void {
    this.#hasSent = true;
  }

  /**
   * Sends a PING if one is due.
   * @throws {TransportError} if the peer has been silent for too long.
   */
  wake(nowMs: number): void {
    if (nowMs >= this.#silenceEndsMs) throw this.#silenceError(nowMs);
    if (nowMs < this.#nextPingMs) return;
    // A skipped PING starts the timeout too, so a dead peer is detected at the same time.
    if (this.#canSkipPing) this.#startInterval(nowMs);
    else this.#sendPing(nowMs);
  }

  /** Both directions count: the peer's own PING may wait behind its data on a slow link. */
  get #canSkipPing(): boolean {
    if (this.#options === undefined || !this.#isPlexoPeer) return false;
    const { intervalMs, timeoutMs, ttlMs } = this.#options;
    if (ttlMs > 0 || timeoutMs < skippingIntervalsMin * intervalMs) return false;
    if (this.#suspended || this.#sendBlocked) return false;
    return this.#hasReceived && this.#hasSent && this.#sink.awaitsConfirmation?.() !== true;
  }

  /**
   * Sends a PING now, and the next one an interval later. While the socket is blocked, only the
   * first call does so; further calls share one PING, which is sent when the socket drains.
   * @throws {UsageError} if the sink returns a context of more than 16 bytes.
   */
  ping(nowMs: number): void {
    this.#isPingDeferred ||= this.#sendBlocked && this.#unsentPings > 0;
    this.#sendPing(nowMs);
  }

  #startInterval(nowMs: number): void {
    this.#pingedMs = nowMs;
    this.#hasReceived = false;
    this.#hasSent = false;
    if (this.#options !== undefined && this.#unansweredSinceMs === never) {
      this.#unansweredSinceMs = nowMs;
    }
  }

  #sendPing(nowMs: number): void {
    this.#startInterval(nowMs);
    if (this.#sendBlocked && ++this.#unsentPings > 1) return;
    this.#sink.send(encodePing(this.#options?.ttlMs ?? 0, this.#sink.pingContext()));
  }

  /**
   * Answers a PING. If the PING has a TTL, more data must arrive from the peer within that time.
   * @param isLast False if later data is already waiting to be read, which cancels the TTL.
   * @throws {PeerError} if the PING is malformed, or the peer does not read the PONGs.
   */
  receivePing(data: Uint8Array, isLast: boolean): void {
    const { ttlMs, context } = parsePing(data);
    this.#hasReceived = false;
    if (this.#sendBlocked && ++this.#unsentPongs > unsentPongsMax) {
      throw new PeerError(
        `the peer sends PINGs and reads no answers: ${unsentPongsMax} wait, and no more are accepted`,
        { details: { unsentPongsMax } },
      );
    }
    this.#peerTtlMs = isLast && ttlMs > 0 ? ttlMs : never;
    this.#sink.send(encodePong(this.#echoes ? context : emptyContext));
    this.#sink.ping(context);
  }

  /** @throws {PeerError} if its context is longer than 16 bytes. */
  receivePong(data: Uint8Array): void {
    this.#hasReceived = false;
    this.#sink.pong(parsePong(data));
  }

  /**
   * From now on PONGs carry no context. The owner is dropping incoming messages, and an echoed
   * context could acknowledge the messages sent before the PING.
   */
  stopEchoing(): void {
    this.#echoes = false;
  }

  /**
   * Suspends the timeouts while reading is paused. plexo peers still get PINGs, at least every 500
   * ms. Non-plexo peers get only the PINGs requested with `ping`.
   */
  suspend(): void {
    this.#suspended = true;
  }

  /** Restarts the timeouts when reading resumes. */
  resume(nowMs: number): void {
    this.#suspended = false;
    this.#restartTimeouts(nowMs);
  }

  /** The socket is blocked. Until it drains, at most one PING is queued and one is deferred. */
  sendBlocked(): void {
    this.#sendBlocked = true;
  }

  /**
   * The socket accepts bytes again. This is a sign of life, because the peer has made room.
   * @throws {UsageError} as `ping`.
   */
  sendProgressed(nowMs: number): void {
    this.#sendBlocked = false;
    this.#unsentPings = 0;
    this.#unsentPongs = 0;
    this.#restartTimeouts(nowMs);
    if (!this.#isPingDeferred) return;
    this.#isPingDeferred = false;
    this.#sendPing(nowMs);
  }

  /** When to call `wake` next; infinite if nothing is scheduled. */
  get deadlineMs(): number {
    return Math.min(this.#nextPingMs, this.#silenceEndsMs);
  }

  #restartTimeouts(nowMs: number): void {
    this.#lastReceivedMs = nowMs;
    if (this.#unansweredSinceMs !== never) this.#unansweredSinceMs = nowMs;
  }

  get #nextPingMs(): number {
    if (this.#options === undefined) return never;
    const { intervalMs } = this.#options;
    if (!this.#isPlexoPeer) {
      return this.#suspended ? never : Math.max(this.#pingedMs, this.#lastReceivedMs) + intervalMs;
    }
    return (
      this.#pingedMs + (this.#suspended ? Math.min(intervalMs, suspendedIntervalMs) : intervalMs)
    );
  }

  get #silenceEndsMs(): number {
    return this.#suspended ? never : Math.min(this.#timeoutEndsMs, this.#ttlEndsMs);
  }

  get #timeoutEndsMs(): number {
    return this.#unansweredSinceMs + (this.#options?.timeoutMs ?? never);
  }

  get #ttlEndsMs(): number {
    return this.#lastReceivedMs + this.#peerTtlMs;
  }

  #silenceError(nowMs: number): TransportError {
    const silentMs = Math.round(nowMs - this.#lastReceivedMs);
    const byTimeout = this.#timeoutEndsMs <= this.#ttlEndsMs;
    const boundMs = byTimeout ? this.#options?.timeoutMs : this.#peerTtlMs;
    const bound = byTimeout
      ? `the heartbeat timeout after a PING is ${boundMs} ms`
      : `the peer asked to be disconnected after ${boundMs} ms`;
    return new TransportError(`nothing came from the peer for ${silentMs} ms; ${bound}`, {
      details: { silentMs, boundMs },
    });
  }
}

/** @throws {UsageError} if a duration is out of range. */
export function checkHeartbeatOptions({ intervalMs, timeoutMs, ttlMs }: HeartbeatOptions): void {
  if (!(intervalMs > 0 && timeoutMs > 0)) {
    throw new UsageError(
      `heartbeat interval ${intervalMs} ms and timeout ${timeoutMs} ms: both must be above 0`,
      { details: { intervalMs, timeoutMs } },
    );
  }
  if (!(ttlMs >= 0 && ttlMs <= pingTtlMsMax)) {
    throw new UsageError(`heartbeat TTL ${ttlMs} ms: it must be from 0 to ${pingTtlMsMax}`, {
      details: { ttlMs, ttlMsMax: pingTtlMsMax },
    });
  }
}
