/**
 * The subscriber's side of one kept topic. It passes what arrives from each sender to that sender's
 * liveness, gap repair and age requests, and applies their results to the view.
 */

import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { AgeRequests, type Probe } from "./age-requests.ts";
import type { Channel } from "./channel.ts";
import type {
  FollowAck,
  Heartbeat,
  PlexusId,
  ReceivedValue,
  Snapshot,
} from "./control-messages.ts";
import { type Change, GapRepair } from "./gap-repair.ts";
import { InitialSync, type InitialSyncResult, type SyncOutcome } from "./initial-sync.ts";
import { RouteProbe } from "./route-probe.ts";
import { SendTimes } from "./send-times.ts";
import { SenderDeadlines } from "./sender-deadlines.ts";
import { beatMsMin, type LivenessEvent, rememberedMs, SenderLiveness } from "./sender-liveness.ts";
import { StoreOwners } from "./store-owners.ts";
import type { PutResult, SubscriberView } from "./subscriber-view.ts";
import type { ArrivalDetails } from "./viewed-value.ts";

/**
 * Beyond this many senders, some stale ones are evicted with their values. If none is stale, new
 * senders are rejected.
 */
export const sendersMax = 16_384;
/** A sender sends a new subscriber a snapshot unrequested. It has this long to begin. */
const headStartMs = 500;
/** The interval of probes for a sender that is stale already. They add to the load that delays it. */
const lateProbeMs = 5_000;
/** After a server's outage, other programs may reconnect this much later: they retry every 5 s. */
const reconnectSpreadMs = 7_000;

/** The parts of a message id that this protocol uses. */
export interface MessageId {
  readonly sender: PlexusId;
  readonly sequence: number;
}

/** What a `TopicSubscriber` needs from its plexus. */
export interface TopicSubscriberOwner {
  /** The plexus's own id. It is also a sender if it keeps values itself. */
  readonly id: PlexusId;
  readonly channels: readonly Channel[];
  /** True for a topic of plexo itself, whose sync continues after `ready` for slow plexuses. */
  readonly isInternal?: boolean;
  requestResync(sender: PlexusId, since: number): void;
  /** Sends a `Follow` that requests acknowledgements, and returns its number. */
  probe(asksOnlySenders: boolean): number;
  /** A kept value has arrived, and must be passed to `put`. */
  valueReceived(sender: PlexusId, value: ReceivedValue): void;
  /** True while messages from the sender may be waiting here unread. */
  isPaused(sender: PlexusId): boolean;
  /** See `Channel.covers`. */
  covers?(sender: PlexusId, nowMs: number): boolean | undefined;
  /** The initial sync has finished. */
  ready(result: Extract<InitialSyncResult, { isOver: true }>): void;
}

interface Sender {
  readonly id: PlexusId;
  /** Grows with each new sender. Those that time out together become stale in this order. */
  readonly place: number;
  readonly liveness: SenderLiveness;
  readonly gaps: GapRepair;
  readonly ages: AgeRequests;
  readonly sendTimes: SendTimes;
  /** See `confirmationCountOf`. */
  confirmationCount: number;
  /** True if it was unknown or stale, and only old messages from a stream have arrived since. */
  isUnheard: boolean;
  /** See `Snapshot.refusedKeys`. */
  refusedKeys?: readonly string[] | undefined;
}

export class TopicSubscriber<T> {
  readonly view: SubscriberView<T>;
  /** The outcome of the initial sync, as it was at `ready` or, later, with the late replies. */
  outcome: SyncOutcome | undefined;
  readonly #owner: TopicSubscriberOwner;
  readonly #senders = new Map<PlexusId, Sender>();
  #nextPlace = 0;
  readonly #deadlines = new SenderDeadlines<Sender>();
  readonly #stores = new StoreOwners(sendersMax);
  readonly #startedMs: number;
  /** The same time by the view's clock. */
  readonly #subscribedMs: number;
  /** The senders of values that have acknowledged this subscription. */
  readonly #acknowledgers = new Set<PlexusId>();
  #initialSync: InitialSync | undefined;
  /** True once a finished sync has been repeated. */
  #hasBeenReady = false;
  /** See `expectPacedSnapshots`. */
  #isPaced = false;
  #routeProbe: RouteProbe | undefined;
  /** The last probe for senders that seem late. */
  #clockProbe: Probe = { number: Number.POSITIVE_INFINITY, atMs: Number.NEGATIVE_INFINITY };
  /** When to check for senders that have timed out or can be forgotten. */
  #checkAtMs: number;
  #reconnectedMs = Number.NEGATIVE_INFINITY;
  /** The stale senders that may still reconnect, and so show that their successor is a copy. */
  readonly #deferredEvictions = new Map<PlexusId, { successor: Sender; atMs: number }>();

