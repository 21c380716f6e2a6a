/**
 * "plexo/websocket": WebSocketGanglion, which connects a web page or a program to a
 * `WebSocketServerGanglion`. It runs in browsers, Node, Deno and Bun.
 */

import type { CallCarrier } from "../../core/call-carrier.ts";
import type { Impulse } from "../../core/impulse.ts";
import { Origin } from "../../core/impulse-id.ts";
import { dropIncident, failureIncident } from "../../core/incident.ts";
import type { Sending } from "../../core/linger.ts";
import { metadataOf } from "../../core/metadata-fields.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { Patience } from "../../core/queue.ts";
import { type ReadableStore, ValueStore } from "../../core/readable-store.ts";
import type { Talk } from "../../core/talk.ts";
import { isPattern, matches, type TopicPattern } from "../../core/topic.ts";
import { isTabHidden } from "../../io/due-timers.ts";
import { type FrameSocket, watchPage } from "../../io/websocket.ts";
import { decodeFields } from "../../protocol/compact/fields.ts";
import {
  type ClientNotice,
  closeCodes,
  expiredLoginReason,
  type Hello,
  readJson,
  type ServerNotice,
  serverNoticeShape,
  subprotocol,
  type Welcome,
  welcomeShape,
} from "../../protocol/websocket/handshake.ts";
import type { SessionMessage } from "../../protocol/websocket/session.ts";
import { PeerError, type PlexoError, TransportError, UsageError } from "../../util/errors.ts";
import { CountWaiters } from "../../util/waiting/count-waiters.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { ConnectionCalls } from "../control/connection-calls.ts";
import { ConnectionControl } from "../control/connection-control.ts";
import { PauseGuard } from "../pauses/pause-guard.ts";
import { TransportGanglion, WireSynapse } from "../transport.ts";
import { sendingTo } from "../wire/sending.ts";
import { Dialer } from "./dialer.ts";
import { coveredRenewalMs, HeartbeatCover } from "./heartbeat-cover.ts";
import { SessionLink } from "./link.ts";
import { type ConnectionStatus, checkWebSocketOptions, type WebSocketOptions } from "./options.ts";

export type { ConnectionStatus, WebSocketOptions } from "./options.ts";

/**
 * A transport to one WebSocket server. It connects at once, reconnects by itself, and resumes where
 * it was interrupted.
 *
 * ```ts
 * const socket = new WebSocketGanglion({ url: "ws://localhost:8080" });
 * const plexus = new Plexus({ ganglia: [socket] });
 * plexus.react(Temperature, ({ celsius }) => console.log(celsius));
 * ```
 */
