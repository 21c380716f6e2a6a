/**
 * One sender's messages of one type, in the order in which they were sent. The recorder saw its kept
 * values as stale during an outage. That status is withheld while late readings fill the outage, and
 * the recorded state holds again after it.
 *
 * Late readings fill an outage while they continue their sender's numbers. A client's reconnect
 * takes numbers too, so a queued reading also counts if it follows within 1.5 times the previous
 * pause of its key.
 */

import type { MessageEvent, MonitorEvent, StatusEvent } from "../../inspect/monitor/events.ts";
import { isLate, isUsualPause, readingTimeOf } from "../../inspect/monitor/reading-time.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { discoveryMs } from "../file/break.ts";
import { withdrawalOf } from "../moment.ts";
import type { LateEvent } from "./late-reader.ts";

interface Value {
  /** What the recorder knew at this point; undefined if the value was fresh. */
  recorded: StatusEvent | undefined;
  recordedSequence: number;
  /** What the reader has got. */
  isShownFresh: boolean;
  shownSequence: number;
  /** The time of its last shown message, snapshots aside, and the pause before that. */
  readingMs: number;
  pauseMs: number;
  /** True if the shown value was moved to an earlier time. */
  isMoved: boolean;
  /** The messages that were shown, and that the recorder has yet to receive. Fetched ones do not count. */
  inFlightCount: number;
  /** When the recorder got a sleeper's reading that is older than the shown one. The server then restores the newer. */
  outdatedMs: number;
}

/** A sender stays silent until its next heartbeat, which can follow its backlog by this long. */
const heartbeatMsMax = 2_000;
const keysMax = 100_000;
const outageReasons = new Set<StatusEvent["status"]>(["connection-lost", "silent", "delayed"]);

export function sequenceOf({ event }: LateEvent): number | undefined {
  return event.kind === "loss" ? event.sequences?.[0] : event.sequence;
}

/** With the messages that a rollup has left out before it. */
function countOf({ skipped }: MessageEvent): number {
  return 1 + (skipped?.count ?? 0);
}

function awaitsRestore({ outdatedMs }: Value, { timeMs }: MonitorEvent): boolean {
  return timeMs < outdatedMs + heartbeatMsMax;
}

export class Source {
  /** Its late events that are loaded and not yet shown. The lowest sequence number is last. */
  readonly pending: LateEvent[] = [];
  isKept = false;
  isDescribed = false;
  sleeps = false;
  readonly #values = new Map<string | undefined, Value>();
  /** The values that are shown as fresh, although the recorder had them as stale, or not at all. */
  readonly #withheld = new Set<Value>();
  #sequence = -Infinity;
  #lastMs = Infinity;
  #wasFetched = false;
  /** When the recorder last received a late message. */
  #backlogMs = -Infinity;
  /** How long the last late reading shows that nothing is missing. */
  #completeUntilMs = -Infinity;

