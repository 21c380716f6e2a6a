/** One client as the server sees it, from its first hello until it leaves or stays away too long. */

import type { CarrierHost } from "../../core/call-carrier.ts";
import { Origin } from "../../core/impulse-id.ts";
import { checkPattern, type TopicPattern, TopicSet } from "../../core/topic.ts";
import { systemClock } from "../../io/clock.ts";
import type { FrameSocket } from "../../io/websocket.ts";
import type { KeptMessage } from "../../protocol/kept/control-messages.ts";
import { networkTopic } from "../../protocol/kept/network-topic.ts";
import { leaseMs } from "../../protocol/kept/peer-table.ts";
import { TokenBucket } from "../../protocol/token-bucket.ts";
import {
  type ClientNotice,
  clientNoticeShape,
  closeCodes,
  type Hello,
  readJson,
  type ServerNotice,
  type Welcome,
} from "../../protocol/websocket/handshake.ts";
import type { SessionMessage } from "../../protocol/websocket/session.ts";
import { PeerError, TransportError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import { unlessAborted } from "../../util/waiting/abort.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { ConnectionCallsOwner } from "../control/connection-calls.ts";
import type { WireSynapse } from "../transport.ts";
import { keepUpMs } from "../wire/outbox.ts";
import { ClientCarrier } from "./client-carrier.ts";
import { ClientIds } from "./client-ids.ts";
import { ControlGuard } from "./control-guard.ts";
import { SessionLink } from "./link.ts";
import { loginFor } from "./login.ts";
import type { Grant } from "./permissions.ts";
import type { ServerSettings, WebSocketClient } from "./server-options.ts";

/** What a session needs from its server. */
export interface SessionOwner<User> {
  readonly settings: ServerSettings;
  /** The server's name in control messages. */
  readonly serverName: string;
  readonly carrierHost: CarrierHost<WireSynapse>;
  readonly publish: NonNullable<ConnectionCallsOwner["publish"]>;
  /** The id of the server's outermost plexus; undefined while it has none. */
  nodeId(): string | undefined;
  arrived(session: ClientSession<User>, message: SessionMessage): Wait;
  controlArrived(session: ClientSession<User>, message: Uint8Array): unknown;
  /** An untrusted client has used a new id. */
  idAdded(session: ClientSession<User>, id: string): void;
  subscriptionChanged(target: TopicPattern): void;
  /** The client has connected or disconnected, or its role in control messages has changed. */
  changed(session: ClientSession<User>): void;
  /** A message was dropped, because the client may not send it or cannot be sent it. */
  dropped(reason: "refused" | "unsendable", topic: string, cause: TransportError): void;
  /** The connection was closed because of the client's behaviour. */
  refused(remote: string, why: string): void;
  ended(session: ClientSession<User>): void;
}

/** Closes the connection with a code. */
class Violation extends PeerError {
  readonly closeCode: number;

  constructor(closeCode: number, message: string) {
    super(message);
    this.closeCode = closeCode;
  }
}

/** The interval of `tick`. It is also the resolution of a hidden tab's timers. */
export const tickMs = 250;
const silentPingsMax = 3;
/** The plexus remembers a closed state for a lease, in a table that all clients share. */
const leftTopicsMax = 2_048;

export class ClientSession<User> implements WebSocketClient<User> {
  /** The client's name in control messages. Only the holder of its secret can get this name. */
  readonly name: string;
  readonly epoch: string = new Origin().text;
  /** That of its latest connection, which differs from the first only in its expiry. */
  grant: Grant<User>;
  readonly ids: ClientIds | undefined;
  /** Limits the bytes of the schemas in its messages, which queues do not count. */
  readonly schemaBudget: TokenBucket = new TokenBucket(64 * 1024, 1024 * 1024);
  readonly link: SessionLink;
  readonly control: ClientCarrier;
  readonly subscriptions: Set<TopicPattern> = new Set();
  readonly startedMs: number = systemClock.nowMs();
  /** When its connection ended. */
  disconnectedMs: number = Number.POSITIVE_INFINITY;
  readonly #owner: SessionOwner<User>;
  readonly #guard: ControlGuard;
  readonly #matcher = new TopicSet();
  /** The topics of its control messages, for which the plexus keeps state, and when each was last used. */
  readonly #usedTopics = new Map<string, number>();
  /** Those that it has unsubscribed from. */
  readonly #leftTopics = new Set<string>();
  readonly #subscriptionsMax: number;
  readonly #messageRate: TokenBucket;
  readonly #controlRate: TokenBucket;
  /** Ends the pending calls of `flushed`. */
  readonly #flushes = new Set<(error?: Error) => void>();
  /** For how long a flush has seen no acknowledgement, and the count before that. */
  #stalledTicks = 0;
  #ackedCount = 0;
  #ackedBytes = 0;
  #isHidden = false;
  #isLeaving = false;
  #mayHaveLeft = false;
  #silentTicks = 0;
  #ticksSincePing = 0;
  #droppedCount = 0;
  #announcedDroppedCount = 0;

  constructor(owner: SessionOwner<User>, name: string, secret: string, grant: Grant<User>) {
    const { queue, queueBytesMax, messageBytesMax, ...settings } = owner.settings;
    const { isTrusted } = grant;
    this.#owner = owner;
    this.name = name;
    this.grant = grant;
    this.ids = isTrusted
      ? undefined
      : new ClientIds(secret, grant.user, (id) => owner.idAdded(this, id));
    this.#subscriptionsMax = settings.subscriptionsMax ?? (isTrusted ? 65_536 : 1_024);
    const rate = settings.messagesPerSecondMax ?? (isTrusted ? Number.POSITIVE_INFINITY : 10_000);
    const nowMs = systemClock.nowMs();
    this.#messageRate = new TokenBucket(rate, rate, nowMs);
    // A client repeats all its subscriptions at once when it connects.
    const controlRate = Math.max(rate, 1_000);
    this.#controlRate = new TokenBucket(
      controlRate,
      controlRate + 4 * this.#subscriptionsMax,
      nowMs,
    );
    this.link = new SessionLink(
      {
        arrived: (message) => owner.arrived(this, message),
        controlArrived: (message) => this.#controlArrived(message),
        noticeReceived: (text) => this.#noticeReceived(readJson(text, clientNoticeShape)),
        admit: (isMessage) => this.#admit(isMessage),
        dropped: () => void (this.#droppedCount += 1),
      },
      { name: "send queue of a WebSocket client", queue, queueBytesMax },
    );
    if (settings.dropsByDefault)
      this.link.outbox.keepUpMs = () =>
        isTrusted && !this.isWatcher ? keepUpMs.program : keepUpMs.other;
    this.link.peerId = name;
    this.link.messageBytesMax = messageBytesMax;
    this.#guard = new ControlGuard({
      grant,
      ids: this.ids,
      name,
      serverName: owner.serverName,
      respond: (message) => void this.link.sendControl(message),
      used: (topic, message) => this.#used(topic, message),
      refused: (topic) => this.refuseMessage(topic),
    });
    this.control = new ClientCarrier(this.link, this.#guard, owner);
  }

  get isWatcher(): boolean {
    return this.link.isWatcher;
  }

  get user(): User | undefined {
    return this.grant.user;
  }

  get remote(): string {
    return this.link.remote;
  }

  get isConnected(): boolean {
    return this.link.socket !== undefined;
  }

  /** Whether the client subscribes to a topic, and may receive it. */
  wants(topic: string): boolean {
    return this.#matcher.has(topic) && this.grant.receive.has(topic);
  }

  /** Counts and reports a message that the client may not send. */
  refuseMessage(topic: string): void {
    const cause = new TransportError(
      `the client at ${this.remote} may not send it${this.grant.hintFor("send", topic)}`,
    );
    this.#owner.dropped("refused", topic, cause);
  }

  // The connection.

  /** Welcomes the client on a new connection. */
  connect(socket: FrameSocket, remote: string, hello: Hello): void {
    const { link, grant } = this;
    const { messageBytesMax, pingMs } = this.#owner.settings;
    link.remote = remote;
    this.control.heartbeats.reset();
    this.#mayHaveLeft = this.#isLeaving = false;
    try {
      const wanted = new Set(hello.subscribe);
      const unsubscribe = [...this.subscriptions].filter((target) => !wanted.has(target));
      this.#apply({ ...hello, unsubscribe });
    } catch (cause) {
      return this.#violated(cause, socket);
    }
    const welcome: Welcome = {
      epoch: this.epoch,
      login: loginFor(hello.secret, grant.user, hello.token),
      receivedCount: link.session.receivedCount,
      server: this.#owner.serverName,
      client: this.name,
      isNode: this.#owner.nodeId() !== undefined,
      home: grant.user === undefined || grant.isTrusted ? undefined : this.#owner.nodeId(),
      droppedCount: this.#droppedCount,
      messageBytesMax,
      pingMs,
      isExtended: true,
      readsSchemas: true,
      send: grant.send.list,
      receive: grant.receive.list,
    };
    socket.send(JSON.stringify(welcome));
    this.disconnectedMs = Number.POSITIVE_INFINITY;
    this.#silentTicks = 0;
    link.connect(socket, hello.epoch === this.epoch ? hello.receivedCount : 0);
    // Joining announces the subscribers of all topics anyway.
    this.control.takeNewlyServed();
    this.#owner.changed(this);
  }

  receive(frame: Uint8Array | string): void {
    const { socket } = this.link;
    if (socket === undefined) return;
    this.#silentTicks = 0;
    try {
      if (typeof frame === "string") throw new PeerError("a text frame after the hello");
      this.link.receive(frame);
      // Such a client acknowledges what it has not read, and would fill the server's memory.
      if (socket.bufferedBytes() > 2 * this.link.bytesInFlightMax) this.drop();
    } catch (cause) {
      this.#violated(cause, socket);
    }
  }

  #violated(cause: unknown, socket: FrameSocket): void {
    if (!(cause instanceof PeerError)) throw cause;
    const code = cause instanceof Violation ? cause.closeCode : closeCodes.malformed;
    const why = cause instanceof Violation ? cause.message : because("malformed data", cause);
    this.#owner.refused(this.remote, why);
    closeSoon(socket, code, why);
    if (code === closeCodes.busy) this.disconnect();
    else this.end();
  }

  /** The peer has closed the connection, or it has broken. */
  closed(code: number, reason: string): void {
    if (code === closeCodes.protocolError) this.#owner.refused(this.remote, reason);
    // A proxy that reloads sends the same code as a browser that leaves a page.
    this.#mayHaveLeft = code === closeCodes.goingAway;
    if (code === closeCodes.normal || this.#isLeaving) this.end(true);
    else this.disconnect();
  }

  /** Gives up the connection. The client can resume. */
  drop(): void {
    this.link.socket?.abort(closeCodes.dropped);
    this.disconnect();
  }

  disconnect(): void {
    if (!this.isConnected) return;
    this.link.disconnect();
    this.disconnectedMs = systemClock.nowMs();
    for (const done of this.#flushes) done();
    this.#owner.changed(this);
  }

  refuse(reason = "the server has ended the session"): void {
    const { socket } = this.link;
    this.link.sendFrame();
    if (socket !== undefined) closeSoon(socket, closeCodes.refused, reason);
    this.end(true);
  }

  /** With the same permissions, the client resumes its session and its open requests. */
  reauthorize(): void {
    const { socket } = this.link;
    this.link.sendFrame();
    if (socket !== undefined) closeSoon(socket, closeCodes.dropped, "the login must be renewed");
    this.disconnect();
  }

  /** @param isExpected True if the client no longer wants its messages, so their loss is no incident. */
  end(isExpected = false): void {
    this.disconnect();
    this.#owner.ended(this);
    this.link.reset(isExpected);
    this.link.outbox.close(undefined, isExpected);
  }

  /** Counts ticks instead of time, so that a paused server does not blame its clients. */
  tick(nowMs: number): void {
    const { pingMs, resumeMs } = this.#owner.settings;
    const { session } = this.link;
    if (!this.isConnected) {
      if (nowMs >= this.disconnectedMs + resumeMs) this.end(this.#mayHaveLeft);
      return;
    }
    if (this.grant.hasExpired) return this.reauthorize();
    if (++this.#silentTicks * tickMs > (silentPingsMax + 0.5) * pingMs) return this.drop();
    if (this.#flushes.size > 0) this.#checkFlushes();
    else this.#stalledTicks = 0;
    this.control.heartbeats.tick(nowMs);
    if (this.#droppedCount > this.#announcedDroppedCount) {
      this.#announcedDroppedCount = this.#droppedCount;
      this.notify({ droppedCount: this.#droppedCount });
    }
    if (++this.#ticksSincePing * tickMs >= pingMs) {
      this.#ticksSincePing = 0;
      session.ping();
      // A hidden tab runs its timers when a frame arrives.
    } else if (this.#isHidden && this.#usedTopics.size > 0) session.acknowledge();
  }

  /** A client can respond to pings, and yet deliver nothing. */
  #checkFlushes(): void {
    const { ackedCount, ackedBytes } = this.link.session;
    // A large message on a slow link is progress, and pings are not.
    const isReading = ackedBytes > this.#ackedBytes + 4_096;
    const isStalled = ackedCount === this.#ackedCount && !isReading;
    [this.#ackedCount, this.#ackedBytes] = [ackedCount, ackedBytes];
    this.#stalledTicks = isStalled ? this.#stalledTicks + 1 : 0;
    const stalledMs = this.#stalledTicks * tickMs;
    if (this.grant.isTrusted || stalledMs <= (silentPingsMax + 1) * this.#owner.settings.pingMs)
      return;
    const { remote } = this;
    const why = `the client at ${remote} has confirmed no message for ${stalledMs} ms`;
    for (const done of this.#flushes) done(new TransportError(why, { details: { remote } }));
  }

  /**
   * Resolves when the client has delivered the messages so far, or has disconnected.
   * @throws {TransportError} (rejects) if an untrusted client makes no progress.
   */
  flushed(signal: AbortSignal | undefined): Promise<void> {
    if (!this.isConnected) return Promise.resolve();
    return new Promise((resolve, reject) => {
      const aborter = new AbortController();
      const done = (error?: Error): void => {
        this.#flushes.delete(done);
        aborter.abort();
        if (error === undefined) resolve();
        else reject(error);
      };
      this.#flushes.add(done);
      const flushed = unlessAborted(this.link.flushed(aborter.signal), signal);
      flushed.then(() => done(), done);
    });
  }

  notify(notice: ServerNotice): void {
    this.link.session.sendNotice(JSON.stringify(notice));
  }

  // What the client sends.

  /** The rejected message is not acknowledged, so the client repeats it after it has reconnected. */
  #admit(isMessage: boolean, count = 1): void {
    const bucket = isMessage ? this.#messageRate : this.#controlRate;
    if (bucket.takeSaved(count) || bucket.take(systemClock.nowMs(), count)) return;
    const what = isMessage ? "messages" : "control messages";
    const why = `more than ${bucket.perSecond} ${what} a second (messagesPerSecondMax)`;
    throw new Violation(closeCodes.busy, why);
  }

  #controlArrived(message: Uint8Array): unknown {
    try {
      const permitted = this.#guard.incoming(message);
      return permitted && this.#owner.controlArrived(this, permitted);
    } catch (cause) {
      // A request may have waited for a paused delivery, where no caller handles errors.
      if (this.link.socket !== undefined) this.#violated(cause, this.link.socket);
      return undefined;
    }
  }

  #noticeReceived(notice: ClientNotice): void {
    // A new role makes the plexus visit all clients.
    if ((notice.isNode ?? notice.isWatcher) !== undefined) this.#admit(false, 200);
    if (this.#apply(notice)) this.#owner.changed(this);
    this.link.flowNoticeReceived(notice);
    this.#isLeaving ||= notice.isLeaving === true;
    if (notice.sync === undefined) return;
    this.notify({ synced: notice.sync });
    // A client that probes the connection itself needs no ping, unless it owes an acknowledgement.
    if (this.link.session.ackedCount === this.link.session.sentCount)
      this.#ticksSincePing = -this.#owner.settings.pingMs / tickMs / 2;
  }

  /** @returns True if the client's role has changed. */
  #apply(notice: ClientNotice): boolean {
    const { subscribe = [], unsubscribe = [], serve = [], isNode, isWatcher } = notice;
    this.#checkCount(Math.max(subscribe.length, serve.length));
    for (const target of unsubscribe) this.#setSubscribed(target, false);
    for (const target of subscribe) this.#setSubscribed(target, true);
    // Every plexus describes itself, so that topic needs no announcement.
    const served = serve.filter(
      (target) => target !== networkTopic && this.control.announce(checked(target)),
    );
    this.#checkCount(this.control.servedCount);
    const before = [this.link.nodeId, this.isWatcher];
    if (isNode !== undefined) this.link.nodeId = isNode ? this.name : undefined;
    this.link.isWatcher = isWatcher ?? this.isWatcher;
    this.#isHidden = notice.isHidden ?? this.#isHidden;
    return served.length > 0 || before[0] !== this.link.nodeId || before[1] !== this.isWatcher;
  }

  #setSubscribed(target: TopicPattern, isWanted: boolean): void {
    if (this.subscriptions.has(target) === isWanted) return;
    if (isWanted) {
      this.#checkCount(this.subscriptions.add(checked(target)).size);
      this.#matcher.add(target);
    } else {
      this.subscriptions.delete(target);
      this.#matcher.delete(target);
    }
    this.#owner.subscriptionChanged(target);
  }

  #used(topic: string, message: KeptMessage | undefined): void {
    const [used, left, nowMs] = [this.#usedTopics, this.#leftTopics, systemClock.nowMs()];
    if (message !== undefined) this.control.heartbeats.received(message);
    const isKnown = used.has(topic);
    const hasReturned = left.delete(topic);
    if (message?.kind === "follow" && message.leaseMs === 0) left.add(topic);
    used.set(topic, nowMs);
    if (isKnown && !hasReturned) return;
    if (used.size > 2 * this.#subscriptionsMax) {
      for (const [each, usedMs] of used)
        if (nowMs > usedMs + 2 * leaseMs && used.delete(each)) left.delete(each);
    }
    this.#checkCount((used.size - left.size) / 2);
    if (left.size <= Math.max(leftTopicsMax, this.#subscriptionsMax)) return;
    used.delete(topic);
    left.delete(topic);
    throw new Violation(closeCodes.busy, "too many states were closed within a minute");
  }

  #checkCount(count: number): void {
    if (count <= this.#subscriptionsMax) return;
    const why = `more than ${this.#subscriptionsMax} topics (subscriptionsMax)`;
    throw new Violation(closeCodes.refused, why);
  }
}

function checked(target: TopicPattern): TopicPattern {
  try {
    checkPattern(target);
    return target;
  } catch (cause) {
    throw new PeerError("an invalid topic pattern", { cause });
  }
}

/** How long a peer has to confirm the end of a connection. */
const closeMsMax = 2_000;

/** Sends a close frame, and does not wait long for the peer's. */
export function closeSoon(socket: FrameSocket, code: number, why: string): void {
  const timer = systemClock.startTimer(closeMsMax, () => socket.abort(code));
  timer.unref();
  socket.setReferenced(false);
  // A close frame has room for 123 bytes of text.
  const { read } = new TextEncoder().encodeInto(why, new Uint8Array(123));
  void socket.close(code, why.slice(0, read)).then(() => timer.cancel());
}
