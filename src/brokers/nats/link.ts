/**
 * The connection to a NATS server, or to one server of a cluster.
 *
 * The client library reconnects and resubscribes by itself. But it loses messages that are
 * published meanwhile, so the link accepts none while disconnected.
 */
import type {
  ConnectionOptions,
  NatsConnection,
  PublishOptions,
  Status,
  Subscription,
} from "@nats-io/transport-node";
import type { Label } from "../../core/impulse-id.ts";
import { systemClock } from "../../io/clock.ts";
import { SocketGuard } from "../../io/socket-guard.ts";
import { WriteBatch } from "../../io/write-batch.ts";
import { ClosedError, TransportError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { Marks } from "../shared/marks.ts";
import { type Dialer, RetryLoop } from "../shared/retry-loop.ts";
import { SendWindow } from "../shared/send-window.ts";
import { connectError, isAbsence } from "./connect-error.ts";
import { type Coverable, CoveredSubscriptions } from "./covered-subscriptions.ts";
import { HeldWrites } from "./held-writes.ts";
import {
  allowShortMessages,
  bufferedBytesOf,
  discardSocket,
  excusePings,
  holdProcess,
  rawSenderOf,
  socketOf,
  watchFailedAttempts,
} from "./library-internals.ts";
import type { NatsLibrary } from "./load-library.ts";
import { parsePermissionViolation } from "./permission-violation.ts";
import { explain, isAuthRejection } from "./server-errors.ts";
import { ShortMessageWriter, type ShortTopic } from "./short-message-writer.ts";
import { isControlSubject, isDiscoverySubject, streamListSubject } from "./subjects.ts";

export interface NatsLinkOptions {
  /** `HOST:PORT` of each server, for error messages. */
  readonly servers: readonly string[];
  readonly sendHighWaterBytes: number;
  readonly waitForServer: boolean;
  readonly retryMinMs: number;
  readonly retryMaxMs: number;
  /** Further options for the client library; called for each new connection. */
  readonly connectionOptions: (library: NatsLibrary) => ConnectionOptions;
}

/** What a link needs from its ganglion. */
export interface NatsLinkOwner {
  /** The link has connected or reconnected. */
  connected(): void;
  /** The connection is lost, and `unconfirmedCount` messages may be lost with it. */
  disconnected(server: string, unconfirmedCount: number): void;
  /** The link has room for messages again. */
  writable(): void;
  /** The server does not permit publishing to the subject. */
  refused(subject: string, cause: Error): void;
  /**
   * Reports a failure that no caller can catch.
   * @param subject The affected subject, if any.
   */
  failed(what: string, cause: unknown, subject?: string, code?: "broker-refused"): void;
}

/** A subscription that survives reconnects. */
export interface NatsSubscription extends Coverable {
  /** True if the program works without the subscription, so a denial is not reported. */
  readonly isOptional?: boolean;
  /** True if the callback reads headers only through `arrivalOf` and `fieldsIn`. */
  readonly takesShortMessages?: boolean;
  /** Called if the server denies the subscription. */
  readonly denied?: (cause: Error) => void;
  /** True while the subscription drains: it is no longer wanted, but still accepts messages. */
  isEnding?: boolean;
  /** The subscription on the current connection. */
  current?: Subscription;
  /** The permission error, if the server denied the subscription on the current connection. */
  refusal?: TransportError | undefined;
}

export class NatsLink {
  readonly #options: NatsLinkOptions;
  readonly #owner: NatsLinkOwner;
  readonly #window: SendWindow;
  readonly #retries: RetryLoop;
  readonly #subscriptions = new Set<NatsSubscription>();
  readonly #covered = new CoveredSubscriptions<NatsSubscription>({
    subscribe: (subscription) => this.subscribe(subscription),
    drain: (subscription) => void this.#drain(subscription),
    flushed: () => this.flushed(),
  });
  /** The `reject` functions of callers that await a PONG; called if the connection breaks. */
  readonly #flushing = new Set<(cause: Error) => void>();
  /** Closes the sockets of failed attempts, which the library leaks and does not expose. */
  readonly #guard = new SocketGuard();
  readonly #held = new HeldWrites();
  readonly #batch = new WriteBatch(() => this.#shortWriter?.flush());
  #connection: NatsConnection | undefined;
  /** The writer for the current connection. */
  #shortWriter: ShortMessageWriter | undefined;
  #isConnected = false;
  /** True while the link moves to another server, and sends nothing more on this connection. */
  #isLeaving = false;
  #closed: Promise<void> | undefined;
  /**
   * When the last connection was lost; undefined while connected, and before the first connection.
   */
  #lostMs: number | undefined;

  constructor(options: NatsLinkOptions, owner: NatsLinkOwner) {
    this.#options = options;
    this.#owner = owner;
    this.#retries = new RetryLoop(options);
    this.#window = new SendWindow(
      options.sendHighWaterBytes,
      () => this.#ping(),
      () => owner.writable(),
    );
  }

  /** The current connection, or the last one; undefined before the first. */
  get connection(): NatsConnection | undefined {
    return this.#connection;
  }

  get isConnected(): boolean {
    return this.#isConnected;
  }

  get connectError(): Error | undefined {
    return this.#isConnected ? undefined : this.#retries.lastError;
  }

  get isClosing(): boolean {
    return this.#retries.isStopped;
  }

  get isWritable(): boolean {
    return this.#isConnected && !this.#isLeaving && this.#window.hasRoom;
  }

  /**
   * The longest message that the server accepts, headers included; infinite before the first
   * connection.
   */
  get messageBytesMax(): number {
    return this.#connection?.info?.max_payload ?? Number.POSITIVE_INFINITY;
  }

  /** Whether the current server itself has JetStream, not only others in its cluster. */
  get hasJetStream(): boolean {
    return this.#connection?.info?.jetstream === true;
  }

  /** @throws {PlexoError} (rejects) if no server can be reached, or all refuse the credentials. */
  async open(library: NatsLibrary): Promise<void> {
    await this.#retries.connect(this.#dialerFor(library));
  }

  #dialerFor(library: NatsLibrary): Dialer {
    return {
      connect: () => this.#connect(library),
      explain: (cause) => ({
        error: connectError(this.#options.servers, cause, library),
        isRefused: isAuthRejection(cause, library),
      }),
      report: (error) => this.#owner.failed("there is no connection yet", error),
    };
  }

  async #connect(library: NatsLibrary): Promise<void> {
    const options: ConnectionOptions = {
      ...this.#options.connectionOptions(library),
      maxReconnectAttempts: -1,
      reconnectDelayHandler: () => this.#retryDelayMs(),
    };
    await this.#adopt(await this.#guard.during(() => library.connect(options)), library);
  }

  /** Half the time since the connection was lost, within the limits, so attempts back off. */
  #retryDelayMs(): number {
    const { retryMinMs, retryMaxMs } = this.#options;
    const elapsedMs = this.#lostMs === undefined ? 0 : systemClock.nowMs() - this.#lostMs;
    return Math.min(retryMaxMs, Math.max(retryMinMs, elapsedMs / 2));
  }

  /** Resolves after `delayMs`, at `close`, or when another pause begins. */
  pause(delayMs: number): Promise<void> {
    return this.#retries.pause(delayMs);
  }

  async #adopt(connection: NatsConnection, library: NatsLibrary): Promise<void> {
    if (this.isClosing) {
      await connection.close();
      return;
    }
    this.#connection = connection;
    if (!this.#retries.isReferenced) holdProcess(connection, false);
    for (const each of this.#subscriptions) this.#subscribeOn(each, connection);
    watchFailedAttempts(connection, (cause) => this.#attemptFailed(cause, library));
    void this.#watch(connection);
    void connection.closed().then((cause) => this.#reconnectAfterClose(library, cause));
    this.#connected(connection);
  }

  /** Reports each new reason once. An absent server, and a refused login, have incidents of their own. */
  #attemptFailed(cause: unknown, library: NatsLibrary): void {
    const error = connectError(this.#options.servers, cause, library);
    const isNew = error.message !== this.#retries.lastError?.message;
    this.#retries.lastError = error;
    if (isNew && !this.isClosing && !isAuthRejection(cause, library) && !isAbsence(cause))
      this.#owner.failed("there is no connection yet", error);
  }

  /** Connects again after the client library gave up, for example on unreadable credentials. */
  async #reconnectAfterClose(library: NatsLibrary, cause: unknown): Promise<void> {
    if (this.isClosing) return;
    this.#disconnected(this.#connection?.getServer() ?? "");
    this.#owner.failed("the client library gave up the connection, so plexo reconnects", cause);
    await this.#retries.reconnect(this.#dialerFor(library), this.#retries.backOff.longest());
  }

  async #watch(connection: NatsConnection): Promise<void> {
    for await (const status of connection.status()) this.#handleStatus(connection, status);
  }

  #handleStatus(connection: NatsConnection, status: Status): void {
    switch (status.type) {
      case "disconnect":
        this.#disconnected(status.server);
        return;
      case "reconnect":
        if (!this.#retries.isReferenced) holdProcess(connection, false);
        // While closing, the subscriptions have ended and no messages are accepted.
        if (this.isClosing) return;
        // The library does not renew a denied subscription, but the server may permit it now.
        for (const each of this.#subscriptions) {
          if (each.current?.isClosed()) this.#subscribeOn(each, connection);
        }
        this.#connected(connection);
        return;
      case "ping":
        // Ask at each heartbeat, so that a few small messages get confirmed too.
        this.#window.requestConfirmation();
        excusePings(connection, (readBytes) => this.#window.excusesSilence(readBytes));
        // The heartbeat has a new timer.
        if (!this.#retries.isReferenced) holdProcess(connection, false);
        return;
      case "ldm":
        void this.#leaveLameDuck(connection, status.server);
        return;
      case "error":
        this.#handleServerError(connection.getServer(), status.error);
        return;
      default:
    }
  }

  #handleServerError(server: string, error: Error): void {
    const refusal = parsePermissionViolation(error.message);
    if (refusal === undefined)
      this.#owner.failed(`the NATS server at ${server} reports an error`, error);
    else if (refusal.operation === "publish") this.#owner.refused(refusal.subject, error);
    else this.#subscriptionDenied(refusal.subject, error);
  }

  /** Handles a denied subscription, which may be one of the library's own. */
  #subscriptionDenied(subject: string, cause: Error): void {
    const what = `the NATS server does not let this client subscribe to ${subject}`;
    const refusal = new TransportError(explain(what, cause), { cause, details: { subject } });
    // A server may permit a subject only in a queue group, and its error names a denied group.
    const isOfGroup = cause.message.includes('" using queue "');
    const refused = [...this.#subscriptions].filter(
      (each) => each.subject === subject && (isOfGroup || each.queue === undefined),
    );
    for (const each of refused) {
      each.refusal = refusal;
      this.#covered.ended(each);
      each.denied?.(cause);
    }
    const isOptional = refused.length > 0 && refused.every((each) => each.isOptional === true);
    // A program works without optional and service discovery subscriptions. The carrier judges control subjects.
    const isNeeded = !isOptional && !isControlSubject(subject) && !isDiscoverySubject(subject);
    if (isNeeded) this.#owner.failed(what, cause, subject, "broker-refused");
  }

  #connected(connection: NatsConnection): void {
    const send = rawSenderOf(connection);
    this.#shortWriter = send && new ShortMessageWriter(send);
    this.#isConnected = true;
    this.#isLeaving = false;
    this.#lostMs = undefined;
    this.#retries.lastError = undefined;
    void this.#covered.review();
    this.#owner.connected();
  }

  /**
   * @param server The lost server. While the library reconnects, `getServer` already names the next one.
   * @param why The error for callers that await the server.
   */
  #disconnected(server: string, why: Error = new TransportError("it was lost")): void {
    if (!this.#isConnected) return;
    this.#isConnected = false;
    this.#shortWriter?.close();
    this.#shortWriter = undefined;
    this.#lostMs = systemClock.nowMs();
    for (const each of this.#subscriptions) each.refusal = undefined;
    for (const fail of this.#flushing) fail(why);
    this.#flushing.clear();
    // The held messages are dropped, and count as unconfirmed.
    this.#held.release();
    this.#owner.disconnected(server, this.#window.reset());
  }

  /**
   * Moves to another server, if any, because the current one is in lame duck mode (shutting down).
   */
  async #leaveLameDuck(connection: NatsConnection, server: string): Promise<void> {
    const others = new Set([...this.#options.servers, ...(connection.info?.connect_urls ?? [])]);
    others.delete(server);
    const isAlone = others.size === 0;
    const next = isAlone ? "no other server is known" : "this client moves to another server";
    const cause = new TransportError(`it is about to shut down, and ${next}`);
    this.#owner.failed(`the NATS server at ${server} is shutting down`, cause);
    if (isAlone) return;
    // Send no new messages until those in flight have arrived.
    this.#isLeaving = true;
    await this.flushed().catch(() => {});
    if (!this.isClosing) await connection.reconnect();
  }

  /**
   * Sends a message that has an id and no reply subject. Call it only while `isWritable`.
   * @returns False if the message cannot take this fast path, and was not sent.
   */
  publishShort(
    topic: ShortTopic,
    label: Label,
    payload: Uint8Array,
    marks: Marks | undefined,
  ): boolean {
    if (this.#held.isHolding) return false;
    const byteCount = this.#shortWriter?.write(topic, label, payload, marks) ?? 0;
    if (byteCount > 0) this.#window.add(byteCount);
    return byteCount > 0;
  }

  /**
   * Sends a message. Call it only while `isWritable`.
   * @throws {Error} if it is too long for the server.
   */
  publish(subject: string, payload: Uint8Array, options: PublishOptions, bytes: number): void {
    this.#beforePublish();
    if (this.#held.isHolding) this.#publishAfterHeld(subject, payload, options);
    else this.#connection?.publish(subject, payload, options);
    this.#window.add(bytes);
  }

  /** The library's next message must follow the short ones, and shares their system call. */
  #beforePublish(): void {
    this.#batch.begin(this.#connection && socketOf(this.#connection));
    this.#shortWriter?.flush();
  }

  /** True while the operating system has not accepted all written bytes. */
  get hasBufferedBytes(): boolean {
    if (this.#held.isHolding || this.#shortWriter?.hasBufferedBytes === true) return true;
    return this.#connection !== undefined && bufferedBytesOf(this.#connection) > 0;
  }

  /**
   * Like `publish`, but this message and all later ones wait for a call of the returned function, which
   * may replace the options. If `close` runs out of time first, it sends them as they are.
   */
  publishHeld(
    subject: string,
    payload: Uint8Array,
    options: PublishOptions,
    bytes: number,
  ): (replacement: PublishOptions | undefined) => void {
    this.#shortWriter?.flush();
    let chosen = options;
    const copy = new Uint8Array(payload);
    const release = this.#held.hold(() => this.#writeHeld(subject, copy, chosen));
    this.#window.add(bytes);
    return (replacement) => {
      chosen = replacement ?? options;
      release();
    };
  }

  #publishAfterHeld(subject: string, payload: Uint8Array, options: PublishOptions): void {
    // The caller may reuse its buffer.
    const copy = new Uint8Array(payload);
    this.#held.after(() => this.#writeHeld(subject, copy, options));
  }

  #writeHeld(subject: string, payload: Uint8Array, options: PublishOptions): void {
    try {
      if (this.#isConnected) this.#connection?.publish(subject, payload, options);
    } catch (cause) {
      this.#owner.failed(`a message to ${subject} cannot be sent`, cause, subject);
    }
  }

  /**
   * Sends a message that the caller retransmits if necessary. The send window does not count it,
   * and it is dropped while the connection is down or ending.
   * @throws {Error} if it is too long for the server.
   */
  publishUncounted(subject: string, payload: Uint8Array, options: PublishOptions): void {
    const connection = this.#connection;
    if (!this.#isConnected || connection?.isDraining() !== false || connection.isClosed()) return;
    this.#beforePublish();
    // Held messages wait for the list of streams.
    if (this.#held.isHolding && subject !== streamListSubject)
      this.#publishAfterHeld(subject, payload, options);
    else connection.publish(subject, payload, options);
  }

  /** Passes all earlier messages to the client library. Returns a promise if some are held. */
  writeBuffered(): Wait {
    this.#shortWriter?.flush();
    return this.#held.isHolding ? new Promise((resolve) => this.#held.after(resolve)) : undefined;
  }

  /** Subscribes on this connection and all later ones. */
  subscribe(subscription: NatsSubscription): void {
    this.#subscriptions.add(subscription);
    // While disconnected, the next connection sends all subscriptions.
    if (this.#connection?.isClosed() === false && !this.isClosing)
      this.#subscribeOn(subscription, this.#connection);
  }

  /** Drains the subscription: resolves when its messages in flight have arrived. */
  async unsubscribe(subscription: NatsSubscription): Promise<void> {
    this.#subscriptions.delete(subscription);
    this.#covered.ended(subscription);
    await this.#drain(subscription);
  }

  async #drain(subscription: NatsSubscription): Promise<void> {
    // Without a connection there is no subscription to end.
    if (!this.isClosing) await subscription.current?.drain().catch(() => {});
  }

  /**
   * Resolves when the server has received all earlier messages. Rejects if the link is or becomes
   * disconnected.
   */
  flushed(): Promise<void> {
    return this.#window.flushed();
  }

  async #ping(): Promise<void> {
    const connection = this.#connection;
    if (connection === undefined || !this.#isConnected) throw new TransportError("not connected");
    this.#shortWriter?.flush();
    // The library's flush settles late during a reconnect, and never if the library closes first.
    await new Promise<void>((resolve, reject) => {
      this.#flushing.add(reject);
      const forget = (): void => void this.#flushing.delete(reject);
      this.#held.after(() => {
        if (this.#isConnected) connection.flush().then(resolve, reject).finally(forget);
      });
    });
  }

  /**
   * Drains both directions, at most until `lingerOver`, and closes. Repeated calls return the first
   * call's promise.
   */
  close(lingerOver: Promise<void>): Promise<void> {
    this.#closed ??= this.#close(lingerOver);
    return this.#closed;
  }

  async #close(lingerOver: Promise<void>): Promise<void> {
    this.#retries.stop();
    this.#guard.close();
    const connection = this.#connection;
    if (connection === undefined) return;
    if (this.#held.isHolding) await Promise.race([this.writeBuffered(), lingerOver]);
    this.#held.release();
    this.#shortWriter?.flush();
    this.#window.requestConfirmation();
    if (this.#isConnected) await Promise.race([connection.drain().catch(() => {}), lingerOver]);
    this.#batch.end();
    // Does nothing after a complete drain, which closes the connection.
    await connection.close();
    discardSocket(connection);
    this.#disconnected(
      connection.getServer(),
      new ClosedError("the ganglion was closed before the server had confirmed all messages"),
    );
  }

  /** Sets whether the link keeps the process alive. */
  hold(isReferenced: boolean): void {
    this.#retries.hold(isReferenced);
    if (this.#connection !== undefined) holdProcess(this.#connection, isReferenced);
  }

  #subscribeOn(subscription: NatsSubscription, connection: NatsConnection): void {
    const { subject, queue } = subscription;
    const receive = this.#covered.subscribed(subscription);
    const callback: typeof receive = (error, message) => {
      try {
        receive(error, message);
      } catch (cause) {
        // The library throws when malformed headers are read, which would end its read loop.
        this.#owner.failed(`a message to ${subject} cannot be read`, cause);
      }
    };
    const options = queue === undefined ? { callback } : { callback, queue };
    subscription.current = connection.subscribe(subject, options);
    if (subscription.takesShortMessages) allowShortMessages(subscription.current);
  }
}
