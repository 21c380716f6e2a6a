/**
 * Measures how long a client's lines have been on their way. Nothing arrives before it was written, so
 * the quickest line shows the offset between the two monotonic clocks.
 */

/** The client's clock may be this much slower. */
const driftMax = 200e-6;

export class ClientClock {
  #offsetMs = Number.POSITIVE_INFINITY;
  #lastMs = 0;

  /** When a line was written, by the local clock. @param clockMs The same by the client's clock. */
  writtenMsOf(clockMs: number | undefined, arrivedMs: number): number {
    if (clockMs === undefined) return arrivedMs;
    const driftMs = (arrivedMs - this.#lastMs) * driftMax;
    this.#offsetMs = Math.min(this.#offsetMs + driftMs, arrivedMs - clockMs);
    this.#lastMs = arrivedMs;
    return clockMs + this.#offsetMs;
  }
}
