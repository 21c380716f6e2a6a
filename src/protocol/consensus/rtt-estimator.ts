/**
 * Estimates the round-trip time of this node's ballots. On a busy host it is a hundred times as
 * long as on an idle one, and rival proposers that ignored it would preempt each other forever.
 */

/** The upper limit of the estimate, however slow the voters seem. */
const roundTripMsMax = 2_000;

/**
 * With each sample, the estimate at most doubles, plus this much: a single reply may be late
 * because of a pause that is already over.
 */
const stepMs = 100;

export class RttEstimator {
  #roundTripMs = 0;

  /** The estimate; 0 until the first sample. */
  get roundTripMs(): number {
    return this.#roundTripMs;
  }

  /** Adds the time that a ballot took to get enough votes or rejections. */
  addSample(afterMs: number): void {
    const mostMs = Math.min(roundTripMsMax, 2 * this.#roundTripMs + stepMs);
    // The estimate falls slowly, because one quick reply does not mean that all are quick.
    this.#roundTripMs = Math.min(mostMs, Math.max(afterMs, this.#roundTripMs / 2));
  }
}
