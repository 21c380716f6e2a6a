/**
 * Stops a message storm whose copies all arrive from one segment, and so look like a fast sender.
 *
 * This happens if a second bridge returns to X what this plexus forwards from X to Y, but forwards
 * nothing from X to Y itself. Only a pause can tell copies from real messages: while nothing is
 * forwarded, copies stop and real messages continue. A segment with a real sender is not paused
 * again after each gap. The drawback is that a storm that begins there meanwhile goes unnoticed.
 */
import type { PayloadHistory } from "./arrival-sample.ts";
import { RateCounter } from "./rate-counter.ts";

/** Up to this many repeats per second from one segment are treated as real messages. */
export const repeatsMax = 512;
/**
 * How many times in a row a payload may arrive from one segment before it counts as a repeat. A
 * pyplexo bridge sends everything twice, and two such bridges four times. A payload in a two-way
 * loop does not repeat much more often before it arrives from the other segment; `LoopBreaker`
 * stops that loop, and can name both segments.
 */
export const timesMin = 8;
/** A pause ends when the repeat rate has been below the limit for this long. */
export const pauseMsMin = 2_000;
/**
 * Repeats that continue longer than this are not a storm. A slow bridge needs seconds to drain its
 * backlog.
 */
export const pauseMsMax = 10_000;
/** A recognised real sender may be silent for this long and still count as the same sender. */
export const gapMsMax = 300_000;

interface Repeats {
  readonly rate: RateCounter;
  /** When the repeat rate first exceeded the limit. */
  sinceMs: number;
  /** When the repeat rate last exceeded the limit. */
  lastMs: number;
}

/** The breaker of one topic. Segments are compared by identity. */
export class OneWayLoopBreaker<Segment extends object> {
  readonly #repeats = new WeakMap<Segment, Repeats>();

  /**
   * Records a payload from this segment.
   * @returns True if the repeat rate has just exceeded the limit, which starts a pause.
   */
  isSuspect({ timesInRow }: PayloadHistory<Segment>, from: Segment, nowMs: number): boolean {
    if (timesInRow <= timesMin) return false;
    let repeats = this.#repeats.get(from);
    if (repeats === undefined) {
      const never = Number.NEGATIVE_INFINITY;
      repeats = { rate: new RateCounter(), sinceMs: never, lastMs: never };
      this.#repeats.set(from, repeats);
    }
    repeats.rate.add(nowMs);
    const isRealSender = repeats.lastMs - repeats.sinceMs > pauseMsMax;
    const isOngoing = nowMs - repeats.lastMs <= (isRealSender ? gapMsMax : pauseMsMin);
    // Hysteresis: the lower limit keeps a sender near the limit from being paused again and again.
    if (repeats.rate.at(nowMs) <= (isOngoing ? repeatsMax / 2 : repeatsMax)) return false;
    repeats.lastMs = nowMs;
    if (isOngoing) return false;
    repeats.sinceMs = nowMs;
    return true;
  }

  /** Whether forwarding from this segment is paused. */
  isPaused(from: Segment, nowMs: number): boolean {
    const repeats = this.#repeats.get(from);
    if (repeats === undefined) return false;
    return nowMs - repeats.lastMs <= pauseMsMin && nowMs - repeats.sinceMs <= pauseMsMax;
  }
}
