/**
 * "plexo/websocket/server": WebSocketServerGanglion, to which web pages and programs connect with
 * `WebSocketGanglion`.
 */

import { type ArrivalMetadata, Impulse } from "../../core/impulse.ts";
import { hopsMax, type Label, Origin, textOfOrigin } from "../../core/impulse-id.ts";
import { failureIncident } from "../../core/incident.ts";
import { closeWithin, type Sending } from "../../core/linger.ts";
import { metadataOf } from "../../core/metadata-fields.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { Patience } from "../../core/queue.ts";
import { mayRead, roleOf } from "../../core/rights.ts";
import type { Talk } from "../../core/talk.ts";
import { isPattern, isTopic, type TopicPattern } from "../../core/topic.ts";
import { allHosts, formatAddress, type TcpAddress } from "../../io/address.ts";
import { systemClock } from "../../io/clock.ts";
import { WebSocketListener } from "../../io/websocket-listener.ts";
import { decodeFields } from "../../protocol/compact/fields.ts";
import { isCopy, roleOnly } from "../../protocol/requests/call-mark.ts";
import { closeCodes, subprotocol } from "../../protocol/websocket/handshake.ts";
import {
  frameBytesFull,
  headBytesMax,
  type SessionMessage,
} from "../../protocol/websocket/session.ts";
import { ClosedError, PeerError, UsageError } from "../../util/errors.ts";
import { onOneLine } from "../../util/text/one-line.ts";
import { joinWaits, type Wait } from "../../util/waiting/wait.ts";
import { TransportGanglion, WireSynapse } from "../transport.ts";
import { sendingTo } from "../wire/sending.ts";
import { SlowSubscribers } from "../wire/slow-subscribers.ts";
import { Admission, remoteOf } from "./admission.ts";
import type { ClientSession, SessionOwner } from "./client-session.ts";
import { tooLargeError } from "./link.ts";
import { loadWs } from "./load-ws.ts";
import { RequestFilter } from "./request-filter.ts";
import { Senders } from "./senders.ts";
import {
  type ServerSettings,
  settingsOf,
  type WebSocketClient,
  type WebSocketServerOptions,
} from "./server-options.ts";
import { Sessions } from "./sessions.ts";

export type { TcpAddress } from "../../io/address.ts";
export type { HttpServer, ServerTls, UpgradeRequest } from "../../io/websocket-listener.ts";
export type { Permissions } from "./permissions.ts";
export type {
  Authorize,
  WebSocketClient,
  WebSocketServerOptions,
} from "./server-options.ts";

class ServerSynapse<User> extends WireSynapse {
  /** The sessions that get the topic; undefined when stale. */
  sessions: readonly ClientSession<User>[] | undefined;
}

/**
 * A WebSocket server for web pages and other clients. It sends each client what it subscribes to:
 * the messages of this plexus, and those of the other clients.
 *
 * ```ts
 * const pages = new WebSocketServerGanglion({
 *   bind: { port: 8080 },
 *   origins: ["http://localhost:5173"],
 * });
 * const plexus = new Plexus({ ganglia: [pages] });
 * ```
 * @typeParam User What `authorize` returns as `user`.
 */
export class WebSocketServerGanglion<User = unknown> extends TransportGanglion<
  ServerSynapse<User>
