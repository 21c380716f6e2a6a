/**
 * The subscriber's side of one kept topic: tracks each sender's liveness and gaps, and requests
 * resyncs.
 */

import { evictOldest } from "../../util/collections/evict-oldest.ts";
import type { Channel } from "./channel.ts";
import type {
  FollowAck,
  Heartbeat,
  PlexusId,
  ReceivedValue,
  Snapshot,
} from "./control-messages.ts";
import { InitialSync, type InitialSyncResult, retryMs, type SyncOutcome } from "./initial-sync.ts";
import { SequenceTracker } from "./sequence-tracker.ts";
import type {
  PutResult,
  SenderStaleReason,
  SubscriberView,
  ValueDetails,
} from "./subscriber-view.ts";
import { withdrawalsMax } from "./topic-cache.ts";
import { TransitTime } from "./transit-time.ts";

/** The heartbeat interval while few topics have subscribers. */
export const beatMsMin = 1_000;
/** The upper bound on the heartbeat interval that a sender may announce. */
const beatMsMax = 90_000;
/** A sender that misses this many heartbeats is considered stale. */
const beatsMissedMax = 3.5;
/** How long a sender may be silent if it has not announced its interval. */
export const silenceMsMax: number = beatsMissedMax * beatMsMin;
/**
 * Beyond this many senders, some stale ones are evicted with their values. If none is stale, new
 * senders are rejected.
 */
export const sendersMax = 16_384;
/** A sender whose connection has closed is considered stale after this many heartbeat intervals. */
const lostBeats = 1.5;
/** How long messages from a departed sender may still be in flight. */
const rememberedMs = 300_000;
/** The time allowed for reading the backlog after reading resumes. */
const graceMs = 100;
const coverCheckMs = 250;
/** A sender sends a new subscriber a snapshot unrequested. It has this long to begin. */
const headStartMs = 500;
/** The interval of probes for a sender that is stale already. They add to the load that delays it. */
const lateProbeMs = 5_000;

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
  /** Sends a `Follow` that all plexuses acknowledge, and returns its number. */
  probe(): number;
  /** A kept value has arrived, and must be passed to `put`. */
  valueReceived(sender: PlexusId, value: ReceivedValue): void;
  /** True while messages from the sender may be waiting here unread. */
  isPaused(sender: PlexusId): boolean;
  /** See `Channel.covers`. */
  covers?(sender: PlexusId, nowMs: number): boolean | undefined;
  /** The initial sync has finished. */
  ready(result: Extract<InitialSyncResult, { isOver: true }>): void;
}

/** The withdrawal of a message, or its mark as stale. */
interface Change {
  /** The number of the change itself. */
  readonly number: number;
  readonly isMark: boolean;
}

class Sender {
  received = new SequenceTracker();
  /**
   * Messages up to this number are late and ignored, because their values may have been withdrawn
   * since. A value that is still valid arrives in a `Snapshot`.
   */
  lateUpTo = -1;
  readonly snapshotFilter = new StaleSnapshotFilter();
  /** The sequence number at which the sender's snapshot is complete; infinite until known. */
  snapshotUpTo: number = Number.POSITIVE_INFINITY;
  isStale = false;
  /**
   * True if the sender has reappeared after a silence. Its values stay stale until they are
   * confirmed unchanged.
   */
  isBack = false;
  /** True once the sender has sent a heartbeat, which shows that it supports resync requests. */
  sendsHeartbeats = false;
  /** True once the sender has closed. Values that still arrive from it are immediately stale. */
  isGone = false;
  /** When the sender times out. */
  timeoutAtMs: number = Number.POSITIVE_INFINITY;
  /** True during the grace period after the timeout, in which the local backlog is read. */
  isInGracePeriod = false;
  /** True while a connection stands for its heartbeats. `timeoutAtMs` is then the next check of that. */
  isCovered = false;
  /** The sender's longest heartbeat interval; the default until it announces one. */
  intervalMs: number = beatMsMin;
  /** The sender's last change, according to its previous heartbeat. */
  latestBefore = -1;
  /** Messages that were withdrawn or marked as stale before they arrived. */
  earlyChanges: Map<number, Change> | undefined;
  /** See `SenderInfo.storeId`. */
  storeId: string | undefined;
  /** When it was first seen. */
  firstSeenMs: number | undefined;
  /** True if its connection has closed, and it has not been seen since. */
  isCutOff = false;
  /** When the last resync was requested, or a snapshot last filled a gap. */
  resyncedAtMs: number = Number.NEGATIVE_INFINITY;
  /** When the ages of its values were last requested. */
  agesRequestedAtMs: number = Number.NEGATIVE_INFINITY;
  /** The `Follow` whose acknowledgement precedes that request, and its time by the view's clock. */
  probe: { readonly number: number; readonly atMs: number } | undefined;
  /** What arrives from it now was sent after this time, as its last such acknowledgement has shown. */
  sentAfterMs: number | undefined;
  /** Where its messages have stopped arriving, and when a heartbeat first showed that. */
  gap: { readonly after: number; readonly sinceMs: number } | undefined;
  /** True while some of its values are stale because of that gap. */
  hasMissed = false;
  /** Undefined unless its last heartbeat had a time. */
  transitTime: TransitTime | undefined;
  /** True if its last heartbeat was too long on its way. Nothing from it is a proof of life then. */
  isLate = false;
  /** Its messages after this one may have been late, so their ages must be requested. */
  timelyUpTo: number | undefined;