  constructor(view: SubscriberView<T>, owner: TopicSubscriberOwner, nowMs: number) {
    this.view = view;
    this.#owner = owner;
    this.#startedMs = nowMs;
    this.#subscribedMs = view.nowMs();
    this.#checkAtMs = nowMs + rememberedMs;
    // Descriptions and offers show what can be reached.
    this.#initialSync = new InitialSync(nowMs, owner.isInternal);
    this.#senderOf(owner.id);
  }

  /** True until the initial sync has finished or timed out. */
  get isNew(): boolean {
    return this.#initialSync !== undefined;
  }

  /** The initial sync, while it continues after `ready`. */
  get lateSync(): InitialSync | undefined {
    return this.outcome && this.#initialSync;
  }

  /** Whether the values of a remote sender count as fresh. */
  isAlive(id: PlexusId): boolean {
    return this.#senders.get(id)?.liveness.isStale === false;
  }

  /** Whether anything has arrived from a sender. */
  knows(id: PlexusId): boolean {
    return this.#senders.has(id);
  }

  /** Whether a sender's whole snapshot has arrived, or else all of its messages. */
  hasSnapshotOf(id: PlexusId): boolean {
    return this.#senders.get(id)?.gaps.hasSnapshot === true;
  }

  /** How many of a sender's heartbeats have shown that none of its changes is missing here. */
  confirmationCountOf(id: PlexusId): number {
    return this.#senders.get(id)?.confirmationCount ?? 0;
  }

