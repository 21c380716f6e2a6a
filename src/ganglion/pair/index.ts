/**
 * "plexo/pair": PairGanglion, which connects two processes over TCP or a Unix-domain socket.
 *
 * On the wire it is a ZeroMQ PAIR socket. Each message is one frame: an envelope with topic and
 * payload. The peer can be pyplexo or any other program that implements this format. Ids,
 * heartbeats, confirmations and the compact form are used only between plexo peers, which recognise
 * each other by properties in the READY command.
 */

import type { ArrivalMetadata, Impulse } from "../../core/impulse.ts";
import { pairTakenReason } from "../../core/incident.ts";
import type { Sending } from "../../core/linger.ts";
import { metadataOf } from "../../core/metadata-fields.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { Patience } from "../../core/queue.ts";
import { formatUrl, type PeerAddress, type StreamAddress } from "../../io/address.ts";
import { checkAddress, checkRemoteAddress } from "../../io/check-address.ts";
import type { ClockTimer } from "../../io/clock.ts";
import { systemClock } from "../../io/clock.ts";
import type { CloseReason, Connection } from "../../io/connection.ts";
import { Connector, type ConnectorOptions } from "../../io/connector.ts";
import type { EndpointOwner } from "../../io/endpoint.ts";
import { CoalescedImmediate } from "../../io/immediate.ts";
import { type Listener, type ListenerOptions, listen } from "../../io/listener.ts";
import { byReferenceBytesMin } from "../../io/send-buffer.ts";
import type { CompactReader } from "../../protocol/compact/reader.ts";
import { TopicNumbering } from "../../protocol/compact/topic.ts";
import type { EnvelopeReader } from "../../protocol/envelope.ts";
import type { Label } from "../../protocol/message-id.ts";
import { Span } from "../../protocol/span.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { ClosedError, PeerError, TransportError, UsageError } from "../../util/errors.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { ConnectionCallsOwner } from "../control/connection-calls.ts";
import type { ConnectionControlOwner } from "../control/connection-control.ts";
import { unlessFailed } from "../opening.ts";
import { withIdleTimeout } from "../wire/idle-timeout.ts";
import type { WireLink } from "../wire/link.ts";
import { NumberedSynapses } from "../wire/numbered-synapses.ts";
import { Outbox } from "../wire/outbox.ts";
import { RepeatedFailureFilter } from "../wire/repeated-failure-filter.ts";
import { sendingTo } from "../wire/sending.ts";
import { SocketGanglion } from "../wire/socket-ganglion.ts";
import { UndeliveredFrames } from "../wire/undelivered-frames.ts";
import { PairLink } from "./link.ts";
import { type AnyPairOptions, type PairOptions, pairOptionTable } from "./options.ts";
import { PeerSlot, type PeerSlotOwner } from "./peer-slot.ts";
import { PairSynapse } from "./synapse.ts";

export type { IpcAddress, StreamAddress, TcpAddress } from "../../io/address.ts";
export type { Curve } from "../curve/option.ts";
export type { StreamOptions } from "../wire/options.ts";
export type {
  ConnectingPairOptions,
  ListeningPairOptions,
  PairLimits,
  PairOptions,
} from "./options.ts";

/**
 * A transport between exactly two processes: one binds, the other connects. The constructor starts
 * opening it; see `opened`.
 */