  /** True once the sender's whole snapshot has arrived. */
  get hasSnapshot(): boolean {
    return this.received.upTo >= this.snapshotUpTo;
  }

  /** How long it may be silent, and how long a heartbeat may be on its way. */
  get silenceMs(): number {
    return beatsMissedMax * this.intervalMs;
  }

  becameLate(): void {
    this.isLate = true;
    this.timelyUpTo ??= this.latestBefore;
  }
}

export class TopicSubscriber<T> {
  readonly view: SubscriberView<T>;
  /** The outcome of the initial sync, as it was at `ready` or, later, with the late replies. */
  outcome: SyncOutcome | undefined;
  readonly #owner: TopicSubscriberOwner;
  readonly #senders = new Map<PlexusId, Sender>();
  /** By store, the sender that was last seen with it; `copied` if two have it at the same time. */
  readonly #storeOwners = new Map<string, PlexusId>();
  readonly #startedMs: number;
  /** The same time by the view's clock. */
  readonly #subscribedMs: number;
  #initialSync: InitialSync | undefined;
  #routeProbe: RouteProbe | undefined;
  /** The last probe for senders that seem late, and its time by the view's clock. */
  #clockProbe = { number: Number.POSITIVE_INFINITY, atMs: Number.NEGATIVE_INFINITY };
  /** When to check for senders that have timed out or can be forgotten. */
  #checkAtMs: number;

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

  /** Stores a value from a `Snapshot`, or from a message that has just arrived. */
  put(key: string, value: T, id: MessageId | undefined, details?: ValueDetails): PutResult {
    if (id === undefined) {
      const noId = { sender: undefined, sequence: undefined };
      return this.view.put({ key, value, ...noId, isStale: false, details });
    }
    const sender = this.#senders.get(id.sender);
    if (sender === undefined) return "full";
    const { sequence } = id;
    const arrival = { key, value, sender: id.sender, sequence, isStale: sender.isStale, details };
    const result = this.view.put(arrival);
    const change = sender.earlyChanges?.get(sequence);
    if (change !== undefined) this.#apply(id.sender, sender, sequence, change);
    return result;
  }

  /** Whether a sender has a store for its values of this topic. */
  hasStore(id: PlexusId): boolean {
    return this.#senders.get(id)?.storeId !== undefined;
  }

  /**
   * Requests the ages of a sender's values that have arrived later than their versions say. Either
   * they were delayed, or a clock is wrong.
   */
  requestAges(id: PlexusId, nowMs: number): void {
    const sender = this.#senders.get(id);
    if (sender === undefined || nowMs < sender.agesRequestedAtMs + retryMs) return;
    if (this.view.disputedOf(id).length === 0) return;
    sender.agesRequestedAtMs = nowMs;
    if (this.view.needsProof(id)) {
      const probe = { atMs: this.view.nowMs(), number: this.#owner.probe() };
      sender.probe ??= probe;
    } else this.#requestDisputed(id, sender);
  }

  #requestDisputed(id: PlexusId, { received }: Sender): void {
    const since = this.view
      .disputedOf(id)
      .reduce((min, each) => Math.min(min, each - 1), received.upTo);
    this.#owner.requestResync(id, since);
  }