  /** The senders that have only just appeared, and have sent no heartbeat yet. */
  newSenders(nowMs: number): PlexusId[] {
    return [...this.#senders].flatMap(([id, { liveness }]) => (liveness.isNew(nowMs) ? id : []));
  }

  /** Whether a sender has a store for its values of this topic. */
  hasStore(id: PlexusId): boolean {
    return this.#stores.hasStore(id);
  }

  /** A snapshot that arrives from this sender now was made after this time, by the view's clock. */
  sentAfterMsOf(id: PlexusId): number {
    const probedMs = this.#senders.get(id)?.ages.sentAfterMs;
    // Until the acknowledgement, a snapshot may have waited in a buffer since before the subscription.
    return (
      probedMs ?? (this.#acknowledgers.has(id) ? this.#subscribedMs : Number.NEGATIVE_INFINITY)
    );
  }

  /** See `SendTimes.sentByMs`. The time is by the view's clock. */
  sentByMsOf({ sender, sequence }: MessageId, version: number | undefined): number | undefined {
    return this.#senders.get(sender)?.sendTimes.sentByMs(sequence, this.view.nowMs(), version);
  }

  /**
   * Whether a message is covered by its sender: it has arrived, or the sender is alive and will
   * deliver it.
   */
  covers({ sender: id, sequence }: MessageId): boolean {
    const sender = this.#senders.get(id);
    return sender !== undefined && (!sender.liveness.isStale || sequence <= sender.gaps.upTo);
  }

  // What arrives.

  /**
   * Records the arrival of an ordinary message.
   * @param version It was not sent after this time, in microseconds by its sender's clock.
   * @param missedMs How long it has waited in a stream, because this plexus was disconnected.
   * @returns True if the message is new, and must be passed to `put`.
   */
  handleMessage(
    { sender: id, sequence }: MessageId,
    nowMs: number,
    version?: number,
    missedMs = 0,
  ): boolean {
    const countsAsRunning = missedMs === 0 || this.isAlive(id);
    const sender = this.#senderOf(id);
    // `put` will return "full".
    if (sender === undefined) return true;
    const { liveness, gaps, ages } = sender;
    if (liveness.isStale && version !== undefined) {
      const isLate = liveness.measureMessage(this.view.wallClockMs() - version / 1_000);
      if (isLate) ages.doubtAfter(gaps.announcedUpTo);
    }
    // Without an earlier heartbeat, its version cannot show that the message is late.
    if (missedMs <= liveness.silenceMs) this.#setUnheard(sender, false);
    else if (!countsAsRunning && !liveness.sendsHeartbeats) this.#setUnheard(sender, true);
    const hasOtherSigns = liveness.sendsHeartbeats || gaps.hasSnapshot;
    this.#updateLiveness(sender, { kind: hasOtherSigns ? "message" : "sign" }, nowMs);
    const isUnseen = gaps.messageArrived(sequence);
    if (this.#initialSync?.reached(id, gaps.upTo) === true) this.#checkInitialSync(nowMs);
    return isUnseen;
  }

  /** Stores a value from a `Snapshot`, or from a message that has just arrived. */
  put(key: string, value: T, id: MessageId | undefined, details?: ArrivalDetails): PutResult {
    if (id === undefined) {
      const noId = { sender: undefined, sequence: undefined };
      return this.view.put({ key, value, ...noId, isStale: false, details });
    }
    const sender = this.#senders.get(id.sender);
    if (sender === undefined) return "full";
    const { sequence } = id;
    const { isStale } = sender.liveness;
    const { isUnheard } = sender;
    const arrival = { key, value, sender: id.sender, sequence, isStale, isUnheard, details };
    const result = this.view.put(arrival);
    const change = sender.gaps.deferredChangeOf(sequence);
    if (change !== undefined) this.#applyChange(sender, sequence, change);
    return result;
  }

  /** A value whose key is unknown may have replaced any message that it has overtaken. */
  handleUnknownKey({ sender, sequence }: MessageId): void {
    this.#senders.get(sender)?.gaps.ignoreUpTo(sequence);
  }

  handleHeartbeat(message: Heartbeat, nowMs: number): void {
    const { from, latest, withdrawn, marked } = message;
    const sender = this.#senderOf(from);
    if (sender === undefined) return;
    this.view.setName(from, message.name);
    if (message.intervalMs === 0) {
      if (sender.gaps.upTo >= latest) sender.confirmationCount += 1;
      this.view.conflicts?.heartbeatReceived(from);
      this.#stores.set(from, message.storeId);
      this.#updateLiveness(sender, { kind: "close-notice" }, nowMs);
      this.#setUnheard(sender, false);
      return;
    }
    const { liveness, gaps } = sender;
    this.#setUnheard(sender, false);
    this.#noteStore(from, message.storeId);
    sender.sendTimes.heartbeatArrived(message, this.view.nowMs());
    this.#checkPunctuality(sender, message, nowMs);
    if (!liveness.isLate) this.view.conflicts?.heartbeatReceived(from);
    this.#updateLiveness(sender, { kind: "heartbeat" }, nowMs);
    // It still keeps the values that were evicted here in favour of others.
    if (this.view.wasEvicted(from)) gaps.restart();
    const changed = withdrawn ?? marked;
    if (changed !== undefined) {
      this.#applyChange(sender, changed, { number: latest, isMark: withdrawn === undefined });
    }
    const due = gaps.heartbeatArrived(latest);
    this.view.settled(from, gaps.upTo);
    if (this.#initialSync?.reached(from, gaps.upTo) === true) this.#checkInitialSync(nowMs);
    if (gaps.hasSnapshot && gaps.upTo >= latest) {
      sender.confirmationCount += 1;
      this.#confirm(sender);
      this.#evictPredecessors(sender, nowMs);
    }
    this.#resyncIfNeeded(sender, latest, due, nowMs);
    this.requestAges(from, nowMs);
    this.#checkGap(sender, latest, nowMs);
  }

  handleSnapshot(message: Snapshot, nowMs: number): void {
    const sender = this.#senderOf(message.from);
    const { isInternal = false } = this.#owner;
    const part = sender?.gaps.newsIn(message, isInternal);
    if (sender === undefined || part === undefined) return;
    const { id, liveness, gaps, ages } = sender;
    const { hasSnapshot: hadSnapshot, upTo: knownUpTo } = gaps;
    this.view.setName(id, part.name);
    this.#noteStore(id, part.storeId);
    sender.refusedKeys = part.refusedKeys;
    this.#setUnheard(sender, false);
    this.#updateLiveness(sender, { kind: "sign" }, nowMs);
    if (!hadSnapshot) this.view.conflicts?.markAlive(id);
    this.#applyValues(part, gaps);
    gaps.snapshotApplied(part, knownUpTo, nowMs, isInternal);
    if (part.alive !== undefined) this.view.prune(id, part.alive, part.latest);
    if (gaps.hasLastingGap) this.#checkGap(sender, part.latest, nowMs);
    if (!liveness.isLate) ages.timelySnapshotArrived(part);
    // A part that is missing may have a withdrawal.
    if (gaps.hasSnapshot && gaps.upTo >= part.latest) this.#confirm(sender);
    this.#initialSync?.handleSnapshot(id, { upTo: gaps.upTo, hadSnapshot }, nowMs);
    this.#checkInitialSync(nowMs);
  }

  /** @param followNumber The number of the `Follow` that is acknowledged. */
  handleFollowAck(message: FollowAck, nowMs: number, followNumber = 0): void {
    const currentChannels = (): readonly Channel[] => this.#owner.channels;
    if (this.#routeProbe !== undefined && followNumber >= this.#routeProbe.followNumber) {
      this.#routeProbe.handleFollowAck(message, nowMs, currentChannels);
    }
    if (message.latest >= 0) evictOldest(this.#acknowledgers.add(message.from), sendersMax);
    const sender = this.#senders.get(message.from);
    if (sender !== undefined) {
      // Another sender may have caused the probe, before this one's first heartbeat.
      const { number, atMs } = this.#clockProbe;
      if (followNumber >= number) sender.liveness.probeAnswered(atMs);
      if (sender.ages.acknowledged(followNumber)) this.#requestDisputed(sender);
    }
    this.#initialSync?.handleFollowAck(message, sender?.gaps.upTo ?? -1, nowMs, currentChannels);
    this.#checkInitialSync(nowMs);
  }

  #applyValues({ from, values, marks = [] }: Snapshot, gaps: GapRepair): void {
    const markedAgo = new Map(marks.map(({ sequence, agoMs }) => [sequence, agoMs]));
    for (const value of values) {
      const markedAgoMs = markedAgo.get(value.sequence);
      const marked = markedAgoMs === undefined ? value : { ...value, markedAgoMs };
      this.#owner.valueReceived(from, marked);
    }
    for (const { sequence, agoMs } of marks) {
      if (!this.view.mark(from, sequence, agoMs)) gaps.deferMark(sequence);
    }
  }

  #applyChange({ id, gaps }: Sender, sequence: number, change: Change): void {
    const { view } = this;
    const isPresent = change.isMark ? view.mark(id, sequence, 0) : view.withdraw(id, sequence);
    if (isPresent) gaps.changeApplied(sequence, change);
    else gaps.deferChange(sequence, change);
  }

  // Liveness.

  #updateLiveness(sender: Sender, event: LivenessEvent, nowMs: number): void {
    const { id, liveness } = sender;
    if (id === this.#owner.id) return;
    const before = liveness.state;
    liveness.handle(event, nowMs);
    const { state } = liveness;
    if (state === before) return;
    this.#deadlines.update(sender);
    this.#checkAtMs = Math.min(this.#checkAtMs, state.deadlineMs);
    if (state.name === "stale") {
      sender.gaps.interrupt();
      this.view.setStale(id, true, state.reason);
    } else if (before.name === "stale" && !liveness.sendsHeartbeats) {
      // It may be a sender that does not keep the type, and so cannot confirm its values.
      this.#confirm(sender);
    }
  }

  /** Its liveness does not change, because nothing shows that it has ended; see `Doubts.unheard`. */
  #setUnheard(sender: Sender, isUnheard: boolean): void {
    if (sender.isUnheard === isUnheard) return;
    sender.isUnheard = isUnheard;
    this.view.conflicts?.setUnheard(sender.id, isUnheard);
  }

  /** True if a sender has reappeared, and its values stay stale until they are confirmed unchanged. */
  #isBack({ id, liveness }: Sender): boolean {
    return !liveness.isStale && this.view.isStale(id);
  }

  /** Makes the values of a sender that has come back fresh, unless their ages are in doubt. */
  #confirm(sender: Sender): void {
    const isConfirmed = this.#isBack(sender) && sender.ages.timelyUpTo === undefined;
    if (isConfirmed) this.view.setStale(sender.id, false);
  }

