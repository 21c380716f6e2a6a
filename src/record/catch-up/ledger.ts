/** Decides what a log writes, what it fetches and when, and what it has lost. It does no I/O. */

import type {
  LossEvent,
  MessageEvent,
  MonitorEvent,
  ProgramEvent,
} from "../../inspect/monitor/events.ts";
import { readingTimeOf } from "../../inspect/monitor/reading-time.ts";
import type { FetchedMessage, HistoryBatch } from "../../plexus/history/fetch.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { isGone } from "../moment.ts";
import type { Hole } from "./coverage.ts";
import { type Drop, Drops } from "./drops.ts";
import { type SavedSource, type Source, Sources } from "./sources.ts";

export interface LedgerOwner {
  /** By a monotonic clock. */
  nowMs(): number;
  /** By the clock of the events. */
  timeMs(): number;
  /** How long ago a program started, if that is known. */
  uptimeOf(sender: string): number | undefined;
  lost(event: LossEvent): void;
}

export interface SavedLedger {
  /** When the log began. */
  readonly sinceMs: number;
  readonly sources: readonly SavedSource[];
}

export interface Fetch {
  readonly source: Source;
  readonly from: number;
  /** Undefined for all that the sender has sent. */
  readonly to: number | undefined;
}

/** A missing message may still arrive by itself. */
const reorderMs = 500;
/** A stream redelivers what a killed log has not acknowledged, by default after 30 s. */
const redeliveryMs = 45_000;
/** Only a request reveals the loss of a sender's last messages. */
const quietMs = 30_000;
/** A sender's first message shows where in its history a new log begins. */
const firstMessageMs = 2_000;
/** The snapshot of a sender that has come online arrives within this time. */
const snapshotMs = 5_000;
/** A program that is running has described itself within this time. */
const discoveryMs = 10_000;
/** A drop may concern a sender that went offline this long before the log learns of it. */
const dropDelayMs = 60_000;
const retryMs = { first: 500, max: 10_000 } as const;
const fetchesMax = 8;
const gapsMax = { withHistory: 4_096, without: 64 } as const;
const programsMax = 10_000;
const keysMax = 100_000;

export class Ledger {
  readonly sources: Sources = new Sources();
  readonly #owner: LedgerOwner;
  /** The last event of each program, and when it came. */
  readonly #programs = new Map<string, { readonly event: ProgramEvent; readonly atMs: number }>();
  readonly #fetching = new Set<Source>();
  readonly #drops = new Drops();
  readonly #startedMs: number;
  #earlierSinceMs = Number.POSITIVE_INFINITY;

  constructor(owner: LedgerOwner) {
    this.#owner = owner;
    this.#startedMs = owner.nowMs();
  }

  /** @returns True if the source was not known to have a history. */
  describe(topic: string, sender: string, historyMs: number): boolean {
    const source = this.sources.obtain(topic, sender);
    source.describedMs ??= this.#owner.nowMs();
    return this.sources.setHistory(source, historyMs);
  }