  /** A snapshot that arrives from this sender now was made after this time, by the view's clock. */
  sentAfterMsOf(id: PlexusId): number {
    return this.#senders.get(id)?.sentAfterMs ?? this.#subscribedMs;
  }

  /**
   * Whether a message is covered by its sender: it has arrived, or the sender is alive and will
   * deliver it.
   */
  covers({ sender: id, sequence }: MessageId): boolean {
    const sender = this.#senders.get(id);
    return sender !== undefined && (!sender.isStale || sequence <= sender.received.upTo);
  }

  #apply(id: PlexusId, sender: Sender, sequence: number, change: Change): void {
    if (change.isMark ? this.view.mark(id, sequence, 0) : this.view.withdraw(id, sequence)) {
      sender.received.add(change.number);
      sender.earlyChanges?.delete(sequence);
      return;
    }
    // The message may be on a longer route. If it never arrives, the gap remains and triggers a
    // resync.
    sender.earlyChanges ??= new Map();
    if (sender.earlyChanges.size < withdrawalsMax) sender.earlyChanges.set(sequence, change);
  }

  /**
   * Records the arrival of an ordinary message.
   * @param version It was not sent after this time, in microseconds by its sender's clock.
   * @returns True if the message is new, and must be passed to `put`.
   */
  handleMessage({ sender: id, sequence }: MessageId, nowMs: number, version?: number): boolean {
    const sender = this.#senderOf(id);
    // `put` will return "full".
    if (sender === undefined) return true;
    // After a lost connection, messages still come from local queues. Only a heartbeat is proof of life.
    const mayBeQueued = sender.isCutOff && (sender.sendsHeartbeats || sender.hasSnapshot);
    // After a silence, the first messages may be a backlog. A heartbeat decides that.
    if (sender.isStale && version !== undefined) {
      const transitMs = sender.transitTime?.of(this.view.wallClockMs() - version / 1_000) ?? 0;
      if (transitMs > sender.silenceMs) sender.becameLate();
    }
    if (!sender.isGone && !mayBeQueued) this.#markAlive(id, sender, nowMs);
    const isUnseen = sequence > sender.lateUpTo && sender.received.add(sequence);
    if (this.#initialSync?.reached(id, sender.received.upTo) === true)
      this.#checkInitialSync(nowMs);
    return isUnseen;
  }

  /** @param followNumber The number of the `Follow` that is acknowledged. */
  handleFollowAck(message: FollowAck, nowMs: number, followNumber = 0): void {
    if (this.#routeProbe !== undefined && followNumber >= this.#routeProbe.followNumber) {
      this.#routeProbe.handleFollowAck(message, nowMs);
    }
    const sender = this.#senders.get(message.from);
    // Another sender may have caused the probe, before this one's first heartbeat.
    if (sender !== undefined && followNumber >= this.#clockProbe.number)
      (sender.transitTime ??= new TransitTime()).probedMs = this.#clockProbe.atMs;
    if (sender?.probe !== undefined && followNumber >= sender.probe.number) {
      sender.sentAfterMs = sender.probe.atMs;
      sender.probe = undefined;
      this.#requestDisputed(message.from, sender);
    }
    const upTo = sender?.received.upTo ?? -1;
    this.#initialSync?.handleFollowAck(message, upTo, nowMs);
    this.#checkInitialSync(nowMs);
  }

  handleHeartbeat(message: Heartbeat, nowMs: number): void {
    const { from, latest, intervalMs, withdrawn, marked, name } = message;
    const sender = this.#senderOf(from);
    if (sender === undefined) return;
    this.view.setName(from, name);
    if (intervalMs === 0) {
      this.view.heartbeatReceived(from);
      sender.storeId = message.storeId;
      sender.isGone = true;
      sender.timeoutAtMs = nowMs;
      this.#markStale(from, sender, "closed");
      return;
    }
    this.#noteStore(from, sender, message.storeId);
    sender.intervalMs = Math.min(intervalMs, beatMsMax);
    sender.sendsHeartbeats = true;
    this.#checkTransitTime(from, sender, message);
    if (!sender.isLate) this.view.heartbeatReceived(from);
    this.#markAlive(from, sender, nowMs);
    this.#resetIfEvicted(from, sender);
    const changed = withdrawn ?? marked;
    if (changed !== undefined) {
      this.#apply(from, sender, changed, { number: latest, isMark: withdrawn === undefined });
    }
    if (sender.received.upTo >= latest) sender.earlyChanges = undefined;
    this.view.settled(from, sender.received.upTo);
    sender.snapshotFilter.reached(sender.received.upTo);
    // All of the sender's messages have arrived, from the first one on, so no snapshot is needed.
    if (!sender.hasSnapshot && latest >= 0 && sender.received.upTo >= latest) {
      sender.snapshotUpTo = latest;
    }
    if (this.#initialSync?.reached(from, sender.received.upTo) === true)
      this.#checkInitialSync(nowMs);
    if (sender.hasSnapshot && sender.received.upTo >= latest) {
      this.#confirm(from, sender);
      if (!sender.isStale && !sender.isBack) this.#evictPredecessors(from, sender);
    }
    this.#resyncIfNeeded(from, sender, latest, nowMs);
    this.requestAges(from, nowMs);
    this.#checkGap(from, sender, latest, nowMs);
    sender.latestBefore = latest;
  }

  /** A heartbeat that seems late has waited on its way, or a clock is wrong. A probe tells which. */
  #checkTransitTime(id: PlexusId, sender: Sender, { sentAtMs, latest }: Heartbeat): void {
    const atMs = this.view.nowMs();
    sender.transitTime =
      sentAtMs === undefined ? undefined : (sender.transitTime ?? new TransitTime());
    const apparentMs = this.view.wallClockMs() - (sentAtMs ?? 0);
    const seemsLate = (sender.transitTime?.of(apparentMs) ?? 0) > sender.silenceMs;
    if ((sender.transitTime?.measure(apparentMs, atMs) ?? 0) > sender.silenceMs) {
      sender.becameLate();
      if (sender.isBack) this.#markStale(id, sender, "delayed");
      if (atMs >= this.#clockProbe.atMs + (sender.isStale ? lateProbeMs : beatMsMin))
        this.#clockProbe = { number: this.#owner.probe(), atMs };
      return;
    }
    sender.isLate = false;
    if (sender.timelyUpTo === undefined) return;
    const wasClock = seemsLate && !sender.isStale;
    if (wasClock || sender.timelyUpTo >= latest) sender.timelyUpTo = undefined;
    else this.#owner.requestResync(id, Math.min(sender.timelyUpTo, sender.received.upTo));
  }

  handleSnapshot(message: Snapshot, nowMs: number): void {
    const sender = this.#senderOf(message.from);
    // Updates may have overtaken the snapshot, or it may have waited in a paused bridge.
    const admitted = sender?.snapshotFilter.admit(message);
    if (sender === undefined || admitted === undefined) return;
    const { from, values, after, upTo, latest, isLast, alive, marks = [], name } = admitted;
    this.view.setName(from, name);
    this.#noteStore(from, sender, admitted.storeId);
    if (!sender.isGone) this.#markAlive(from, sender, nowMs);
    const hadSnapshot = sender.hasSnapshot;
    const knownUpTo = sender.received.upTo;
    // Skip values that earlier messages cover, because they may have been withdrawn since.
    // An internal topic has no other messages, and a bridge may have filtered its earlier snapshots.
    const isWhole = this.#owner.isInternal === true && latest >= sender.lateUpTo;
    const unseen = values.filter(({ sequence }) => isWhole || sequence > knownUpTo);
    const markedAgo = new Map(marks.map(({ sequence, agoMs }) => [sequence, agoMs]));
    for (const value of unseen) {
      const markedAgoMs = markedAgo.get(value.sequence);
      this.#owner.valueReceived(
        from,
        markedAgoMs === undefined ? value : { ...value, markedAgoMs },
      );
    }
    for (const { sequence, agoMs } of marks) this.view.mark(from, sequence, agoMs);
    sender.received.addRange(after, upTo);
    sender.snapshotFilter.reached(sender.received.upTo);
    sender.lateUpTo = Math.max(sender.lateUpTo, latest);
    if (isLast) sender.snapshotUpTo = Math.min(sender.snapshotUpTo, upTo);
    // After progress, more parts may follow. Updates beyond a gap may never end, so they must not
    // delay the resync.
    if (sender.received.upTo > knownUpTo) sender.resyncedAtMs = nowMs;
    if (alive !== undefined) this.view.prune(from, alive, latest);
    if (sender.hasMissed) this.#checkGap(from, sender, latest, nowMs);
    if (!sender.isLate && after <= (sender.timelyUpTo ?? -2))
      sender.timelyUpTo = isLast ? undefined : Math.max(upTo, sender.timelyUpTo ?? -1);
    if (sender.hasSnapshot && !sender.isGone) this.#confirm(from, sender);
    this.#initialSync?.handleSnapshot(from, { upTo: sender.received.upTo, hadSnapshot }, nowMs);
    this.#checkInitialSync(nowMs);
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

  /**
   * The connection to a sender has closed. A sender that is alive soon reappears on another route.
   */
  routeLost(id: PlexusId, nowMs: number): void {
    const sender = this.#senders.get(id);
    if (sender === undefined) return;
    if (sender.isCovered) sender.timeoutAtMs = Number.POSITIVE_INFINITY;
    sender.isCovered = false;
    sender.timeoutAtMs = Math.min(sender.timeoutAtMs, nowMs + lostBeats * sender.intervalMs);
    this.#checkAtMs = Math.min(this.#checkAtMs, sender.timeoutAtMs);
  }

  /** Whether the values of a remote sender count as fresh. */
  isAlive(id: PlexusId): boolean {
    return this.#senders.get(id)?.isStale === false;
  }

  /** The senders that have only just appeared, and have sent no heartbeat yet. */
  newSenders(nowMs: number): PlexusId[] {
    return [...this.#senders].flatMap(([id, { sendsHeartbeats, firstSeenMs }]) => {
      const isNew = firstSeenMs !== undefined && nowMs < firstSeenMs + beatMsMin;
      return isNew && !sendsHeartbeats ? id : [];
    });
  }

  /**
   * The connections towards these senders have closed, and a `Follow` has asked all plexuses to
   * reply. A sender is stale as soon as the replies show that there is no other route.
   */
  probeRoutes(ids: readonly PlexusId[], followNumber: number, nowMs: number): void {
    for (const id of ids) {
      const sender = this.#senders.get(id);
      if (sender !== undefined) sender.isCutOff = true;
      this.routeLost(id, nowMs);
    }
    const senders = [...(this.#routeProbe?.senders ?? []), ...ids];
    this.#routeProbe = new RouteProbe(senders, followNumber, nowMs);
    this.#checkRouteProbe(nowMs);
  }

  #checkRouteProbe(nowMs: number): void {
    const unreachable = this.#routeProbe?.result(this.#owner.channels, nowMs);
    if (unreachable === undefined) return;
    this.#routeProbe = undefined;
    for (const id of unreachable) {
      const sender = this.#senders.get(id);
      if (sender?.isCutOff === true && !sender.isStale)
        this.#markStale(id, sender, "connection-lost");
    }
  }

  /** @returns When to call again. */
  wake(nowMs: number): number {
    this.#checkRouteProbe(nowMs);
    const nextMs = this.#checkInitialSync(nowMs);
    // This is called for every message, and there may be many senders.
    if (nowMs >= this.#checkAtMs) this.#checkAtMs = this.#checkTimeouts(nowMs);
    return Math.min(nextMs, this.#checkAtMs);
  }

  /** @returns When to check again. */
  #checkTimeouts(nowMs: number): number {
    let nextMs = nowMs + rememberedMs;
    for (const [id, sender] of this.#senders) {
      if (sender.isStale) {
        const isForgotten =
          nowMs >= sender.timeoutAtMs + rememberedMs && !this.view.hasValuesOf(id);
        if (isForgotten) this.#forget(id);
        continue;
      }
      if (nowMs >= sender.timeoutAtMs) {
        const cover = sender.isCutOff ? undefined : this.#owner.covers?.(id, nowMs);
        sender.isCovered = cover === true && !sender.isLate;
        if (sender.isCovered) {
          sender.isInGracePeriod = false;
          sender.timeoutAtMs = nowMs + coverCheckMs;
          if (this.view.awaitsHeartbeat(id) && nowMs >= sender.resyncedAtMs + sender.intervalMs) {
            sender.resyncedAtMs = nowMs;
            this.#owner.requestResync(id, sender.received.upTo);
          }
          // The sender's messages may still be unread, even if reading has just resumed.
        } else if (this.#owner.isPaused(id) && !sender.isLate) {
          sender.isInGracePeriod = false;
          sender.timeoutAtMs = nowMs + sender.intervalMs;
        } else if (sender.isInGracePeriod) {
          const reason = sender.isLate ? "delayed" : "silent";
          this.#markStale(id, sender, sender.isCutOff ? "connection-lost" : reason);
          // The request makes the peer send heartbeats again.
          if (cover !== undefined) this.#owner.requestResync(id, sender.received.upTo);
        } else {
          sender.isInGracePeriod = true;
          sender.timeoutAtMs = nowMs + graceMs;
        }
      }
      if (!sender.isStale) nextMs = Math.min(nextMs, sender.timeoutAtMs);
    }
    return nextMs;
  }

  /** Returns undefined for a new sender if there are too many. */
  #senderOf(id: PlexusId): Sender | undefined {
    const known = this.#senders.get(id);
    if (known !== undefined || !this.#makeRoom()) return known;
    const sender = new Sender();
    this.#senders.set(id, sender);
    return sender;
  }

  #makeRoom(): boolean {
    if (this.#senders.size < sendersMax) return true;
    // Evict in batches, because each eviction scans all senders.
    const gone = [...this.#senders].filter(([, { isStale }]) => isStale).slice(0, sendersMax / 16);
    for (const [id] of gone) this.#forget(id);
    return gone.length > 0;
  }

  /** If the sender does come back, it is asked for a full snapshot. */
  #forget(id: PlexusId): void {
    this.#senders.delete(id);
    this.view.forget(id);
  }

  /** Records that the sender is alive, and restarts its timeout. */
  #markAlive(id: PlexusId, sender: Sender, nowMs: number): void {
    if (sender.isLate && sender.firstSeenMs !== undefined) return;
    if (id !== this.#owner.id) {
      sender.timeoutAtMs = nowMs + sender.silenceMs;
      sender.isInGracePeriod = sender.isCovered = false;
      sender.isCutOff = false;
      sender.firstSeenMs ??= nowMs;
      this.#checkAtMs = Math.min(this.#checkAtMs, sender.timeoutAtMs);
    }
    if (!sender.isStale) return;
    sender.isStale = false;
    sender.isBack = true;
    // plexo 0.1 senders do not support resync requests.
    if (!sender.sendsHeartbeats) this.#confirm(id, sender);
  }

  /**
   * A sender still keeps the values that were evicted here in favour of others, so request a full
   * snapshot from it.
   */
  #resetIfEvicted(id: PlexusId, sender: Sender): void {
    if (!this.view.wasEvicted(id)) return;
    sender.snapshotUpTo = Number.POSITIVE_INFINITY;
    sender.lateUpTo = Math.max(sender.lateUpTo, sender.received.upTo);
    sender.snapshotFilter.refuse(sender.latestBefore);
    sender.received = new SequenceTracker();
  }

  /** Marks the values of a sender that has come back as fresh. */
  #confirm(id: PlexusId, sender: Sender): void {
    if (!sender.isBack || sender.timelyUpTo !== undefined) return;
    sender.isBack = false;
    this.view.setStale(id, false);
  }

  /** Copies of one store have the same id. Their senders take turns, or reply to the same request. */
  #noteStore(id: PlexusId, sender: Sender, storeId: string | undefined): void {
    const isKnown = sender.storeId !== undefined;
    sender.storeId = storeId;
    if (storeId === undefined) return;
    if (!isKnown) this.view.setDurable(id);
    const last = this.#storeOwners.get(storeId) ?? id;
    const isCopied = last === "copied" || (last !== id && (isKnown || this.isNew));
    this.#storeOwners.set(storeId, isCopied ? "copied" : id);
    evictOldest(this.#storeOwners, sendersMax);
  }

  /** A gap that resyncs do not close, such as a value that is too large, may hide a newer value. */
  #checkGap(id: PlexusId, sender: Sender, latest: number, nowMs: number): void {
    const { upTo } = sender.received;
    if (upTo >= latest || this.#owner.isPaused(id)) sender.gap = undefined;
    else if (sender.gap?.after !== upTo) sender.gap = { after: upTo, sinceMs: nowMs };
    const sinceMs = sender.gap?.sinceMs ?? nowMs;
    if (!sender.hasMissed && nowMs < sinceMs + sender.silenceMs) return;
    const missing = sender.received.lastMissing(latest);
    sender.hasMissed = missing >= 0;
    this.view.setMissed(id, missing);
  }

  /** A restarted sender has sent all that its store holds, so it has withdrawn any other value. */
  #evictPredecessors(successor: PlexusId, { storeId }: Sender): void {
    if (storeId === undefined || this.#storeOwners.get(storeId) === "copied") return;
    for (const id of this.view.staleSendersWithValues()) {
      if (this.#senders.get(id)?.storeId === storeId) this.view.evictSender(id, successor);
    }
  }

  #markStale(id: PlexusId, sender: Sender, reason: SenderStaleReason): void {
    sender.isStale = true;
    sender.isBack = false;
    sender.snapshotFilter.refuse();
    this.view.setStale(id, true, reason);
  }

  /**
   * Requests what was already missing at the previous heartbeat. Later changes may still be in
   * flight.
   */
  #resyncIfNeeded(id: PlexusId, sender: Sender, latest: number, nowMs: number): void {
    const isMissing = sender.hasSnapshot
      ? sender.received.upTo < (sender.isBack ? latest : Math.min(latest, sender.latestBefore))
      : latest >= 0 && nowMs >= this.#startedMs + headStartMs;
    if (!isMissing || nowMs < sender.resyncedAtMs + sender.intervalMs) return;
    sender.resyncedAtMs = nowMs;
    this.#owner.requestResync(id, sender.received.upTo);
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
}