export class PairGanglion extends SocketGanglion<PairSynapse> {
  readonly #outbox: Outbox<PairSynapse>;
  readonly #links = new Set<PairLink>();
  /** Links to peers that only inspect the network. They do not occupy the peer slot. */
  readonly #inspectors = new Set<PairLink>();
  readonly #slot: PeerSlot;
  readonly #connectionOptions: ConnectorOptions & ListenerOptions;
  readonly #undelivered = new UndeliveredFrames<WireLink>((link, count) =>
    this.countUntaken(link, count),
  );
  readonly #failures = new RepeatedFailureFilter((cause, remote) =>
    this.connectionFailed(cause, remote),
  );
  /** Numbers the outgoing topics for the compact form. */
  readonly #numbering = new TopicNumbering();
  #listener: Listener | undefined;
  #connector: Connector | undefined;
  #address: StreamAddress;
  /**
   * The id of the last peer's plexus. That peer is expected to reconnect until another one
   * connects.
   */
  #peerNodeId: string | undefined;
  #referenced = true;
  /** On the connecting side: true until the first attempt has succeeded or failed. */
  #isConnecting = false;
  /** Begins when the application first subscribes, sends or closes. */
  readonly #firstUse = new FirstUse();
  // A closing pair accepts a peer until its queued messages are sent or dropped. Then this is set.
  #isShut = false;

  /**
   * @throws {UsageError} unless exactly one of `bind` and `connect` is given, or if an option is
   *   invalid.
   */
  constructor(options: PairOptions) {
    checkOptions<AnyPairOptions>("PairGanglion", options, pairOptionTable);
    const { address, connects } = addressOf(options);
    super(options, nameOf(address, connects));
    this.#address = address;
    const more: Partial<ConnectorOptions> = {
      // The connecting side has one connection at a time, so it need not choose among peers.
      admission: connects ? "at once" : "by owner",
      absenceHint: "One end of a pair has to listen: add ?bind to its URL, or give it `bind`",
    };
    this.#connectionOptions = this.connectionOptions("PAIR", options, more);
    const { queue, queueBytesMax = queueBytesMaxDefault } = options;
    this.#outbox = new Outbox(`send queue of ${this.name}`, queue, queueBytesMax);
    const owner: PeerSlotOwner = {
      activated: (link) => this.#connected(link),
      vacated: () => this.#disconnected(),
      replaced: (link) => this.#replaced(link),
      refused: (link, why) => this.#refused(link, why),
    };
    this.#slot = new PeerSlot(owner, this.silenceMsMax);
    this.opening.begin(connects ? this.#connect() : this.#listen());
  }

  /**
   * The address that the pair listens on or connects to. After `opened`, it includes the port that
   * the operating system chose. A path is absolute.
   */
  get address(): StreamAddress {
    return this.#address;
  }

  /** The peer's address; undefined while no peer is connected. */
  get remote(): string | undefined {
    return this.#slot.active?.remote;
  }

  #connect(): Promise<void> {
    this.#isConnecting = true;
    this.#connector = new Connector(this.#address, this.#connectionOptions, this.#endpointOwner());
    return Promise.resolve();
  }

  async #listen(): Promise<void> {
    const listener = await listen(this.#address, this.#connectionOptions, this.#endpointOwner());
    this.#listener = listener;
    this.#address = listener.address;
    this.rename(nameOf(listener.address, false));
    if (!this.#referenced) listener.unref();
  }

  /**
   * Two links to one plexus reach the same network, even while one of them is down. Otherwise every
   * message sent over the other link would also be queued here.
   */
  override get segment(): string | undefined {
    const nodeId = this.#peerNodeId;
    return super.segment ?? (nodeId === undefined ? undefined : `plexus ${nodeId}`);
  }

  protected override get leadsToOnePlexus(): boolean {
    return super.segment === undefined && this.#peerNodeId !== undefined;
  }

  #endpointOwner(): EndpointOwner {
    return {
      accept: (accepted) => this.#accept(accepted),
      failed: (cause, place) => this.#failed(cause, place),
    };
  }

  // Sending.

  protected override makeWireSynapse(topic: string, neuron: Neuron | undefined): PairSynapse {
    return new PairSynapse(topic, neuron, this);
  }

  /** @internal */
  protected override hasBufferedBytes(): boolean {
    return this.#slot.active?.hasBufferedBytes === true;
  }

  protected override offer(
    synapse: PairSynapse,
    impulse: Impulse,
    patience: Patience | undefined,
  ): Wait {
    if (!this.#firstUse.hasBegun) this.#firstUse.begin();
    const isForLater = synapse.neuron?.isKept === true && this.#consumer === undefined;
    if (!isForLater) return this.#outbox.offer(synapse, impulse, patience);
    // Do not block the sender: a peer that connects later gets the kept values anyway.
    this.#outbox.offer(synapse, impulse, noWait)?.catch(() => {});
    return undefined;
  }

  protected override checkSize(synapse: PairSynapse, byteCount: number): void {
    const bytesMax = this.messageBytesMax - envelopeBytesMax - synapse.topicBytes.length;
    if (byteCount > bytesMax) {
      throw new UsageError(
        `a message of ${byteCount} bytes of ${synapse.topic}, at most ${bytesMax} fit; ` +
          "raise messageBytesMax at both ends, or send it in parts",
        { details: { topic: synapse.topic, byteCount, bytesMax } },
      );
    }
    // Skip this for short messages, because only non-plexo peers need envelopes.
    if (byteCount >= byReferenceBytesMin) synapse.envelopes.checkPayload(byteCount);
    // The peer may have a lower limit.
    const sizeError = this.#slot.active?.sizeErrorFor(synapse, byteCount);
    if (sizeError !== undefined) throw sizeError;
  }

  // Connections.

  #accept(connection: Connection): PairLink {
    const synapses = new NumberedSynapses<PairSynapse>();
    const link: PairLink = new PairLink(connection, {
      undelivered: this.#undelivered,
      admissionRequested: () => this.#admissionRequested(link),
      ready: () => this.#handshakeDone(link),
      writable: () => this.#outbox.flush(),
      progressed: () => link === this.#consumer && this.#outbox.progressed(),
      held: (topic, isHeld) => link === this.#consumer && this.#outbox.hold(topic, isHeld),
      heldProgressed: (topic) => link === this.#consumer && this.#outbox.heldProgressed(topic),
      arrived: (envelope) => this.#arrived(envelope, link),
      arrivedCompact: (message) =>
        this.#firstUse.hasBegun
          ? this.arrivedNumbered(message, synapses, link)
          : this.#arrivedEarly(message, link, message.fields && metadataOf(message.fields)),
      numberTopic: ({ topicBytes }, { label }) => this.#numbering.add(topicBytes, label),
      malformed: (cause) => this.malformed(cause, link),
      controlReceived: (message) => this.talked(message, link),
      identityUpdated: () => this.#identityUpdated(link),
      closed: (reason) => this.#closed(link, reason),
    });
    this.#links.add(link);
    this.pauses.watch(link);
    if (!this.#referenced) link.unref();
    if (this.#isShut) link.destroy();
    return link;
  }

  /** Handles a request for admission. A peer that only inspects the network bypasses the slot. */
  #admissionRequested(link: PairLink): void {
    if (link.isIdentified && !link.consumesMessages) {
      this.#slot.remove(link);
      link.admit();
    } else this.#slot.request(link);
  }

  #handshakeDone(link: PairLink): void {
    if (link.consumesMessages || this.#connector !== undefined) {
      this.#slot.activate(link);
      return;
    }
    this.#inspectors.add(link);
    // The link was admitted to the slot before it had identified itself.
    this.#slot.remove(link);
    this.peersChanged();
  }

  #connected(link: PairLink): void {
    this.#failures.reset();
    this.#peerNodeId = link.nodeId;
    this.#outbox.connect(this.#consumer);
    this.junction?.changed(this);
    this.readinessChanged();
    this.#firstAttemptEnded();
  }

  #identityUpdated(link: PairLink): void {
    if (link !== this.#slot.active) return;
    this.#peerNodeId = link.nodeId;
    this.#outbox.connect(this.#consumer);
    this.junction?.changed(this);
    this.readinessChanged();
    this.peersChanged();
  }

  /** The peer, unless it only inspects the network: messages stay queued for a real consumer. */
  get #consumer(): PairLink | undefined {
    const { active } = this.#slot;
    return active?.consumesMessages === true ? active : undefined;
  }

  #disconnected(): void {
    this.#outbox.connect(undefined);
    this.readinessChanged();
    this.peersChanged();
  }

  protected override links(): Iterable<WireLink> {
    return this.#links;
  }

  protected override talkOwner(): ConnectionControlOwner {
    const links = (): PairLink[] => (this.#slot.active === undefined ? [] : [this.#slot.active]);
    const all = (): PairLink[] => [...links(), ...this.#inspectors];
    return {
      sources: links,
      links: all,
      linkTo: (peerId) => all().find((link) => link.peerId === peerId),
      isOpening: () => this.#isConnecting,
      // A listener cannot tell whether its peer is gone, or waits for its next attempt to connect.
      hasUnreachable: () => this.#connector?.isUnreachable ?? this.#consumer === undefined,
    };
  }

  protected override callsOwner(): ConnectionCallsOwner {
    return {
      linkTo: (peerId) => {
        const link = [this.#slot.active, ...this.#inspectors].find(
          (each) => each?.peerId === peerId,
        );
        return link && { link, outbox: link === this.#consumer ? this.#outbox : undefined };
      },
    };
  }

  /** The first connection attempt has ended, so callers can stop waiting for the peer. */
  #firstAttemptEnded(): void {
    this.#isConnecting = false;
    this.peersChanged();
  }

  #refused({ remote }: PairLink, why: string): void {
    const code = why === pairTakenReason ? "pair-taken" : "slow-handshake";
    const message = `a connection from ${remote} was refused: ${why}`;
    this.report({ kind: "peer-refused", code, message, remote });
  }

  #replaced({ remote }: PairLink): void {
    const message = `the peer at ${remote} was replaced by a new connection`;
    this.report({ kind: "connection-lost", code: "peer-replaced", message, remote });
  }

  #closed(link: PairLink, reason: CloseReason): void {
    this.#links.delete(link);
    if (this.#inspectors.delete(link)) this.peersChanged();
    if (this.pauses.ended(link) && link.mayReconnect && link.mayHaveLostMessages)
      this.pauses.lost(link.remote);
    this.countLost(link);
    if (reason !== undefined) this.#failed(reason, link);
    this.#slot.remove(link);
  }

  /** A listener has many peers, so it reports each failure. A connector suppresses repeats. */
  #failed(cause: NonNullable<CloseReason>, place?: PeerAddress): void {
    if (this.#isConnecting) this.#firstAttemptEnded();
    if (this.#connector === undefined) this.listenerFailed(cause, place);
    else this.#failures.report(cause, place);
  }

  // Receiving.

  #arrived(envelope: EnvelopeReader, link: PairLink): Wait {
    if (!this.#firstUse.hasBegun) return this.#arrivedEarly(envelope, link);
    return this.arrivedBytes(envelope.topic, envelope.payload, undefined);
  }

  /**
   * Delays the first message, and all later ones, while the application may still be starting: the
   * peer can send as soon as it is connected. The wait ends when the link closes, to avoid a leak.
   */
  async #arrivedEarly(
    message: EnvelopeReader | CompactReader,
    link: PairLink,
    notes?: ArrivalMetadata,
  ): Promise<void> {
    const { payload, labelled, originHigh, originLow, sequence, hops } = message;
    // The next message overwrites the reader.
    const topic = Span.of(message.topic.bytes);
    const hasId = link.isPlexoPeer && labelled;
    const id: Label | undefined = hasId ? { originHigh, originLow, sequence, hops } : undefined;
    await Promise.race([this.#firstUse.wait(), link.gone]);
    try {
      await this.arrivedBytes(topic, payload, id, notes);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      this.malformed(cause, link);
    }
  }

  protected override interestChanged(): void {
    this.#firstUse.beginSoon();
  }

  // Readiness and lifecycle.

  /** 1 while a peer is connected, otherwise 0. */
  get peerCount(): number {
    return this.#slot.active === undefined ? 0 : 1;
  }

  /**
   * Resolves when the peer has read all messages transmitted so far. If messages are queued, waits
   * for a peer to connect.
   * @throws {TransportError} (rejects) if the connection breaks before the peer has confirmed them,
   *   or if messages are queued and the pair failed to open. Also if, for `heartbeat.timeoutMs`, a
   *   non-plexo peer has neither answered nor read anything, or a slow local reactant has paused
   *   reading, or if a pause of this process has cost a message since the last flush.
   */
  protected override flushed(signal: AbortSignal | undefined, since?: number): Promise<void> {
    return this.pauses.flush(() => this.#sent(signal), since);
  }

  async #sent(signal: AbortSignal | undefined): Promise<void> {
    const sent = unlessFailed(this.opening, this.#outbox.passed(signal));
    const confirmed = sent.then(() => this.#confirmed(signal));
    await withIdleTimeout(confirmed, () => this.#slot.active, this.silenceMsMax);
  }

  async #confirmed(signal: AbortSignal | undefined): Promise<void> {
    const link = this.#slot.active;
    await link?.caughtUp(signal);
    // If the link still occupies the slot, the peer has confirmed.
    if (link === undefined || link === this.#slot.active) return;
    const { remote, unconfirmed, hasPeerBacklog } = link;
    if (unconfirmed === 0 && !hasPeerBacklog) return;
    const rest = hasPeerBacklog ? "handled its backlog" : `confirmed ${unconfirmed} messages`;
    const what = `before the peer at ${remote} had ${rest}`;
    if (this.#isShut) throw new ClosedError(`the pair was closed ${what}`);
    throw new TransportError(`the connection broke ${what}; some of them may have arrived`, {
      details: { remote, unconfirmed },
    });
  }

  protected override receivers(): number {
    return this.#consumer?.isPeerAccepting === true ? 1 : 0;
  }

  protected override watchers(): number {
    return this.#slot.active?.isWatcher === true ? this.receivers() : 0;
  }

  protected override receiversMax(): number {
    return 1;
  }

  protected override isReady(_topic: string, receivers: number = 1 + this.watchers()): boolean {
    this.checkSends();
    return this.pauses.probing() === undefined && this.receivers() >= receivers;
  }

  /** @internal */
  protected override sending(): Sending {
    const link = this.#consumer;
    return sendingTo(link === undefined ? [] : [{ link, outbox: this.#outbox }]);
  }

  protected override async shut(endsMs: number): Promise<void> {
    this.#firstUse.begin();
    await this.opening.settled();
    await this.linger(endsMs, async (lingerOver) => {
      await Promise.race([this.#outbox.empty(), lingerOver]);
      this.#isShut = true;
      this.#outbox.close(new ClosedError("the pair was closed while the message waited"));
      this.#connector?.close();
      const unbound = this.#listener?.close();
      const peer = this.#slot.active;
      for (const link of this.#links) if (link !== peer) link.destroy();
      await peer?.finish(endsMs, lingerOver);
      await unbound;
      await this.#undelivered.close(lingerOver);
    });
  }

  override ref(): void {
    this.#referenced = true;
    this.#outbox.ref();
    for (const each of [this.#listener, this.#connector, ...this.#links]) each?.ref();
  }

  override unref(): void {
    this.#referenced = false;
    this.#outbox.unref();
    for (const each of [this.#listener, this.#connector, ...this.#links]) each?.unref();
  }
}

const queueBytesMaxDefault = 64 * 1024 * 1024;
const noWait: Patience = { timeoutMs: 0 };
/** An upper bound for the bytes that an envelope adds to topic and payload, including padding. */
const envelopeBytesMax = 128;

/** @param options Undefined if a caller without type checking passed none. */
function addressOf(options: PairOptions | undefined): {
  readonly address: StreamAddress;
  readonly connects: boolean;
} {
  const { bind, connect } = options ?? {};
  if (bind !== undefined && connect === undefined) {
    return { address: checkAddress(bind), connects: false };
  }
  if (connect !== undefined && bind === undefined) {
    return { address: checkRemoteAddress(connect), connects: true };
  }
  throw new UsageError("a pair needs either an address to bind or one to connect to");
}

function nameOf(address: StreamAddress, connects: boolean): string {
  return `${formatUrl("pair", address)}${connects ? "" : "?bind"}`;
}

/** How long a program may take to add its first reactant after the first message has arrived. */
const waitMsMax = 1_000;

/** Delays a pair's incoming messages briefly, until the application has begun to use the pair. */
class FirstUse {
  #hasBegun = false;
  readonly #begun = makeLatch();
  #timer: ClockTimer | undefined;
  readonly #turn = new CoalescedImmediate(() => this.begin());

  get hasBegun(): boolean {
    return this.#hasBegun;
  }

  /**
   * Begins at the end of this event-loop tick. A program that subscribes to one neuron and awaits
   * `ready` subscribes to the next neuron only after that.
   */
  beginSoon(): void {
    if (!this.#hasBegun) this.#turn.schedule();
  }

  begin(): void {
    this.#hasBegun = true;
    this.#turn.cancel();
    this.#timer?.cancel();
    this.#begun.open();
  }

  /** Resolves when use has begun, or `waitMsMax` after the first call. */
  wait(): Promise<void> {
    if (this.#timer === undefined) {
      this.#timer = systemClock.startTimer(waitMsMax, () => this.begin());
      // Only the connection keeps the process alive.
      this.#timer.unref();
    }
    return this.#begun.opened;
  }
}
