/**
 * Tracks a subscriber's requests for the ages of one sender's values. It needs an age if a value has
 * arrived later than its version says, or while the sender's heartbeats were late.
 */
import type { Snapshot } from "./control-messages.ts";
import { retryMs } from "./initial-sync.ts";
import { SequenceTracker } from "./sequence-tracker.ts";

/** A `Follow` that senders acknowledge, and its time by the view's clock. */
export interface Probe {
  readonly number: number;
  readonly atMs: number;
}

export class AgeRequests {
  /** What arrives from the sender now was sent after this time, as an acknowledged probe has shown. */
  sentAfterMs: number | undefined;
  /** The messages that have arrived in time, or whose ages have. Undefined if that holds for all. */
  #timely: SequenceTracker | undefined;
  /** The end of a snapshot that has arrived after the last late message; infinite until known. */
  #snapshotUpTo = Number.POSITIVE_INFINITY;
  #requestedAtMs = Number.NEGATIVE_INFINITY;
  /** The probe whose acknowledgement must precede the next request. */
  #probe: Probe | undefined;

  /** The sender's messages after this one may have been late. Undefined if none needs an age for that. */
  get timelyUpTo(): number | undefined {
    return this.#timely?.upTo;
  }

  /** The messages after this one may have been late. */
  doubtAfter(sequence: number): void {
    this.#snapshotUpTo = Number.POSITIVE_INFINITY;
    this.#timely ??= new SequenceTracker(sequence);
  }

  endDoubt(): void {
    this.#timely = undefined;
  }

  mayRequest(nowMs: number): boolean {
    return nowMs >= this.#requestedAtMs + retryMs;
  }

  /** @param probe Given if the request waits for its acknowledgement. */
  requested(nowMs: number, probe?: Probe): void {
    this.#requestedAtMs = nowMs;
    this.#probe ??= probe;
  }

  /** @returns True if a request has waited for this acknowledgement. */
  acknowledged(followNumber: number): boolean {
    if (this.#probe === undefined || followNumber < this.#probe.number) return false;
    this.sentAfterMs = this.#probe.atMs;
    this.#probe = undefined;
    return true;
  }

  /** A part of a snapshot has arrived in time, with the ages of its values. Parts may overtake each other. */
  timelySnapshotArrived({ after, upTo, isLast }: Snapshot): void {
    if (this.#timely === undefined) return;
    this.#timely.addRange(after, upTo);
    if (isLast) this.#snapshotUpTo = upTo;
    if (this.#timely.upTo >= this.#snapshotUpTo) this.endDoubt();
  }
}