  /** Whether its next message is a late one, and none is missing before that. */
  get isContinued(): boolean {
    const next = this.pending.at(-1)?.event;
    if (next?.kind !== "message" || !isLate(next)) return false;
    // Withdrawals take numbers too. Between fetched messages, a real hole has a loss.
    if (this.#wasFetched && next.isFetched) return true;
    if (next.sequence !== undefined && next.sequence <= this.#sequence + 1) return true;
    const value = next.isFetched ? undefined : this.#values.get(next.key);
    return (
      value !== undefined && isUsualPause(readingTimeOf(next) - value.readingMs, value.pauseMs)
    );
  }

  /** When `settle` must be called. */
  get dueMs(): number {
    return this.#withheld.size === 0 || this.isContinued ? Infinity : this.#completeUntilMs;
  }

  /** The withheld statuses. */
  settle(timeMs: number): StatusEvent[] {
    const values = [...this.#withheld];
    this.#withheld.clear();
    for (const value of values) value.isShownFresh = false;
    return values.flatMap(({ recorded }) => {
      return recorded ? { ...recorded, timeMs, sinceMs: recorded.sinceMs && timeMs } : [];
    });
  }

  /** Takes a late event at the time at which it was sent. */
  showLate({ event }: LateEvent, timeMs: number): void {
    if (event.kind === "loss") {
      this.#wasFetched = false;
      this.#completeUntilMs = -Infinity;
      return;
    }
    // A queue may have dropped what followed, so the next reading must come at about the usual time.
    const pauseMs = Math.min(
      Math.ceil(timeMs - this.#lastMs),
      event.skipped?.run?.pauseMs ?? Infinity,
    );
    const overdueMs = timeMs + Math.max(discoveryMs, 2 * pauseMs);
    const knownMs = event.timeMs + discoveryMs;
    this.#completeUntilMs = event.isFetched ? knownMs : Math.min(knownMs, overdueMs);
    this.#sequence = Math.max(this.#sequence, event.skipsTo ?? -Infinity);
    const value = this.#show(event, timeMs);
    if (value === undefined) return;
    value.isMoved = true;
    if (!event.isFetched) value.inFlightCount += countOf(event);
    // A message that the recorder will receive outdates a withdrawal or a mark.
    if (!event.isFetched && value.recorded && !outageReasons.has(value.recorded.status)) {
      value.recorded = undefined;
    }
    if (value.recorded === undefined) this.#withheld.delete(value);
    else this.#withheld.add(value);
  }

  /** Takes a late message at the time at which it was recorded. */
  passLate(event: MessageEvent): void {
    if (isLate(event) && !event.isFetched) {
      this.#backlogMs = event.timeMs;
      this.#completeUntilMs = Math.max(this.#completeUntilMs, event.timeMs + heartbeatMsMax);
    }
    const value = event.isFetched ? undefined : this.#record(event);
    if (value !== undefined)
      value.inFlightCount = Math.max(0, value.inFlightCount - countOf(event));
    if (value !== undefined && this.sleeps)
      value.outdatedMs = readingTimeOf(event) < value.readingMs ? event.timeMs : -Infinity;
  }

  /** Takes a message that stays in place. @returns False if it only repeats a late one. */
  addMessage(event: MessageEvent): boolean {
    const { role, sequence = Infinity, olderThan } = event;
    const value = this.#record(event);
    const isRestoring = value !== undefined && awaitsRestore(value, event);
    if (value !== undefined) value.outdatedMs = -Infinity;
    if (role === "snapshot" && olderThan === undefined && value?.isShownFresh) {
      if (isRestoring || (value.isMoved && sequence <= value.shownSequence)) return false;
      if (this.sleeps && value.inFlightCount > 0) return false;
    }
    this.#show(event, event.timeMs);
    this.#completeUntilMs = Math.min(this.#completeUntilMs, event.timeMs + discoveryMs);
    if (value !== undefined) value.isMoved = false;
    return true;
  }

  /** @returns False if the status is withheld, or ends one that was. */
  addStatus(event: StatusEvent, isOfBreak: boolean): boolean {
    const { status, key, olderThan } = event;
    const value = this.#values.get(key);
    if (value === undefined || olderThan !== undefined) return true;
    if (status === "expired" && awaitsRestore(value, event)) return false;
    const wasWithheld = this.#withheld.delete(value);
    value.recorded = status === "fresh" ? undefined : event;
    if (status === "fresh" && wasWithheld) return false;
    if (status !== "fresh" && value.isShownFresh && this.#isDisproved(event, value, isOfBreak)) {
      this.#withheld.add(value);
      return false;
    }
    value.isShownFresh = status === "fresh";
    if (status === "withdrawn") this.#values.delete(key);
    return true;
  }

  /** A status that the recorder noticed late cannot precede the readings that were moved before it. */
  afterReadings(event: StatusEvent): MonitorEvent {
    const isMoved = this.#values.get(event.key)?.isMoved && outageReasons.has(event.status);
    return isMoved && Number(event.sinceMs) < this.#lastMs
      ? { ...event, sinceMs: this.#lastMs }
      : event;
  }

  #isDisproved({ status, timeMs }: StatusEvent, value: Value, isOfBreak: boolean): boolean {
    if (value.inFlightCount > 0) return true;
    if (outageReasons.has(status) && !isOfBreak && timeMs < this.#backlogMs + heartbeatMsMax)
      return true;
    const isOutage = isOfBreak || outageReasons.has(status);
    const isAhead = value.shownSequence > value.recordedSequence;
    return isOutage ? isAhead || this.isContinued : isAhead && status === "expired";
  }

  #record(event: MessageEvent): Value | undefined {
    const value = this.#valueOf(event);
    if (value === undefined) return undefined;
    value.recorded = undefined;
    value.recordedSequence = event.sequence ?? -1;
    this.#withheld.delete(value);
    return value;
  }

  #show(event: MessageEvent, timeMs: number): Value | undefined {
    const { sequence = -1, isFetched = false } = event;
    this.#sequence = Math.max(this.#sequence, sequence);
    this.#lastMs = timeMs;
    this.#wasFetched = isFetched;
    const value = this.#valueOf(event);
    if (value === undefined) return undefined;
    value.isShownFresh = true;
    value.shownSequence = sequence;
    if (event.role !== "snapshot") {
      value.pauseMs = event.skipped?.run?.pauseMs ?? Math.ceil(timeMs - value.readingMs);
      value.readingMs = timeMs;
    }
    return value;
  }

  /** Undefined if the message is no kept value. */
  #valueOf(event: MessageEvent): Value | undefined {
    this.isKept ||= event.key !== undefined || event.role === "snapshot";
    let value = this.#values.get(event.key);
    if (value !== undefined || !this.isKept) return value;
    value = {
      recorded: withdrawalOf(event),
      recordedSequence: -1,
      isShownFresh: false,
      shownSequence: -1,
      readingMs: -Infinity,
      pauseMs: Infinity,
      isMoved: false,
      inFlightCount: 0,
      outdatedMs: -Infinity,
    };
    evictOldest(this.#values.set(event.key, value), keysMax);
    evictOldest(this.#withheld, keysMax);
    return value;
  }
}