/**
 * Finds out whether senders whose connection has closed can be reached by another route. Every
 * reachable plexus acknowledges the probe, so a sender is unreachable once all others have replied.
 */
class RouteProbe {
  /** The senders that have not been seen since their connection closed. */
  readonly senders: Set<PlexusId>;
  /** The number of the `Follow` that serves as the probe. */
  readonly followNumber: number;
  readonly #replies: InitialSync;

  constructor(senders: Iterable<PlexusId>, followNumber: number, nowMs: number) {
    this.senders = new Set(senders);
    this.followNumber = followNumber;
    this.#replies = new InitialSync(nowMs, true);
  }

  handleFollowAck(message: FollowAck, nowMs: number): void {
    this.senders.delete(message.from);
    this.#replies.handleFollowAck(message, Number.POSITIVE_INFINITY, nowMs);
  }

  /**
   * Returns the unreachable senders, or undefined while replies are missing. Without proof there are
   * none, and the senders time out as usual.
   */
  result(channels: readonly Channel[], nowMs: number): Iterable<PlexusId> | undefined {
    const connected = (): Channel[] => channels.filter(({ isDisconnected }) => !isDisconnected);
    // The plexus that the last check waited for may have left with its channel.
    this.#replies.channelClosed();
    const result = this.#replies.result(connected, nowMs);
    if (!result.isOver) return undefined;
    return result.isSure ? this.senders : [];
  }
}

