/**
 * Estimates the delay that even a session's fastest frame had. Arrival times alone cannot tell that
 * delay from a clock offset, but it is at most the round trip.
 *
 * If an opening `hello` was sent over 100 ms after the first `welcome`, or the smallest delay has
 * grown, the responder subtracts that delay from a call's time, at most the round trip from
 * `welcome` to `check`. If no time remains, it holds the call for a new measurement, for at most
 * half of the call's time. The smallest delay grows by 0.1% of elapsed time, to allow for clock
 * drift.
 */
import { tickMs } from "./call-frame.ts";

/** A handshake counts as slow if the requester still waits this long after the first `welcome`. */
const slowHandshakeMs = 100;
/** How many of the last `welcome` frames a `check` can time. */
const timedMax = 8;

export class SteadyDelay {
  /** The smallest difference between a frame's arrival time and its `sentMs`. */
  #offsetMs = 0;
  /** The part of that difference that counts as the clock offset. */
  #clockMs = Number.POSITIVE_INFINITY;
  readonly #welcomedMs: number[] = [];
  #beat = 0;

  /** 0 on a fast link. It may be too high, for example after a lost `welcome`, until `limit`. */
  get ms(): number {
    return Math.max(0, this.#offsetMs - this.#clockMs);
  }

  /** An offset that grows may be clock drift, or a delay that has lasted for a long time. */
  offsetChanged(offsetMs: number): void {
    this.#offsetMs = offsetMs;
    this.#clockMs = Math.min(this.#clockMs, offsetMs);
  }

  /** The requester had no `welcome` at `sentMs`. It repeats such a `hello` at each tick. */
  stillOpening(sentMs: number, openedMs: number): void {
    if (sentMs + this.#offsetMs - openedMs <= slowHandshakeMs) return;
    this.#clockMs = Math.min(this.#clockMs, openedMs - sentMs - tickMs);
  }

  welcomed(beat: number, nowMs: number): void {
    this.#beat = beat;
    this.#welcomedMs[beat % timedMax] = nowMs;
  }

  /** A `check` has responded to the `welcome` with this beat. */
  checked(beat: number, nowMs: number): void {
    if (beat > this.#beat || beat <= this.#beat - timedMax) return;
    this.limit(nowMs - (this.#welcomedMs[beat % timedMax] ?? Number.NEGATIVE_INFINITY));
  }

  /** A round trip has taken at most this long. */
  limit(roundTripMs: number): void {
    this.#clockMs = Math.max(this.#clockMs, this.#offsetMs - Math.max(0, roundTripMs));
  }
}
