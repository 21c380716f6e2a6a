/**
 * Bounds the delay that even a session's fastest frame had. Arrival times alone cannot tell that
 * delay from a clock offset, but it is at most the round trip: from the first `welcome` to a frame
 * with its token, or from any `welcome` to its `check`. Only a frame that has arrived lowers the
 * bound, so a lost frame cannot make a request start late.
 *
 * The responder subtracts the bound from a call's time. If no time remains, it holds the call for a
 * new measurement, for at most half of the call's time. The bound grows with the smallest delay, by
 * at most 0.1% of elapsed time, because a lasting delay looks like clock drift.
 */

/** A shorter round trip counts as none, so that a brief pause costs a call no second round trip. */
const ignoredMsMax = 250;
/** How many of the last `welcome` frames a `check` can time. */
const timedMax = 8;

export class SteadyDelay {
  /** The smallest difference between a frame's arrival time and its `sentMs`. */
  #offsetMs = 0;
  /** The part of that difference that counts as the clock offset. */
  #clockMs = Number.NEGATIVE_INFINITY;
  readonly #welcomedMs: number[] = [];
  #beat = 0;
  #isChecked = false;

  /** Infinite before the first round trip, and 0 after a fast one. */
  get ms(): number {
    return Math.max(0, this.#offsetMs - this.#clockMs);
  }

  /** True if a call with this much time should have the round trip measured. A handshake can overstate it. */
  needsProbe(leftMs: number): boolean {
    return this.ms > Math.abs(leftMs) / 4 || (!this.#isChecked && this.ms > ignoredMsMax);
  }

  /** An offset that grows may be clock drift, or a delay that has lasted for a long time. */
  offsetChanged(offsetMs: number): void {
    this.#offsetMs = offsetMs;
    this.#clockMs = Math.min(this.#clockMs, offsetMs);
  }

  welcomed(beat: number, nowMs: number): void {
    this.#beat = beat;
    this.#welcomedMs[beat % timedMax] = nowMs;
  }

  /** A `check` has responded to the `welcome` with this beat. */
  checked(beat: number, nowMs: number): void {
    if (beat > this.#beat || beat <= this.#beat - timedMax) return;
    this.#isChecked = true;
    this.limit(nowMs - (this.#welcomedMs[beat % timedMax] ?? Number.NEGATIVE_INFINITY));
  }

  /** A round trip has taken at most this long. */
  limit(roundTripMs: number): void {
    const delayMs = roundTripMs > ignoredMsMax ? roundTripMs : 0;
    this.#clockMs = Math.max(this.#clockMs, this.#offsetMs - delayMs);
  }
}