  programChanged(event: ProgramEvent): void {
    this.#programs.delete(event.id);
    this.#programs.set(event.id, { event, atMs: this.#owner.nowMs() });
    let needed: Set<string> | undefined;
    evictOldest(this.#programs, programsMax, (id) => {
      const oldest = this.#programs.get(id);
      this.#programs.delete(id);
      needed ??= new Set(Array.from(this.sources.withHistory, ({ sender }) => sender));
      if (oldest !== undefined && needed.has(id)) this.#programs.set(id, oldest);
    });
    for (const source of this.sources.withHistory) {
      if (source.sender !== event.id) continue;
      source.needsCheck = true;
      source.retryAtMs = 0;
    }
  }

  /** Counts a message as logged. @returns What to write for it; undefined if the log has it. */
  admit(given: MessageEvent): MessageEvent | undefined {
    const event = given.role === "snapshot" ? this.#classifySnapshot(given) : given;
    const source = this.sources.of(event);
    const { sequence, key = "" } = event;
    if (source === undefined || sequence === undefined) return event;
    if (event.isUnacknowledged) source.isFromStream = true;
    const hasHistory = source.historyMs !== undefined;
    const isLogged = hasHistory && source.coverage.has(sequence);
    const isKept = source.isKept === true || key !== "";
    const isReplaced = sequence < (source.newestByKey?.get(key) ?? -1);
    if (hasHistory && isKept && !isReplaced)
      evictOldest((source.newestByKey ??= new Map()).set(key, sequence), keysMax);
    if (!isLogged) {
      if (hasHistory && (event.isUnacknowledged || !event.isFetched))
        this.#arrived(source, sequence);
      else if (hasHistory && !source.postponed.has(sequence))
        this.#drops.explain(source.topic, 1, this.#owner.nowMs());
      this.#log(source, event, sequence);
      const holes = source.coverage.limit(hasHistory ? gapsMax.withHistory : gapsMax.without);
      if (hasHistory && holes !== undefined) this.#report(source, holes);
      // A snapshot has overtaken it, so it is history, and readers put it before the newer value.
      const isOvertaken = isReplaced && event.role === "message" && event.storedAtMs === undefined;
      return isOvertaken ? { ...event, isFetched: true, ageMs: event.ageMs ?? 0 } : event;
    }
    if (event.isFetched || (given.role !== "snapshot" && (!isKept || isReplaced))) return undefined;
    // The state still needs the value: a fetched message has not set it, and a restart has cleared it.
    return { ...event, role: "snapshot", ageMs: undefined, storedAtMs: undefined };
  }

  /** Leaves a live message to a later fetch. @returns False if its sender cannot supply it. */
  postpone(event: MessageEvent): boolean {
    const source = this.sources.of(event);
    const { sequence, role, isFetched, isUnacknowledged } = event;
    if (source?.historyMs === undefined || sequence === undefined) return false;
    if (role !== "message" || isFetched || isUnacknowledged) return false;
    if (!this.#isOnline(source)) return false;
    source.coverage.latest = Math.max(source.coverage.latest, sequence);
    source.coverage.oweFrom(sequence);
    source.postponed.add(sequence, sequence);
    if (source.postponed.all.length > gapsMax.withHistory) source.postponed.all.shift();
    return true;
  }

  /** Messages with unknown numbers were dropped. They are lost if their sender ends before a fetch. */
  dropped(topic: string, reason: string, count: number): void {
    const nowMs = this.#owner.nowMs();
    const senders = [...this.sources.ofTopic(topic)].filter((source) => {
      const changedMs = this.#programs.get(source.sender)?.atMs ?? this.#startedMs;
      return this.#isOnline(source) || nowMs < changedMs + dropDelayMs;
    });
    // A stream redelivers them.
    if (senders.length > 0 && senders.every(({ isFromStream }) => isFromStream)) return;
    for (const source of senders) source.needsCheck = true;
    this.#drops.add(topic, reason, count, senders, nowMs);
  }

  /** Records the drops that no sender can supply any more. */
  settleDrops(): void {
    const isOver = (source: Source): boolean =>
      !this.#isOnline(source) &&
      !source.coverage.hasMissing &&
      (this.#isFinished(source) || this.#hasEnded(source));
    for (const drop of this.#drops.open.values()) {
      if ([...drop.unchecked].every(isOver)) this.#reportDrop(drop);
    }
  }

  /** Gives up on the senders that have ended. @returns The fetches to start now. */
  plan(): Fetch[] {
    const fetches: Fetch[] = [];
    for (const source of this.sources.withHistory) {
      if (this.#fetching.has(source)) continue;
      if (!this.#isOnline(source)) {
        if (source.coverage.hasMissing && this.#hasEnded(source)) this.#giveUp(source);
        if (this.#isFinished(source)) this.sources.withHistory.delete(source);
        continue;
      }
      this.#identify(source);
      const fetch = this.#fetching.size < fetchesMax ? this.#fetchFor(source) : undefined;
      if (fetch === undefined) continue;
      this.#fetching.add(source);
      fetches.push(fetch);
    }
    // Round-robin, so that senders that never reply cannot take all slots.
    for (const { source } of fetches) {
      this.sources.withHistory.delete(source);
      this.sources.withHistory.add(source);
    }
    this.settleDrops();
    return fetches;
  }

  /** @returns The messages of a batch to `admit`. Call `expire` after them. */
  select({ source }: Fetch, batch: HistoryBatch): FetchedMessage[] {
    source.failureCount = 0;
    return source.coverage.select(batch, this.#logAgeMs());
  }

  expire({ source }: Fetch, { expired }: HistoryBatch): void {
    if (expired !== undefined) this.#report(source, source.coverage.giveUp(...expired));
  }

  /** @param isComplete False if the fetch has to be repeated. */
  finish({ source, to }: Fetch, isComplete: boolean): void {
    const nowMs = this.#owner.nowMs();
    this.#fetching.delete(source);
    if (!isComplete) {
      source.retryAtMs = nowMs + Math.min(retryMs.max, retryMs.first * 2 ** source.failureCount++);
      source.needsCheck ||= to === undefined;
      this.#expireUnfetched(source);
    } else if (to === undefined) {
      source.coverage.oweFrom(source.coverage.latest + 1);
      source.heardMs = nowMs;
      if (!source.needsCheck) this.#drops.checked(source);
    }
  }

  /** For a recording that no later run continues. */
  giveUpAll(): void {
    for (const source of this.sources.withHistory) this.#giveUp(source);
    for (const drop of this.#drops.open.values()) this.#reportDrop(drop);
  }

  save(): SavedLedger {
    const needed = [...this.sources.withHistory].filter((source) => !this.#isFinished(source));
    const sinceMs = Number.isFinite(this.#earlierSinceMs)
      ? this.#earlierSinceMs
      : this.#owner.timeMs() - this.#logAgeMs();
    return { sinceMs, sources: needed.map((source) => source.save()) };
  }

  restore({ sinceMs, sources }: SavedLedger): void {
    this.#earlierSinceMs = sinceMs;
    for (const saved of sources) this.sources.restore(saved);
  }

  /** Adds an event that an earlier run has written. */
  replay(event: MonitorEvent): void {
    if (event.kind === "message") {
      const source = this.sources.of(event);
      if (source && event.sequence !== undefined) this.#log(source, event, event.sequence);
    } else if (event.kind === "loss" && event.topic && event.sender && event.sequences) {
      this.sources.obtain(event.topic, event.sender).coverage.settle(...event.sequences);
    }
  }

  /** A snapshot of a message that the log would otherwise fetch takes the place of that message. */
  #classifySnapshot({ ageMs, ...snapshot }: MessageEvent): MessageEvent {
    if (ageMs === undefined || !this.sources.hasHistory(snapshot.topic)) return snapshot;
    const observedAgoMs = this.#owner.timeMs() - snapshot.timeMs;
    if (ageMs + observedAgoMs > this.#logAgeMs()) return snapshot;
    // A sender without a history is not remembered across restarts, so the log may have its message.
    const source = this.sources.of(snapshot);
    const mayHaveHistory = source?.isKept === undefined && snapshot.sentAtMs !== undefined;
    if (source?.historyMs === undefined && !mayHaveHistory) return snapshot;
    return { ...snapshot, role: "message", ageMs };
  }

  #log({ coverage }: Source, event: MessageEvent, sequence: number): void {
    coverage.log(sequence, readingTimeOf(event));
    if (event.role !== "snapshot") coverage.oweFrom(sequence);
  }

  #arrived(source: Source, sequence: number): void {
    source.heardMs = this.#owner.nowMs();
    // A message can follow the notice that its sender has closed.
    this.sources.withHistory.add(source);
    // The stream is still working through its backlog.
    if (source.isFromStream && sequence < source.coverage.latest) source.missingSinceMs = undefined;
  }

  #logAgeMs(): number {
    const runMs = this.#owner.nowMs() - this.#startedMs;
    const timeMs = this.#owner.timeMs();
    // A boot clock can precede the log's start. Any message may then be newer than the log.
    const isBehind = Number.isFinite(this.#earlierSinceMs) && timeMs < this.#earlierSinceMs;
    return Math.max(runMs, isBehind ? timeMs : timeMs - this.#earlierSinceMs);
  }

  #isOnline({ sender, describedMs }: Source): boolean {
    const event = this.#programs.get(sender)?.event;
    return describedMs !== undefined && event !== undefined && !isGone(event);
  }

  #identify(source: Source): void {
    const event = this.#programs.get(source.sender)?.event;
    source.program ??= JSON.stringify([event?.name, event?.host]);
    source.onlineAtMs = this.#owner.timeMs();
    const uptimeMs = this.#owner.uptimeOf(source.sender) ?? Number.POSITIVE_INFINITY;
    if (uptimeMs < this.#logAgeMs()) source.coverage.oweFrom(0);
  }

  #fetchFor(source: Source): Fetch | undefined {
    const nowMs = this.#owner.nowMs();
    const { coverage, isFromStream, describedMs = nowMs } = source;
    if (nowMs < source.retryAtMs) return undefined;
    if (coverage.hasMissing) {
      source.missingSinceMs ??= nowMs;
      const isDue = nowMs >= source.missingSinceMs + (isFromStream ? redeliveryMs : reorderMs);
      const span = isDue ? coverage.nextSpan() : undefined;
      return span && { source, from: span[0], to: span[1] };
    }
    source.missingSinceMs = undefined;
    if (coverage.isEmpty && nowMs < describedMs + firstMessageMs) return undefined;
    const isQuiet = nowMs >= (source.heardMs ?? describedMs) + quietMs;
    if (!isQuiet && (!source.needsCheck || isFromStream)) return undefined;
    if (this.#expectsSnapshot(source)) return undefined;
    source.needsCheck = false;
    return { source, from: coverage.latest + 1, to: undefined };
  }

  /** A bridge or a permission may stop every fetch, so that no reply says what has expired. */
  #expireUnfetched(source: Source): void {
    const nowMs = this.#owner.nowMs();
    const { coverage, expiry, historyMs = 0 } = source;
    if (expiry !== undefined) {
      if (nowMs <= expiry.atMs) return;
      this.#report(source, coverage.giveUp(0, expiry.last));
    }
    source.expiry = { atMs: nowMs + historyMs, last: coverage.latest };
  }

  #isFinished({ sender, coverage, isFromStream }: Source): boolean {
    const hasClosed = this.#programs.get(sender)?.event.status === "closed";
    return hasClosed && !coverage.hasMissing && !isFromStream;
  }

  /** A snapshot that follows the fetch of its message is logged too, so it should come first. */
  #expectsSnapshot({ sender, isKept, heardMs = Number.NEGATIVE_INFINITY }: Source): boolean {
    const onlineMs = this.#programs.get(sender)?.atMs ?? 0;
    return isKept !== false && heardMs < onlineMs && this.#owner.nowMs() < onlineMs + snapshotMs;
  }

  /** Whether a sender that is offline can no longer supply what is missing. */
  #hasEnded(source: Source): boolean {
    const program = this.#programs.get(source.sender);
    const lastSignMs = Math.max(program?.atMs ?? this.#startedMs, source.heardMs ?? 0);
    const offlineMs = this.#owner.nowMs() - lastSignMs;
    if (source.isFromStream && offlineMs < redeliveryMs) return false;
    if (program?.event.status === "closed") return offlineMs >= reorderMs;
    if (offlineMs < discoveryMs) return false;
    return offlineMs >= (source.historyMs ?? 0) || this.#hasSuccessor(source);
  }

  /** A program that has run beside it is another replica, and no sign of a restart. */
  #hasSuccessor({ topic, program, onlineAtMs }: Source): boolean {
    // A killed program counts as online until its heartbeats are missed.
    const uptimeMsMax = this.#owner.timeMs() - onlineAtMs + discoveryMs;
    return [...this.sources.ofTopic(topic)].some(
      (other) =>
        other.program === program &&
        this.#isOnline(other) &&
        (this.#owner.uptimeOf(other.sender) ?? uptimeMsMax) < uptimeMsMax,
    );
  }

  #giveUp(source: Source): void {
    this.#report(source, source.coverage.giveUp(0, source.coverage.latest));
  }

  #reportDrop({ topic, reason, count }: Drop): void {
    this.#drops.open.delete(topic);
    this.#owner.lost({ kind: "loss", timeMs: this.#owner.timeMs(), topic, count, reason });
  }

  #report({ topic, sender }: Source, holes: readonly Hole[]): void {
    for (const { sequences, beforeMs, afterMs } of holes) {
      const timeMs = this.#owner.timeMs();
      const toMs = Math.min(afterMs ?? timeMs, timeMs);
      const startMs = timeMs - Math.min(this.#owner.uptimeOf(sender) ?? Infinity, this.#logAgeMs());
      const periodMs = [Math.min(beforeMs ?? startMs, toMs), toMs] as const;
      const count = sequences[1] - sequences[0] + 1;
      this.#drops.explain(topic, count, this.#owner.nowMs());
      const hole = { sender, sequences, periodMs };
      this.#owner.lost({ kind: "loss", timeMs, topic, count, reason: "gap", ...hole });
    }
  }
}