> {
  readonly #settings: ServerSettings;
  readonly #listener: WebSocketListener;
  readonly #admission: Admission<User>;
  readonly #sessions: Sessions<User>;
  readonly #senders = new Senders<User>();
  readonly #forwardPatience: Patience = { timeoutMs: this.sendTimeoutMs };
  readonly #slow: SlowSubscribers<ClientSession<User>, WireSynapse> = new SlowSubscribers({
    subscribers: () => this.#sessions.all,
    stateOf: ({ link, remote, isWatcher }) => ({
      outbox: link.outbox,
      remote,
      nodeId: link.nodeId,
      isPassive: isWatcher,
    }),
    hasOthers: (session) => this.#hasOthers(session),
    caughtUp: (session) => session.flushed(undefined),
    report: (incident) => this.report(incident),
  });
  #remote: string | undefined;
  #isReferenced = true;

  /** @throws {UsageError} if an option is invalid. */
  constructor(options: WebSocketServerOptions<User>) {
    const settings = settingsOf(options);
    super(options, "ws");
    this.#settings = settings;
    const { bind, path, messageBytesMax } = settings;
    const isProtected = (options.token ?? options.authorize) !== undefined;
    const filter = new RequestFilter({ ...options, bindHost: bind?.host, isProtected });
    this.#sessions = new Sessions(this.#sessionOwner(), () => {
      this.junction?.talkersChanged?.(this);
      this.readinessChanged();
    });
    this.#admission = new Admission(
      {
        sessionFor: (hello, grant) => this.#sessions.obtain(hello, grant),
        refused: (remote, why) => this.#reportRefusal(remote, why),
        failed: (remote, cause) => this.#reportFailure("authorize failed", cause, remote),
      },
      options,
    );
    this.#listener = new WebSocketListener(loadWs("WebSocketServerGanglion"), {
      path,
      protocol: subprotocol,
      otherProtocolAdvice:
        "this server accepts only a plexus, as from Plexus.open(url), and a client needs a ClientServer or plexo serve",
      frameBytesMax: frameBytesFull + messageBytesMax + 2 * headBytesMax,
      refusalOf: (request) => {
        const refusal = filter.refusalOf(request);
        if (refusal !== undefined) this.#reportRefusal(remoteOf(request), refusal);
        return refusal;
      },
      accepted: (request, start) => this.#admission.accept(request, start),
      failed: (cause) => this.#reportFailure("the server failed", cause),
    });
    if (options.server !== undefined) this.#listener.attach(options.server);
    this.#name();
    if (bind?.port !== 0) this.#sessions.expectReturns();
    if (bind === undefined) return;
    this.opening.begin(this.#listener.listen(bind, options.tls).then(() => this.#name()));
  }

  /** Where the server listens; undefined until it does. It includes the port that the system chose. */
  get address(): TcpAddress | undefined {
    return this.#listener.address;
  }

  /**
   * The URL by which a client on this machine connects.
   * @throws {UsageError} until the server listens.
   */
  get url(): string {
    const { address } = this;
    if (address === undefined)
      throw new UsageError(`${this.name} does not listen yet; await opened`);
    const isWildcard = address.host === "::" || address.host === "0.0.0.0";
    return this.#urlOf(isWildcard ? { ...address, host: "127.0.0.1" } : address);
  }

  /** The connected clients. */
  get clients(): readonly WebSocketClient<User>[] {
    return this.#sessions.connected;
  }

  /** The address of the client that sent the last message. */
  get remote(): string | undefined {
    return this.#remote;
  }

  /**
   * The user whose client sent a request, a message or a kept value. Undefined if a trusted client
   * or another program sent it, or if the client left long ago. So never grant rights to undefined.
   *
   * ```ts
   * plexus.answer(Pour, (order, call) => pour(order, pages.userOf(call)));
   * ```
   * @param source The second argument of a handler, or an entry of a state.
   */
  userOf(source: Impulse | { readonly sender: string | undefined }): User | undefined {
    const id =
      source instanceof Impulse ? source.label && textOfOrigin(source.label) : source.sender;
    return id === undefined ? undefined : this.#senders.userOf(id);
  }

  #urlOf(address: TcpAddress): string {
    const { path } = this.#settings;
    const scheme = this.#listener.isTls ? "wss" : "ws";
    return `${scheme}://${formatAddress(address)}${path === "/" ? "" : path}`;
  }

  #name(): void {
    const { bind } = this.#settings;
    const address = this.address ?? bind;
    const shown = address && bind?.host === allHosts ? { ...address, host: allHosts } : address;
    if (shown !== undefined) this.rename(`${this.#urlOf(shown)}?bind`);
  }

  #reportRefusal(remote: string, why: string): void {
    const message = onOneLine(`a client was refused: ${why.slice(0, 500)}`);
    this.report({ kind: "peer-refused", code: "client-refused", remote, message });
  }

  #reportFailure(what: string, cause: unknown, remote?: string): void {
    const incident = failureIncident("connection-failed", what, cause);
    this.report(remote === undefined ? incident : { remote, ...incident });
  }

  // Sessions.

  #sessionOwner(): SessionOwner<User> {
    const { carrierHost } = this;
    return {
      settings: this.#settings,
      serverName: new Origin().text,
      carrierHost,
      publish: (impulse, peers) => {
        if (!this.isClosing) this.#publishCopy(carrierHost.synapseOf(impulse), impulse, peers);
      },
      nodeId: () => this.junction?.nodeId,
      arrived: (session, message) => this.#arrived(session, message),
      controlArrived: ({ name }, message) => this.junction?.heard?.(message, this, name),
      idAdded: (session, id) => this.#senders.add(id, session.user),
      subscriptionChanged: (target) => this.#subscriptionChanged(target),
      changed: (session) => {
        this.#name();
        this.#sessions.update(session);
        this.#applyReference(session);
      },
      dropped: (reason, topic, cause) =>
        this.droppedElsewhere(reason, isTopic(topic) ? topic : undefined, cause),
      refused: (remote, why) => this.#reportRefusal(remote, why),
      ended: (session) => {
        if (!this.#sessions.remove(session)) return;
        this.#senders.retire(session.ids?.all ?? []);
        for (const target of session.subscriptions) this.#subscriptionChanged(target);
      },
    };
  }

  #subscriptionChanged(target: TopicPattern): void {
    for (const synapse of this.synapses.matching(target)) synapse.sessions = undefined;
    this.readinessChanged(isPattern(target) ? undefined : target);
  }

  /** Includes the disconnected sessions, which queue their messages. */
  #subscribersOf(
    topic: string,
    synapse = this.synapses.find(topic),
  ): readonly ClientSession<User>[] {
    const sessions = synapse?.sessions ?? this.#sessions.all.filter((each) => each.wants(topic));
    if (synapse !== undefined) synapse.sessions = sessions;
    return sessions;
  }

  protected override get plexusTalk(): Talk {
    return this.#sessions;
  }

  protected override junctionChanged(): void {
    super.junctionChanged();
    const isNode = this.junction !== undefined;
    for (const session of this.#sessions.all) session.notify({ isNode });
  }

  // Receiving.

  #arrived(from: ClientSession<User>, message: SessionMessage): Wait {
    const { topic } = message;
    // Copies, because a queue would otherwise keep the client's whole frame in memory.
    const fields = message.fields?.slice();
    const isMostOfFrame = 2 * message.payload.length > message.payload.buffer.byteLength;
    const payload = isMostOfFrame ? message.payload : message.payload.slice();
    this.#remote = from.remote;
    if (!from.grant.send.has(topic)) {
      from.refuseMessage(topic);
      return undefined;
    }
    let label: Label | undefined;
    let metadata: ArrivalMetadata | undefined;
    try {
      if (message.label === undefined) throw new PeerError("a message without an id");
      label = from.ids?.publicLabelOf(message.label) ?? message.label;
      metadata = fields && metadataOf(decodeFields(fields));
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      this.droppedElsewhere("malformed", undefined, cause);
      return undefined;
    }
    const schemaLength = metadata?.schemaRecord?.length;
    if (schemaLength !== undefined && !from.schemaBudget.take(systemClock.nowMs(), schemaLength))
      metadata = { ...metadata, schemaRecord: undefined };
    // Handlers would skip the values of the client that it names.
    if (from.ids && metadata?.changeId) metadata = { ...metadata, changeId: undefined };
    if (metadata?.call !== undefined) metadata = { ...metadata, call: roleOnly(metadata.call) };
    const synapse = this.synapseForArrival(topic);
    if (typeof synapse === "string")
      return this.arrived(topic, payload, label, metadata, from.link);
    const others = this.#subscribersOf(topic, synapse);
    let forwarded: Wait;
    if (others.some((each) => each !== from) && label.hops < hopsMax) {
      const impulse = Impulse.ofBytes(topic, payload, this, label, metadata);
      // A client cannot see that another one has subscribed, so the server repeats the schema.
      this.schemas.receive(impulse);
      this.addSchemaIfDue(synapse, impulse);
      const recipients = recipientsAmong(others, impulse).filter((each) => each !== from);
      forwarded = this.#offerTo(recipients, synapse, impulse, this.#forwardPatience)?.catch(
        () => {},
      );
      if (!synapse.isWantedByPlexus && !synapse.hasReceptors) {
        synapse.received += 1;
        synapse.bytesReceived += payload.length;
        return forwarded;
      }
    }
    return joinWaits(this.arrivedAt(synapse, payload, label, metadata, from.link), forwarded);
  }

  protected override wantsUnknown(topic: string): boolean {
    return super.wantsUnknown(topic) || this.#subscribersOf(topic).length > 0;
  }

  // Sending.

  protected override makeWireSynapse(
    topic: string,
    neuron: Neuron | undefined,
  ): ServerSynapse<User> {
    return new ServerSynapse(topic, neuron, this);
  }

  protected override checkSize({ topic }: ServerSynapse<User>, byteCount: number): void {
    const { messageBytesMax: bytesMax } = this.#settings;
    if (byteCount > bytesMax) throw tooLargeError(topic, byteCount, bytesMax);
  }

  /** @internal */
  protected override hasBufferedBytes(): boolean {
    return this.#sessions.connected.some(({ link }) => link.hasBufferedBytes);
  }

  protected override offer(
    synapse: ServerSynapse<User>,
    impulse: Impulse,
    patience?: Patience,
  ): Wait {
    const recipients = recipientsAmong(this.#subscribersOf(synapse.topic, synapse), impulse);
    // `offerTo` counts each copy.
    synapse.sent -= 1;
    synapse.bytesSent -= impulse.bytes.length;
    // Pages come and go, so a message that none of them wants is no loss.
    return this.#offerTo(recipients, synapse, impulse, patience);
  }

  #offerTo(
    recipients: readonly ClientSession<User>[],
    synapse: ServerSynapse<User>,
    impulse: Impulse,
    patience: Patience | undefined,
  ): Wait {
    let wait: Wait;
    synapse.sent += recipients.length;
    synapse.bytesSent += recipients.length * impulse.bytes.length;
    for (const { link } of recipients) {
      const each = link.outbox.offer(synapse, impulse, patience);
      if (each !== undefined) wait = joinWaits(wait, each);
    }
    if (wait !== undefined) this.#slow.watch();
    return wait;
  }

  #hasOthers(session: ClientSession<User>): boolean {
    const hasOther = (synapse: ServerSynapse<User>): boolean =>
      this.#subscribersOf(synapse.topic, synapse).some((each) => each !== session) ||
      this.junction?.isHeard(synapse.topic) === true;
    return [...this.synapses.values()].some((each) => each.sent > 0 && hasOther(each));
  }

  /** Sends the copy of a request or a reply to the trusted subscribers, except `peers`. */
  #publishCopy(synapse: ServerSynapse<User>, impulse: Impulse, peers: readonly string[]): void {
    const recipients = this.#subscribersOf(synapse.topic, synapse).filter(
      ({ grant, name }) => mayRead(grant, roleOf(impulse)) && !peers.includes(name),
    );
    this.#offerTo(recipients, synapse, impulse, this.#forwardPatience)?.catch(() => {});
  }

  // Readiness and lifecycle.

  protected override wantedByPeers(): Iterable<TopicPattern> {
    return new Set(this.#sessions.connected.flatMap(({ subscriptions }) => [...subscriptions]));
  }

  protected override receivers(topic: string): number {
    return this.#subscribersOf(topic).filter(({ isConnected }) => isConnected).length;
  }

  protected override watchers(topic: string): number {
    return this.#subscribersOf(topic).filter((each) => each.isConnected && each.isWatcher).length;
  }

  protected override receiversMax(): number {
    return this.#settings.clientsMax;
  }

  protected override isReady(topic: string, receivers: number = 1 + this.watchers(topic)): boolean {
    this.checkSends();
    return this.receivers(topic) >= receivers;
  }

  /** Waits for a disconnected client only if a pause of this process has disconnected it. */
  protected override flushed(signal: AbortSignal | undefined, since?: number): Promise<void> {
    return this.#sessions.flushed(signal, since);
  }

  /** @internal An untrusted client does not prolong the close. */
  protected override sending(): Sending {
    const trusted = this.#sessions.connected.filter(({ grant }) => grant.isTrusted);
    return sendingTo(trusted.map(({ link }) => ({ link, outbox: link.outbox })));
  }

  protected override async shut(endsMs: number): Promise<void> {
    await this.opening.settled();
    const recovering = this.#sessions.recovering();
    if (recovering !== undefined)
      await closeWithin(endsMs, (over) => Promise.race([recovering, over]));
    this.#listener.close();
    this.#admission.close();
    await this.linger(endsMs, async (lingerOver) => {
      await Promise.all(
        this.#sessions.all.map((session) => this.#closeSession(session, lingerOver)),
      );
    });
  }

  async #closeSession(session: ClientSession<User>, lingerOver: Promise<void>): Promise<void> {
    const { link } = session;
    const sent = async (): Promise<void> => {
      while (session.isConnected && !link.outbox.isEmpty) await session.flushed(undefined);
      await session.flushed(undefined);
    };
    await Promise.race([
      sent()
        .catch(() => {})
        .then(() => link.delivered()),
      lingerOver,
    ]);
    for (const { topic } of link.session.clearInbox()) this.droppedElsewhere("closed", topic);
    link.session.acknowledge();
    link.sendFrame();
    const { socket } = link;
    const closed = socket?.close(closeCodes.goingAway, "the server is closing");
    link.outbox.close(new ClosedError("the ganglion was closed while the message waited"));
    session.end();
    await Promise.race([closed, lingerOver]);
    socket?.abort(closeCodes.goingAway);
  }

  #applyReference({ link }: ClientSession<User>): void {
    link.socket?.setReferenced(this.#isReferenced);
    if (this.#isReferenced) link.outbox.ref();
    else link.outbox.unref();
  }

  #setReferenced(isReferenced: boolean): void {
    this.#isReferenced = isReferenced;
    this.#listener.setReferenced(isReferenced);
    for (const session of this.#sessions.all) this.#applyReference(session);
  }

  override ref(): void {
    this.#setReferenced(true);
  }

  override unref(): void {
    this.#setReferenced(false);
  }
}

/** Requests and replies of others go only to trusted clients, and to those that may handle them. */
function recipientsAmong<User>(
  subscribers: readonly ClientSession<User>[],
  impulse: Impulse,
): readonly ClientSession<User>[] {
  const role = roleOf(impulse);
  if (role === "message") return subscribers;
  const { call, topic } = impulse;
  return subscribers.filter(
    ({ grant }) => mayRead(grant, role) || (!isCopy(call) && grant.requests.has(topic)),
  );
}
