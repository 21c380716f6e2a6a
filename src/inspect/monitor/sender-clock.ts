/**
 * Converts a sender's timestamps to the local monotonic clock. Nothing arrives before it was sent, so the
 * quickest message or heartbeat shows the offset between the clocks.
 *
 * When a sender's messages begin to seem late, the log and the console wait 1.5 to 4.5 s for a
 * measurement: a quick message, the ages in its history, or a client's description. Heartbeats from
 * before a sender's first timestamp count only if they have the same delay as that message.
 */
import { evictOldest } from "../../util/collections/evict-oldest.ts";

export interface Sample {
  /** The samples of one series were sent in the order of their numbers. */
  readonly series: string;
  readonly number: number;
  readonly sentAtMs: number;
  readonly arrivedMs: number;
}

/** A larger jump of the offset is a step of the sender's clock. */
const stepMsMin = 1_000;
/** A queue grows or drains. A delay that stays the same for this long comes from the clock. */
const steadyMs = 5_000;
const jitterMs = 100;
const seriesMax = 64;

/** The first of the last samples that had the same delay. */
export class SteadyDelay {
  #offsetMs = Number.POSITIVE_INFINITY;
  #sinceMs = 0;

  /** @returns For how long the delay has been the same. */
  add(sentAtMs: number, arrivedMs: number): number {
    const offsetMs = arrivedMs - sentAtMs;
    if (Math.abs(offsetMs - this.#offsetMs) > jitterMs) {
      this.#offsetMs = offsetMs;
      this.#sinceMs = arrivedMs;
    }
    return arrivedMs - this.#sinceMs;
  }
}

export class SenderClock {
  /** The local time minus the sender's. */
  #offsetMs = Number.POSITIVE_INFINITY;
  /** False while all samples since the last step may have waited in a queue. */
  #isConfirmed = false;
  /** Until then, a draining queue can lower the offset, but no sample was sent before the step. */
  #offsetMsMin = Number.NEGATIVE_INFINITY;
  /** The latest local time at which the offset is known to have held. */
  #heldMs = Number.NEGATIVE_INFINITY;
  readonly #lastOfSeries = new Map<string, Sample>();
  readonly #steady = new SteadyDelay();
  /** `#offsetMs` and `#heldMs` before the last step. */
  #earlier: { readonly offsetMs: number; readonly heldMs: number } | undefined;

  add(sample: Sample): void {
    const { series, number, sentAtMs, arrivedMs } = sample;
    const offsetMs = arrivedMs - sentAtMs;
    const last = this.#lastOfSeries.get(series) ?? sample;
    if (number < last.number) return;
    const isSetBack = sentAtMs < last.sentAtMs - jitterMs;
    const lowestMs = this.#isConfirmed ? this.#offsetMs : this.#offsetMsMin;
    const isSetAhead = offsetMs < lowestMs - stepMsMin;
    if (isSetBack || isSetAhead) this.#step(sample);
    evictOldest(this.#lastOfSeries.set(series, sample), seriesMax);
    const steadyForMs = this.#steady.add(sentAtMs, arrivedMs);
    this.noteSteady(steadyForMs);
    if (steadyForMs >= steadyMs || offsetMs < this.#offsetMs) this.#offsetMs = offsetMs;
    this.#heldMs = Math.max(this.#heldMs, sentAtMs + this.#offsetMs);
  }

  /** The last sample has the same delay as one that arrived this much earlier, so it is from no backlog. */
  noteSteady(forMs: number): void {
    if (forMs >= stepMsMin) this.#isConfirmed = true;
  }

  /** The sender has reported a message's age, which gives the local time at which it was sent. */
  correct(sentAtMs: number, sentMs: number): void {
    const errorMs = this.delayOf(sentAtMs, sentMs) ?? Number.NEGATIVE_INFINITY;
    // The report has a delay of its own, which only makes the message seem younger.
    if (errorMs > -jitterMs && errorMs < stepMsMin) return;
    this.#offsetMs = sentMs - sentAtMs;
    this.#offsetMsMin = Number.NEGATIVE_INFINITY;
    this.#earlier = undefined;
    this.#isConfirmed = false;
  }

  /** The sender has reported its time. That counts only while all samples may be from one backlog. */
  addReport(sentAtMs: number, arrivedMs: number): void {
    if (this.#isConfirmed || this.#earlier !== undefined) return;
    this.#offsetMs = Math.min(this.#offsetMs, arrivedMs - sentAtMs);
  }

  /** How long a message was on its way; undefined before the first sample. */
  delayOf(sentAtMs: number, arrivedMs: number): number | undefined {
    if (this.#offsetMs === Number.POSITIVE_INFINITY) return undefined;
    const earlier = this.#earlier;
    const sentMs = sentAtMs + this.#offsetMs;
    // The message may be from before the last step.
    const isEarlier =
      earlier !== undefined && (sentMs < earlier.heldMs || sentMs > arrivedMs + stepMsMin);
    return arrivedMs - (isEarlier ? sentAtMs + earlier.offsetMs : sentMs);
  }

  #step({ sentAtMs, arrivedMs }: Sample): void {
    this.#earlier = { offsetMs: this.#offsetMs, heldMs: this.#heldMs };
    this.#offsetMs = arrivedMs - sentAtMs;
    this.#offsetMsMin = this.#isConfirmed ? this.#heldMs - sentAtMs : Number.NEGATIVE_INFINITY;
    this.#isConfirmed = false;
    this.#lastOfSeries.clear();
  }
}
