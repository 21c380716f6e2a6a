/** Connects to a TCP or Unix-domain address, and reconnects when the connection ends. */
import type { Socket } from "node:net";
import { checkSessionOptions } from "../protocol/zmtp/session.ts";
import { PeerError, TransportError } from "../util/errors.ts";
import { formatAddress, type StreamAddress } from "./address.ts";
import { Alarm } from "./alarm.ts";
import { BackOff, type BackOffOptions } from "./back-off.ts";
import { checkRemoteAddress } from "./check-address.ts";
import { type Clock, systemClock } from "./clock.ts";
import {
  type CloseReason,
  Connection,
  type ConnectionOptions,
  type ConnectionSink,
} from "./connection.ts";
import { Dial } from "./dial.ts";
import { type EndpointOwner, remoteOf } from "./endpoint.ts";
import { systemResolver } from "./host-resolver.ts";
import { isKeptAliveByConnecting } from "./pending-connects.ts";
import { explainSystemError, hasErrorCode, type SystemErrorInfo } from "./system-error.ts";

export interface ConnectorOptions extends ConnectionOptions, BackOffOptions {
  /** The timeout for connecting; the handshake has its own timeout. Default: 10,000. */
  readonly connectTimeoutMs?: number | undefined;
  /** Appended to the error if nothing listens at the address: what the user may have forgotten. */
  readonly absenceHint?: string | undefined;
}

const connectTimeoutMsDefault = 10_000;
/** How often an unreferenced connector checks whether it alone keeps the process alive. */
const exitCheckMs = 200;

/**
 * Connects and reconnects until closed. The retry delay grows with each failure, and is longest
 * after the peer violated the protocol or refused the connection. The delay resets after a
 * connection that completed its handshake and lasted as long as the preceding delay.
 */
export class Connector {
  readonly address: StreamAddress;
  /** True if the last attempt has neither completed a handshake nor shown that nobody listens. */
  isUnreachable = false;
  readonly #options: ConnectorOptions;
  readonly #owner: EndpointOwner;
  readonly #clock: Clock;
  readonly #backOff: BackOff;
  /** Fires at the end of the retry delay, or at the connect timeout. */
  readonly #alarm: Alarm;
  /** Only while unreferenced: fires when it is time to check whether the process could exit. */
  readonly #exitCheck: Alarm;
  #dial: Dial | undefined;
  #isWaiting = false;
  /**
   * True if the last attempt was aborted to let the process exit, but the process is still running.
   */
  #wasAbortedForExit = false;
  /**
   * The end of the last retry delay. An earlier attempt that fails does not increase the backoff.
   */
  #waitEndsMs = Number.NEGATIVE_INFINITY;
  #referenced = true;
  #closed = false;

  /**
   * Starts connecting. Never calls the owner synchronously.
   * @throws {UsageError} if the address or an option is out of range.
   */
  constructor(
    address: StreamAddress,
    options: ConnectorOptions,
    owner: EndpointOwner,
    clock: Clock = systemClock,
  ) {
    this.address = checkRemoteAddress(address);
    checkSessionOptions(options);
    // Throws if a key for this address is missing.
    options.mechanismAt?.(this.address);
    this.#options = options;
    this.#owner = owner;
    this.#clock = clock;
    this.#backOff = new BackOff(options);
    this.#alarm = new Alarm(clock, () => this.#handleAlarm());
    this.#exitCheck = new Alarm(clock, () => this.#checkExit());
    this.#exitCheck.unref();
    this.#connect();
  }