/**
 * Filters a `Snapshot` that arrives after a later one from the same sender, because its values may
 * have been withdrawn since.
 */
class StaleSnapshotFilter {
  /** A `Snapshot` from before this change is out of order. */
  #upTo = -1;
  /** The messages that the sender still kept at that change. Undefined if unknown or not needed. */
  #alive: readonly number[] | undefined;

  /**
   * Returns the part of a `Snapshot` that is still valid, or undefined if that cannot be
   * determined.
   */
  admit(snapshot: Snapshot): Snapshot | undefined {
    if (snapshot.latest >= this.#upTo) {
      if (snapshot.alive !== undefined)
        [this.#upTo, this.#alive] = [snapshot.latest, snapshot.alive];
      return snapshot;
    }
    if (this.#alive === undefined) return undefined;
    const alive = new Set(this.#alive);
    const values = snapshot.values.filter(
      ({ sequence }) => sequence > this.#upTo || alive.has(sequence),
    );
    return { ...snapshot, values, alive: undefined };
  }

  /** All updates through the sequence number `upTo` have arrived. */
  reached(upTo: number): void {
    if (upTo >= this.#upTo) this.#alive = undefined;
  }

  /** From now on, rejects all out-of-order snapshots, and all from before this change. */
  refuse(latest: number = this.#upTo): void {
    this.#upTo = Math.max(this.#upTo, latest);
    this.#alive = undefined;
  }
}