export class WebSocketGanglion extends TransportGanglion {
  readonly #link: SessionLink;
  readonly #dialer: Dialer;
  readonly #calls: ConnectionCalls;
  readonly #control: ClientControl;
  readonly #status: ValueStore<ConnectionStatus>;
  readonly #secret = new Origin().text + new Origin().text;
  /** How often each target is subscribed to: by own reactants, and by the plexus. */
  readonly #subscriptions = new Map<TopicPattern, number>();
  readonly #served = new Set<TopicPattern>();
  /** The notices since the hello, which wait for the welcome; undefined at other times. */
  #earlyNotices: ClientNotice[] | undefined;
  #welcome: Welcome | undefined;
  #droppedCount = 0;
  /** True until the first attempt has ended. */
  #isOpening = true;
  /** True once `opened` was read. It then reports a refusal of the first attempt. */
  #isWatched = false;
  #syncCount = 0;
  readonly #synced = new CountWaiters();
  readonly #cover = new HeartbeatCover(() => this.inEffect());
  readonly #pauses = new PauseGuard<SessionLink>({
    timeoutMs: () => 2 * (this.#welcome?.pingMs ?? Number.POSITIVE_INFINITY),
    probe: (link) => link.probe(),
    suspicionChanged: (_, isSuspect) => {
      if (!isSuspect) this.#hasSentAfterPause = false;
    },
    probed: () => this.readinessChanged(),
  });
  /** True if a message is lost in case that the session has expired during a pause of this process. */
  #hasSentAfterPause = false;
  readonly #unwatchPage: () => void;

  /** @throws {UsageError} if an option is invalid. */
  constructor(options: WebSocketOptions) {
    const url = checkWebSocketOptions(options);
    // The query may contain a secret.
    super(options, url.href.replace(/\/?(\?.*)?$/, ""));
    const status = { state: "connecting", since: Date.now(), gaps: 0 } as const;
    this.#status = new ValueStore<ConnectionStatus>(status, (cause) =>
      this.#reportFailure("reactant-failed", "a listener for the status failed", cause),
    );
    const link: SessionLink = new SessionLink(
      {
        arrived: (message) => this.#arrived(message),
        controlArrived: (message) => this.junction?.heard?.(message, this, link.peerId),
        noticeReceived: (text) => this.#noticeReceived(readJson(text, serverNoticeShape)),
        refusalOf: (topic) => this.#refusalOf(topic, "send"),
      },
      {
        name: `send queue of ${this.name}`,
        queue: { ...options.queue, limit: options.queue?.limit ?? 10_000 },
        queueBytesMax: 16 * 1024 * 1024,
      },
    );
    link.remote = url.host;
    this.#link = link;
    const { carrierHost } = this;
    this.#calls = new ConnectionCalls(carrierHost, {
      linkTo: (peer) => (peer === link.peerId ? { link, outbox: link.outbox } : undefined),
      publish: (impulse, peers) => {
        const isWanted = link.socket !== undefined && !this.#refusalOf(impulse.topic, "send");
        if (isWanted && !peers.includes(link.peerId ?? "")) carrierHost.offer(impulse);
      },
    });
    this.#control = new ClientControl(link, this.#calls, {
      isOpening: () => this.#isOpening,
      serve: (target) => {
        if (this.#served.size < this.#served.add(target).size) this.#notify({ serve: [target] });
      },
      refusalOf: (topic) => {
        const { state, error } = this.#status.getSnapshot();
        return state === "refused" ? error : link.socket && this.#refusalOf(topic, "send");
      },
      home: () => this.#welcome?.home,
      whyDisconnected: () => {
        const { error } = this.#status.getSnapshot();
        return link.socket ? undefined : (error?.message ?? `${this.name} is not connected yet`);
      },
      sending: () => this.#cover.sending(),
      covers: (topic, sender) => link.socket && this.#cover.covers(topic, sender),
      reportTooLarge: (topic, cause) => this.droppedElsewhere("unsendable", topic, cause),
    });
    this.#dialer = new Dialer(
      {
        name: this.name,
        hello: () => this.#hello(),
        subprotocol,
        received: (frame, socket) => {
          if (typeof frame !== "string") link.receive(frame);
          else if (link.socket === undefined) this.#welcomed(socket, frame);
        },
        ended: (error, code, isFinal) => this.#ended(error, code, isFinal),
      },
      url.href,
      options,
    );
    this.#dialer.dial();
    const dial = (): void => (this.#state === "refused" ? undefined : this.#dialer.dial());
    this.#unwatchPage = watchPage({
      changed: () => {
        this.#notify({ isHidden: isTabHidden() });
        if (!isTabHidden()) dial();
      },
      // Chromium would close the socket like that of a closed tab, which ends the session, and only
      // when the page wakes.
      suspended: () => {
        if (this.#state === "refused") return;
        this.#dialer.abort();
        this.#disconnected({ state: this.#welcome === undefined ? "connecting" : "reconnecting" });
      },
      resumed: dial,
      left: () => {
        this.#notify({ isLeaving: true });
        link.sendFrame();
      },
    });
  }

  /** The state of the connection, as a store that a page can show. */
  get status(): ReadableStore<ConnectionStatus> {
    return this.#status;
  }

  /**
   * Resolves when the first attempt to connect has ended; after a failure the ganglion keeps trying.
   * Rejects if the server refused the client. You need not await it.
   */
  override get opened(): Promise<void> {
    this.#isWatched = true;
    return this.untilReady(() => !this.#isOpening).then(() => this.checkSends());
  }

  /** The address of the server. */
  get remote(): string {
    return this.#link.remote;
  }

  /**
   * Connects now, for example after a login. An open connection is replaced, so that the server
   * authorizes the client again.
   * @throws {ClosedError} after `close()`.
   */
  reconnect(): void {
    this.checkOpen();
    this.#dialer.abort();
    this.#dialer.dial();
    this.#disconnected({ state: this.#welcome === undefined ? "connecting" : "reconnecting" });
  }

  // The connection.

  get #state(): ConnectionStatus["state"] {
    return this.#status.getSnapshot().state;
  }

  get #identity(): ClientNotice {
    const { junction } = this;
    return { isNode: junction !== undefined, isWatcher: junction?.watches !== undefined };
  }

  #hello(): Hello {
    this.#earlyNotices = [];
    return {
      secret: this.#secret,
      epoch: this.#welcome?.epoch,
      login: this.#welcome?.login,
      receivedCount: this.#link.session.receivedCount,
      subscribe: [...this.#subscriptions.keys()],
      serve: [...this.#served],
      isHidden: isTabHidden(),
      isExtended: true,
      readsSchemas: true,
      ...this.#identity,
    };
  }

  #welcomed(socket: FrameSocket, frame: string): void {
    const welcome = readJson<Welcome>(frame, { ...welcomeShape, ...serverNoticeShape });
    this.#dialer.established(welcome.pingMs);
    const link = this.#link;
    const hasGap = this.#welcome !== undefined && welcome.epoch !== this.#welcome.epoch;
    if (hasGap) {
      if (this.#hasSentAfterPause) this.#pauses.lost(link.remote);
      link.reset();
      this.#droppedCount = 0;
    }
    if (!link.session.canResumeAt(welcome.receivedCount)) {
      throw new PeerError("a welcome that confirms messages which were not sent");
    }
    const isNew = welcome.epoch !== this.#welcome?.epoch;
    this.#welcome = welcome;
    this.#hasSentAfterPause = false;
    this.#pauses.watch(link);
    this.#control.name = welcome.client;
    link.peerId = welcome.server;
    link.nodeId = welcome.isNode ? welcome.server : undefined;
    link.messageBytesMax = welcome.messageBytesMax;
    const notices = this.#earlyNotices?.map((notice) => JSON.stringify(notice));
    this.#earlyNotices = undefined;
    link.connect(socket, welcome.receivedCount, notices);
    this.#isOpening = false;
    this.#peerChanged();
    if (isNew) for (const target of this.#subscriptions.keys()) this.#checkReceives(target);
    if (hasGap) {
      const message = `${this.name} has lost this client's session, so messages may be missing`;
      this.report({ kind: "connection-lost", code: "session-lost", message });
    }
    this.#setStatus({ state: "connected" }, hasGap);
    this.#noticeReceived(welcome);
  }

  #ended(error: PlexoError, code: number, isFinal: boolean): void {
    const before = this.#status.getSnapshot();
    const retrying = this.#welcome === undefined ? "connecting" : "reconnecting";
    const isAwaited = this.#isOpening && isFinal && this.#isWatched;
    this.#isOpening = false;
    this.#disconnected({ state: isFinal ? "refused" : retrying, error });
    if (this.isClosing || isAwaited || error.message === before.error?.message) return;
    if (before.state !== "connected" || isFinal) {
      const isExpired = error.details["reason"] === expiredLoginReason;
      const outlook = isExpired ? "a new token is needed" : "not retrying";
      this.#reportFailure("connection-failed", isFinal ? outlook : "retrying", error);
    } else if (code !== closeCodes.goingAway) {
      this.report({ kind: "connection-lost", message: error.message });
    }
  }

  #disconnected(status: Pick<ConnectionStatus, "state" | "error">): void {
    this.#earlyNotices = undefined;
    this.#pauses.ended(this.#link);
    this.#link.disconnect();
    this.#cover.disconnected();
    this.#synced.reached(Number.POSITIVE_INFINITY);
    this.#setStatus(status, false);
    this.#peerChanged();
  }

  #peerChanged(): void {
    this.#calls.linksChanged();
    this.junction?.talkersChanged?.(this);
    this.readinessChanged();
  }

  #setStatus(status: Pick<ConnectionStatus, "state" | "error">, hasGap: boolean): void {
    const { state, since, gaps, error } = this.#status.getSnapshot();
    if (status.state === state && status.error === error && !hasGap) return;
    const sinceNow = status.state === state ? since : Date.now();
    this.#status.set({ ...status, since: sinceNow, gaps: gaps + Number(hasGap) });
  }

  #reportFailure(
    kind: "reactant-failed" | "connection-failed",
    what: string,
    cause: unknown,
  ): void {
    this.report(failureIncident(kind, what, cause));
  }

  #notify(notice: ClientNotice): void {
    if (this.#earlyNotices !== undefined) this.#earlyNotices.push(notice);
    else this.#link.session.sendNotice(JSON.stringify(notice));
  }

  #noticeReceived(notice: ServerNotice): void {
    const { isNode, droppedCount = 0, synced } = notice;
    this.#cover.noticeReceived(notice);
    const link = this.#link;
    link.flowNoticeReceived(notice);
    if (synced !== undefined) this.#synced.reached(synced);
    if (isNode !== undefined && isNode !== (link.nodeId !== undefined)) {
      link.nodeId = isNode ? link.peerId : undefined;
      this.#peerChanged();
    }
    const count = droppedCount - this.#droppedCount;
    if (count <= 0) return;
    this.#droppedCount = droppedCount;
    this.otherCounters.countDropped("lost", count);
    const cause = new TransportError("the server's queue for this client was full");
    this.report(dropIncident("lost", count, cause));
    this.#setStatus({ state: this.#state }, true);
  }

  protected override junctionChanged(): void {
    super.junctionChanged();
    this.identityChanged();
  }

  protected override identityChanged(): void {
    this.#notify(this.#identity);
  }

  protected override get plexusTalk(): Talk {
    return this.#control;
  }

  // Receiving.

  #arrived({ topic, label, fields, payload }: SessionMessage): Wait {
    try {
      const metadata = fields && metadataOf(decodeFields(fields));
      return this.arrived(topic, payload, label, metadata, this.#link);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      this.droppedElsewhere("malformed", undefined, cause);
      return undefined;
    }
  }

  protected override interestChanged(target: TopicPattern, wanted: boolean): void {
    const count = (this.#subscriptions.get(target) ?? 0) + (wanted ? 1 : -1);
    if (count > 0) this.#subscriptions.set(target, count);
    else if (this.#subscriptions.delete(target)) this.#notify({ unsubscribe: [target] });
    if (!wanted || count > 1) return;
    this.#notify({ subscribe: [target] });
    this.#checkReceives(target);
  }

  #checkReceives(target: TopicPattern): void {
    const isAsked = !isPattern(target) && this.junction?.asksFor?.(target) !== false;
    const refusal = isAsked ? this.#refusalOf(target, "receive") : undefined;
    if (refusal === undefined) return;
    const { message } = refusal;
    this.report({ kind: "peer-refused", code: "server-refused", topic: target, message });
  }

  protected override inEffect(): Promise<void> {
    if (this.#isOpening) return this.untilReady(() => !this.#isOpening).then(() => this.inEffect());
    if (this.#link.socket === undefined) return Promise.resolve();
    this.#notify({ sync: ++this.#syncCount });
    return this.#synced.wait(this.#syncCount);
  }

  // Sending.

  #refusalOf(topic: string, action: "send" | "receive"): UsageError | undefined {
    const permitted = this.#welcome?.[action];
    if (permitted?.some((pattern) => matches(pattern, topic)) !== false) return undefined;
    return new UsageError(`${this.name} does not permit this client to ${action} ${topic}`, {
      details: { topic },
    });
  }

  protected override makeWireSynapse(topic: string, neuron: Neuron | undefined): WireSynapse {
    return new WireSynapse(topic, neuron, this);
  }

  protected override checkSends(): void {
    const { state, error } = this.#status.getSnapshot();
    if (state === "refused" && error !== undefined) throw error;
  }

  protected override checkSize(synapse: WireSynapse, byteCount: number): void {
    const error = this.#link.sizeErrorFor(synapse, byteCount);
    if (error !== undefined) throw error;
  }

  /** @internal */
  protected override hasBufferedBytes(): boolean {
    return this.#link.hasBufferedBytes;
  }

  protected override offer(synapse: WireSynapse, impulse: Impulse, patience?: Patience): Wait {
    // The plexus announces that too, but only after it has loaded the code for state.
    if (synapse.neuron?.isKept === true) this.#control.serve(synapse.topic);
    else {
      this.#pauses.checkBeforeMessage();
      this.#hasSentAfterPause ||= this.#pauses.isSuspect(this.#link);
    }
    // Without a connection, the next one may bring other permissions.
    const refusal = this.#link.socket && this.#refusalOf(synapse.topic, "send");
    if (refusal === undefined) return this.#link.outbox.offer(synapse, impulse, patience);
    synapse.countDropped("refused", 1);
    throw refusal;
  }

  protected override receivers(): number {
    return this.#link.socket === undefined ? 0 : 1;
  }

  protected override receiversMax(): number {
    return 1;
  }

  protected override isReady(_topic: string, receivers: number = 1): boolean {
    this.checkSends();
    return this.#pauses.probing() === undefined && this.receivers() >= receivers;
  }

  protected override async flushed(signal: AbortSignal | undefined, since?: number): Promise<void> {
    let isDone = false;
    const flushed = this.#pauses
      .flush(async () => {
        await this.#link.flushed(signal);
        // The server handles its backlog also without this connection.
        if (!this.isClosing) await this.#link.backlogDelivered(signal);
      }, since)
      .finally(() => {
        isDone = true;
        this.readinessChanged();
      });
    const refused = this.untilReady(() => isDone || this.#state === "refused");
    await Promise.race([flushed, refused.then(() => (isDone ? flushed : this.checkSends()))]);
  }

  /** @internal */
  protected override sending(): Sending {
    const link = this.#link;
    return sendingTo(
      link.socket === undefined && !this.#isOpening ? [] : [{ link, outbox: link.outbox }],
    );
  }

  protected override async shut(endsMs: number): Promise<void> {
    const link = this.#link;
    await this.linger(endsMs, async (lingerOver) => {
      const sent = link.outbox.empty().then(() => this.flushed(undefined));
      const refused = this.untilReady(() => /refused|closed/.test(this.#state));
      await Promise.race([sent.catch(() => {}), refused, lingerOver]);
      await Promise.race([link.delivered(), lingerOver]);
      for (const { topic } of link.session.clearInbox()) this.droppedElsewhere("closed", topic);
      link.session.acknowledge();
      link.sendFrame();
      link.close();
      this.#unwatchPage();
      this.#isOpening = false;
      this.#disconnected({ state: "closed" });
      await this.#dialer.close(lingerOver);
    });
  }

  override ref(): void {
    this.#link.outbox.ref();
    this.#dialer.setReferenced(true);
  }

  override unref(): void {
    this.#link.outbox.unref();
    this.#dialer.setReferenced(false);
  }
}

interface ClientControlOwner {
  isOpening(): boolean;
  serve(target: TopicPattern): void;
  readonly refusalOf: (topic: string) => Error | undefined;
  readonly home: () => string | undefined;
  readonly whyDisconnected: () => string | undefined;
  readonly covers: HeartbeatCover["covers"];
  readonly sending: () => void;
  reportTooLarge(this: void, topic: string, cause: UsageError): void;
}

/** Carries a client's control messages, and tells the server which topics the client keeps. */
class ClientControl extends ConnectionControl {
  readonly serve: (topic: string) => void;
  readonly refusalOf: ClientControlOwner["refusalOf"];
  readonly home: ClientControlOwner["home"];
  readonly whyDisconnected: ClientControlOwner["whyDisconnected"];
  readonly covers: ClientControlOwner["covers"];
  readonly renewalMs = coveredRenewalMs;
  readonly #sending: () => void;

  constructor(link: SessionLink, calls: CallCarrier, owner: ClientControlOwner) {
    const sources = (): SessionLink[] => [link];
    const linkTo = (peer: string): SessionLink | undefined =>
      peer === link.peerId ? link : undefined;
    // The server assigns the name.
    super("", { sources, linkTo, isOpening: () => owner.isOpening() }, calls, owner.reportTooLarge);
    this.serve = (topic) => owner.serve(topic);
    this.refusalOf = owner.refusalOf;
    this.home = owner.home;
    this.covers = owner.covers;
    this.#sending = owner.sending;
    this.whyDisconnected = owner.whyDisconnected;
  }

  get isDisconnected(): boolean {
    return !this.isOpening && this.whyDisconnected() !== undefined;
  }

  override say(topic: string, message: Uint8Array, peer: string | undefined): Wait {
    this.#sending();
    return super.say(topic, message, peer);
  }

  /** A bridge attends to all topics, because any may have a sender behind it. */
  override attend(target?: TopicPattern, wanted?: boolean): void {
    if (target === ">" && wanted === true) this.serve(target);
  }
}
