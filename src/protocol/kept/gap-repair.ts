/**
 * Tracks which of one sender's changes to a topic have arrived, and says when to request the others.
 * A change is a message, a withdrawal or a stale mark, and each has a number.
 *
 * Only a snapshot part with the first missing change postpones the next request. Messages up to a
 * part's last change are ignored, unless it only announces values.
 */
import type { Snapshot } from "./control-messages.ts";
import { SequenceTracker } from "./sequence-tracker.ts";
import { withdrawalsMax } from "./topic-cache.ts";

/** The withdrawal of a message, or its mark as stale. */
export interface Change {
  /** The number of the change itself. */
  readonly number: number;
  readonly isMark: boolean;
}

export class GapRepair {
  #received = new SequenceTracker();
  /**
   * Messages up to this number are late and ignored, because their values may have been withdrawn
   * since. A value that is still valid arrives in a snapshot.
   */
  #lateUpTo = -1;
  /** The number at which the sender's snapshot is complete; infinite until known. */
  #snapshotUpTo = Number.POSITIVE_INFINITY;
  readonly #snapshotFilter = new StaleSnapshotFilter();
  /** The sender's last change, according to its previous heartbeat. */
  #announcedUpTo = -1;
  /** By message, the withdrawals and marks that have arrived before it. */
  #earlyChanges: Map<number, Change> | undefined;
  /** When the last resync was requested, or a snapshot last filled a gap. */
  #resyncedAtMs = Number.NEGATIVE_INFINITY;
  /** Where the changes have stopped arriving, and when a heartbeat first showed that. */
  #gap: { readonly after: number; readonly sinceMs: number } | undefined;
  #hasLastingGap = false;

  /** The last number without a gap before it; -1 at the start. */
  get upTo(): number {
    return this.#received.upTo;
  }

  get announcedUpTo(): number {
    return this.#announcedUpTo;
  }

  /** True once the sender's whole snapshot has arrived. */
  get hasSnapshot(): boolean {
    return this.upTo >= this.#snapshotUpTo;
  }

  /** True while values are stale because of a gap; see `lastMissed`. */
  get hasLastingGap(): boolean {
    return this.#hasLastingGap;
  }

  /** @returns True if the message is new. */
  messageArrived(sequence: number): boolean {
    return sequence > this.#lateUpTo && this.#received.add(sequence);
  }

  changeApplied(sequence: number, change: Change): void {
    this.#received.add(change.number);
    this.#earlyChanges?.delete(sequence);
  }

  /** Its message may be on a longer route. If that never arrives, the gap remains and causes a resync. */
  deferChange(sequence: number, change: Change): void {
    this.#earlyChanges ??= new Map();
    if (this.#earlyChanges.size < withdrawalsMax) this.#earlyChanges.set(sequence, change);
  }

  /** A snapshot has marked a value that may still arrive in an earlier one. It covers that change itself. */
  deferMark(sequence: number): void {
    if (sequence > this.upTo && this.deferredChangeOf(sequence) === undefined)
      this.deferChange(sequence, { number: -1, isMark: true });
  }

  deferredChangeOf(sequence: number): Change | undefined {
    return this.#earlyChanges?.get(sequence);
  }

  /**
   * Takes the number of the sender's last change from a heartbeat.
   * @returns The last change that has been due since the previous heartbeat. Later ones may be in flight.
   */
  heartbeatArrived(latest: number): number {
    this.#snapshotFilter.reached(this.upTo);
    if (this.upTo >= latest) {
      this.#earlyChanges = undefined;
      // All of the sender's messages have arrived, from the first one on, so no snapshot is needed.
      if (!this.hasSnapshot && latest >= 0) this.#snapshotUpTo = latest;
    }
    const due = Math.min(latest, this.#announcedUpTo);
    this.#announcedUpTo = latest;
    return due;
  }

  /**
   * Returns what is new in a part of a snapshot, or undefined if that cannot be determined. Updates
   * may have overtaken the part, or it may have waited in a paused bridge.
   * @param isInternal Such a topic has no messages, and a bridge may have filtered earlier snapshots.
   */
  newsIn(part: Snapshot, isInternal: boolean): Snapshot | undefined {
    const valid = this.#snapshotFilter.admit(part);
    if (valid === undefined || (isInternal && valid.latest >= this.#lateUpTo)) return valid;
    // Values that earlier messages cover may have been withdrawn since.
    const { upTo } = this;
    return { ...valid, values: valid.values.filter(({ sequence }) => sequence > upTo) };
  }

  /** From now on, only a snapshot can deliver the values of these messages. */
  ignoreUpTo(sequence: number): void {
    this.#lateUpTo = Math.max(this.#lateUpTo, sequence);
  }

  /**
   * @param knownUpTo What `upTo` was before the values of the part were applied.
   * @param isInternal See `newsIn`.
   */
  snapshotApplied(part: Snapshot, knownUpTo: number, nowMs: number, isInternal: boolean): void {
    this.#received.addRange(part.after, part.upTo);
    this.#snapshotFilter.reached(this.upTo);
    if (isInternal || !onlyAddsValues(part, knownUpTo)) this.ignoreUpTo(part.latest);
    if (part.isLast) this.#snapshotUpTo = Math.min(this.#snapshotUpTo, part.upTo);
    // After progress, more parts may follow. Updates beyond a gap may never end, so they must not
    // delay the resync.
    if (this.upTo > knownUpTo) this.#resyncedAtMs = nowMs;
  }

  /** Whether a resync may be requested now. If so, it counts as requested. */
  startResync(nowMs: number, intervalMs: number): boolean {
    if (nowMs < this.#resyncedAtMs + intervalMs) return false;
    this.#resyncedAtMs = nowMs;
    return true;
  }

  /**
   * A gap that resyncs do not close, such as a value that is too large, may hide a newer value.
   * @param limitMs How long a gap may last. The time does not run while the subscriber `isPaused`.
   * @returns The last missing change of a lasting gap, and -1 when that closes; otherwise undefined.
   */
  lastMissed(
    latest: number,
    nowMs: number,
    limitMs: number,
    isPaused: boolean,
  ): number | undefined {
    const { upTo } = this;
    if (upTo >= latest || isPaused) this.#gap = undefined;
    else if (this.#gap?.after !== upTo) this.#gap = { after: upTo, sinceMs: nowMs };
    const sinceMs = this.#gap?.sinceMs ?? nowMs;
    if (!this.#hasLastingGap && nowMs < sinceMs + limitMs) return undefined;
    const missing = this.#received.lastMissing(latest);
    this.#hasLastingGap = missing >= 0;
    return missing;
  }

  /** The sender has become stale, so the list of its kept values may be out of date. */
  interrupt(): void {
    this.#snapshotFilter.refuse();
  }

  /** Values of the sender have been evicted here, so a full snapshot is needed. */
  restart(): void {
    this.#snapshotUpTo = Number.POSITIVE_INFINITY;
    this.ignoreUpTo(this.upTo);
    this.#snapshotFilter.refuse(this.#announcedUpTo);
    this.#received = new SequenceTracker();
  }
}

/**
 * Whether a part only announces further values, as a message does. No snapshot follows for the messages
 * that it has overtaken, and it withdraws or marks none of them, so they count when they arrive.
 */
function onlyAddsValues({ isPushed, after, alive, marks = [] }: Snapshot, upTo: number): boolean {
  return isPushed === true && after > upTo && alive === undefined && marks.length === 0;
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
      if (snapshot.alive !== undefined) {
        this.#upTo = snapshot.latest;
        this.#alive = snapshot.alive;
      }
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