  /**
   * Skips the rest of the retry delay, for a caller that needs the connection now.
   * @returns False if no attempt starts: the connector is connected, connecting or closed.
   */
  tryNow(): boolean {
    if (!this.#isWaiting) return false;
    this.#connect();
    return true;
  }

  /**
   * Stops reconnecting. An existing connection stays open, and belongs to the owner. Idempotent.
   */
  close(): void {
    this.#closed = true;
    this.#isWaiting = false;
    this.#alarm.set(undefined);
    this.#endDial();
  }

  /** Keeps the process alive between connections; the default, as in Node. */
  ref(): void {
    this.#referenced = true;
    this.#alarm.ref();
    this.#dial?.ref();
    this.#exitCheck.set(undefined);
  }

  /** Applies to future connections, too. */
  unref(): void {
    this.#referenced = false;
    this.#alarm.unref();
    this.#dial?.unref();
    this.#scheduleExitCheck();
  }

  #connect(): void {
    this.#isWaiting = false;
    this.#dial = new Dial(this.address, {
      clock: this.#clock,
      addressesOf: (host) => systemResolver.addressesOf(host),
      connected: (socket) => this.#connected(socket),
      failed: (cause) => this.#failed(explainSystemError("connect", cause), cause),
    });
    if (!this.#referenced) this.#dial.unref();
    this.#alarm.set(this.#clock.nowMs() + this.#connectTimeoutMs);
    if (!this.#wasAbortedForExit) this.#scheduleExitCheck();
    this.#wasAbortedForExit = false;
  }

  #endDial(): void {
    this.#dial?.abort();
    this.#dial = undefined;
    this.#exitCheck.set(undefined);
  }

  #connected(socket: Socket): void {
    this.#endDial();
    this.#alarm.set(undefined);
    this.isUnreachable = true;
    const accept = (connection: Connection): ConnectionSink => {
      if (!this.#referenced) connection.unref();
      return this.#owner.accept(connection);
    };
    let readyMs: number | undefined;
    const readied = (): void => {
      readyMs = this.#clock.nowMs();
      this.isUnreachable = false;
    };
    const closed = (_connection: Connection, reason: CloseReason): void => {
      if (readyMs !== undefined) this.#backOff.worked(this.#clock.nowMs() - readyMs);
      this.#retry(reason instanceof PeerError ? this.#backOff.longest() : this.#backOff.next());
    };
    const peer = { remote: remoteOf(socket, this.address), address: this.address };
    new Connection(socket, peer, this.#options, { accept, readied, closed }, this.#clock).start();
  }

  #failed({ codes: reason, text, blame, isFinal }: SystemErrorInfo, cause?: unknown): void {
    this.#endDial();
    const leftMs = this.#waitEndsMs - this.#clock.nowMs();
    const nextMs = (): number => (isFinal ? this.#backOff.longest() : this.#backOff.next());
    const retryMs = Math.round(leftMs > 0 ? leftMs : nextMs());
    this.#retry(retryMs);
    const where = formatAddress(this.address);
    const { absenceHint } = this.#options;
    const isAbsent = hasErrorCode(cause, "ECONNREFUSED", "ENOENT");
    // Of the several addresses of a name, some may be unusable.
    this.isUnreachable = !isAbsent && !reason.includes("ECONNREFUSED");
    const hint = isAbsent && absenceHint !== undefined ? `. ${absenceHint}` : "";
    this.#owner.failed(
      new TransportError(`cannot connect to ${where}: ${text}; next try in ${retryMs} ms${hint}`, {
        cause,
        details: { address: this.address, reason, blame, retryMs },
      }),
    );
  }

  #retry(waitMs: number): void {
    if (this.#closed) return;
    this.#isWaiting = true;
    this.#waitEndsMs = this.#clock.nowMs() + waitMs;
    this.#alarm.set(this.#waitEndsMs);
  }

  #handleAlarm(): void {
    if (this.#dial === undefined) {
      this.#connect();
      return;
    }
    const what = this.#dial.isLookingUp ? "no name server has answered" : "no answer";
    const text = `${what} in ${this.#connectTimeoutMs} ms`;
    this.#failed({ codes: text, text, blame: "network", isFinal: false });
  }

  // A pending connect keeps the event loop alive even if its socket is unreferenced.

  #scheduleExitCheck(): void {
    if (this.#referenced || this.#dial === undefined) return;
    this.#exitCheck.set(this.#clock.nowMs() + exitCheckMs);
  }

  #checkExit(): void {
    if (!isKeptAliveByConnecting()) {
      this.#scheduleExitCheck();
      return;
    }
    this.#endDial();
    // If the process stays alive for another reason, the next attempt gets its full timeout.
    this.#wasAbortedForExit = true;
    this.#retry(this.#backOff.next());
  }

  get #connectTimeoutMs(): number {
    return this.#options.connectTimeoutMs ?? connectTimeoutMsDefault;
  }
}