  /** A heartbeat that seems late has waited on its way, or a clock is wrong. A probe tells which. */
  #checkPunctuality(sender: Sender, heartbeat: Heartbeat, nowMs: number): void {
    const { id, liveness, gaps, ages } = sender;
    const { sentAtMs, intervalMs, latest } = heartbeat;
    const atMs = this.view.nowMs();
    const apparentMs = sentAtMs === undefined ? undefined : this.view.wallClockMs() - sentAtMs;
    const punctuality = liveness.measureHeartbeat(intervalMs, apparentMs, atMs);
    if (punctuality === "late") {
      ages.doubtAfter(gaps.announcedUpTo);
      if (this.#isBack(sender)) this.#updateLiveness(sender, { kind: "backlog" }, nowMs);
      const pauseMs = liveness.isStale ? lateProbeMs : beatMsMin;
      if (atMs >= this.#clockProbe.atMs + pauseMs) this.#clockProbe = this.#probe();
    } else if (ages.timelyUpTo !== undefined) {
      const wasNeverLate = punctuality === "clock" && !liveness.isStale;
      if (wasNeverLate || ages.timelyUpTo >= latest) ages.endDoubt();
      else this.#owner.requestResync(id, Math.min(ages.timelyUpTo, gaps.upTo));
    }
  }

  #probe(): Probe {
    // It may overtake a `Follow` that needs the replies of all plexuses.
    const asksOnlySenders = !this.isNew && this.#routeProbe === undefined;
    return { atMs: this.view.nowMs(), number: this.#owner.probe(asksOnlySenders) };
  }

  /**
   * The connection to a sender has closed. A sender that is alive soon reappears on another route.
   */
  routeLost(id: PlexusId, nowMs: number): void {
    const sender = this.#senders.get(id);
    if (sender !== undefined) this.#updateLiveness(sender, { kind: "route-lost" }, nowMs);
  }

  /**
   * The connections towards these senders have closed, and a `Follow` has asked all plexuses to
   * reply. A sender is stale as soon as the replies show that there is no other route.
   */
  probeRoutes(ids: readonly PlexusId[], followNumber: number, nowMs: number): void {
    for (const id of ids) {
      const sender = this.#senders.get(id);
      if (sender !== undefined) this.#updateLiveness(sender, { kind: "probed" }, nowMs);
    }
    const senders = [...(this.#routeProbe?.senders ?? []), ...ids];
    this.#routeProbe = new RouteProbe(senders, followNumber, nowMs);
    this.#checkRouteProbe(nowMs);
  }

  /**
   * A server has reported that the sender's connection has broken. The report may arrive after the
   * sender has reconnected; its reply to the resync request then makes the values fresh again.
   */
  senderOffline(id: PlexusId, nowMs: number): void {
    const sender = this.#senders.get(id);
    if (sender === undefined || sender.liveness.isStale) return;
    this.#updateLiveness(sender, { kind: "probed" }, nowMs);
    this.#updateLiveness(sender, { kind: "unreachable" }, nowMs);
    this.#owner.requestResync(id, sender.gaps.upTo);
  }

  #checkRouteProbe(nowMs: number): void {
    const unreachable = this.#routeProbe?.result(this.#owner.channels, nowMs);
    if (unreachable === undefined) return;
    this.#routeProbe = undefined;
    for (const id of unreachable) {
      const sender = this.#senders.get(id);
      if (sender !== undefined) this.#updateLiveness(sender, { kind: "unreachable" }, nowMs);
    }
  }

  /** @returns When to call again. */
  wake(nowMs: number): number {
    this.#checkRouteProbe(nowMs);
    const nextMs = this.#checkInitialSync(nowMs);
    // This is called for every message, and there may be many senders.
    if (nowMs >= this.#checkAtMs) this.#checkAtMs = this.#checkDeadlines(nowMs);
    return Math.min(nextMs, this.#checkAtMs);
  }

  /** @returns When to check again. */
  #checkDeadlines(nowMs: number): number {
    const due = this.#deadlines.takeDue(nowMs).sort((one, other) => one.place - other.place);
    for (const sender of due) {
      if (!sender.liveness.isStale) this.#deadlinePassed(sender, nowMs);
      else if (!this.view.hasValuesOf(sender.id)) this.#forget(sender);
    }
    return Math.min(nowMs + rememberedMs, this.#deadlines.nextMs(), this.#checkEvictions(nowMs));
  }

  #deadlinePassed(sender: Sender, nowMs: number): void {
    const { id, liveness, gaps } = sender;
    const cover = liveness.isCutOff ? undefined : this.#owner.covers?.(id, nowMs);
    const facts = {
      isCovered: cover === true,
      isPaused: this.#owner.isPaused(id),
      isLate: liveness.isLate,
    };
    this.#updateLiveness(sender, { kind: "deadline", ...facts }, nowMs);
    if (cover === undefined) return;
    // A request makes the server pass heartbeats on again.
    const awaitsHeartbeat =
      liveness.state.name === "covered" && this.view.conflicts?.awaitsHeartbeat(id) === true;
    if (liveness.isStale || (awaitsHeartbeat && gaps.startResync(nowMs, liveness.intervalMs))) {
      this.#owner.requestResync(id, gaps.upTo);
    }
  }

  // Gaps and ages.

  /** @param due See `GapRepair.heartbeatArrived`. */
  #resyncIfNeeded(sender: Sender, latest: number, due: number, nowMs: number): void {
    const { id, liveness, gaps } = sender;
    const isMissing = gaps.hasSnapshot
      ? gaps.upTo < (this.#isBack(sender) ? latest : due)
      : latest >= 0 && nowMs >= this.#snapshotDueMs(id);
    if (isMissing && gaps.startResync(nowMs, liveness.intervalMs)) {
      this.#owner.requestResync(id, gaps.upTo);
    }
  }

  #snapshotDueMs(id: PlexusId): number {
    const progressMs = this.#isPaced ? this.#initialSync?.progressMsBefore(id) : undefined;
    return (progressMs ?? this.#startedMs) + headStartMs;
  }

  #checkGap({ id, liveness, gaps }: Sender, latest: number, nowMs: number): void {
    const isPaused = gaps.upTo < latest && this.#owner.isPaused(id);
    const missed = gaps.lastMissed(latest, nowMs, liveness.silenceMs, isPaused);
    if (missed !== undefined) this.view.conflicts?.setMissed(id, missed);
  }

  /**
   * Requests the ages of a sender's values that have arrived later than their versions say. Either
   * they were delayed, or a clock is wrong.
   */
  requestAges(id: PlexusId, nowMs: number): void {
    const sender = this.#senders.get(id);
    const { conflicts } = this.view;
    if (conflicts === undefined || !sender?.ages.mayRequest(nowMs)) return;
    if (conflicts.disputedOf(id).length === 0) return;
    const probe = conflicts.needsProof(id) ? this.#probe() : undefined;
    sender.ages.requested(nowMs, probe);
    if (probe === undefined) this.#requestDisputed(sender);
  }

  #requestDisputed({ id, gaps }: Sender): void {
    const disputed = this.view.conflicts?.disputedOf(id) ?? [];
    const since = disputed.reduce((min, each) => Math.min(min, each - 1), gaps.upTo);
    this.view.conflicts?.agesRequested(id);
    this.#owner.requestResync(id, since);
  }

  // Stores.

  #noteStore(id: PlexusId, storeId: string | undefined): void {
    if (storeId !== undefined && !this.#stores.hasStore(id)) this.view.conflicts?.setDurable(id);
    this.#stores.setRunning(id, storeId, this.isNew && !this.#hasBeenReady);
  }

  /** A restarted sender has sent all that its store holds, so it has withdrawn or refused any other value. */
  #evictPredecessors(successor: Sender, nowMs: number): void {
    if (!this.#stores.hasStore(successor.id) || this.view.isStale(successor.id)) return;
    for (const id of this.view.staleSendersWithValues()) {
      if (!this.#stores.areOneProgram(successor.id, id)) continue;
      // Further reconnects do not extend the wait.
      const atMs = this.#deferredEvictions.get(id)?.atMs ?? this.#heardByMs(id, nowMs);
      if (nowMs < atMs && this.#mayBeOriginal(id, successor)) {
        this.#deferredEvictions.set(id, { successor, atMs });
        this.#checkAtMs = Math.min(this.#checkAtMs, atMs);
      } else this.#evict(id, successor);
    }
  }

  /** When a stale sender that is running will have been heard again, after a reconnect or behind a backlog. */
  #heardByMs(id: PlexusId, nowMs: number): number {
    const liveness = this.#senders.get(id)?.liveness;
    const lateMs =
      liveness?.isLate === true ? nowMs + liveness.silenceMs : Number.NEGATIVE_INFINITY;
    return Math.max(lateMs, this.#reconnectedMs + reconnectSpreadMs);
  }

  /** Whether a stale sender may still be running, while its successor has an older copy of its store. */
  #mayBeOriginal(id: PlexusId, successor: Sender): boolean {
    if (this.#senders.get(id)?.liveness.hasClosed === true) return false;
    return this.view.conflicts?.isAhead(id, successor.id) === true;
  }

  /** @returns When the next deferred eviction is due. */
  #checkEvictions(nowMs: number): number {
    let nextMs = Number.POSITIVE_INFINITY;
    for (const [id, { successor, atMs }] of this.#deferredEvictions) {
      if (nowMs < atMs) nextMs = Math.min(nextMs, atMs);
      else if (this.isAlive(id) || !this.#stores.areOneProgram(successor.id, id))
        this.#deferredEvictions.delete(id);
      else this.#evict(id, successor);
    }
    return nextMs;
  }

  #evict(id: PlexusId, { id: successor, refusedKeys: listed }: Sender): void {
    this.#deferredEvictions.delete(id);
    const refusedKeys = listed && this.view.hasOtherKeys ? [] : listed;
    this.view.conflicts?.evictSender(id, successor, refusedKeys);
  }

  /** The connection to a server is back. */
  reconnected(nowMs: number): void {
    this.#reconnectedMs = nowMs;
  }

  // The initial sync.

  /** The subscriber wants further keys, so further senders may reply. `ready` is reported again. */
  restartSync(nowMs: number): void {
    this.#hasBeenReady ||= !this.isNew;
    this.outcome = undefined;
    this.#initialSync = new InitialSync(nowMs, this.#owner.isInternal);
  }

  /** A server sends the snapshots of its clients slowly, so their heartbeats arrive long before them. */
  expectPacedSnapshots(): void {
    this.#isPaced = true;
  }

  /** New neighbours are about to receive the subscription. */
  peersJoined(nowMs: number): void {
    this.#initialSync?.restartTimeout(nowMs);
  }

  /** Neighbours have left. */
  peersLeft(): void {
    this.#initialSync?.channelClosed();
  }

  /** Neighbours have joined or left. */
  peersChanged(nowMs: number): void {
    this.#checkInitialSync(nowMs);
  }

  /** @returns When to check again whether the initial sync has finished. */
  #checkInitialSync(nowMs: number): number {
    if (this.#initialSync === undefined) return Number.POSITIVE_INFINITY;
    if (this.outcome === undefined) {
      const result = this.#initialSync.result(() => this.#owner.channels, nowMs);
      if (!result.isOver) return result.nextMs;
      this.outcome = result;
      this.#owner.ready(result);
    }
    if (this.#owner.isInternal) {
      const final = this.#initialSync.finalResult(this.#owner.channels, nowMs);
      if (final === undefined) return this.#initialSync.endsMs;
      this.outcome = final;
    }
    this.#initialSync = undefined;
    return Number.POSITIVE_INFINITY;
  }

  // The table of senders.

  /** Returns undefined for a new sender if there are too many. */
  #senderOf(id: PlexusId): Sender | undefined {
    const known = this.#senders.get(id);
    if (known !== undefined || !this.#makeRoom()) return known;
    const sender = {
      id,
      place: this.#nextPlace++,
      liveness: new SenderLiveness(),
      gaps: new GapRepair(),
      ages: new AgeRequests(),
      sendTimes: new SendTimes(),
      confirmationCount: 0,
      isUnheard: false,
    };
    this.#senders.set(id, sender);
    return sender;
  }

  #makeRoom(): boolean {
    if (this.#senders.size < sendersMax) return true;
    // Evict in batches, because each eviction scans all senders.
    const stale = [...this.#senders.values()].filter(({ liveness }) => liveness.isStale);
    for (const sender of stale.slice(0, sendersMax / 16)) this.#forget(sender);
    return stale.length > 0;
  }

  /** If the sender does come back, it is asked for a full snapshot. */
  #forget(sender: Sender): void {
    const { id } = sender;
    this.#deadlines.delete(sender);
    this.#senders.delete(id);
    this.#stores.set(id, undefined);
    this.view.forget(id);
  }
}
