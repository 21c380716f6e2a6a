/** A token bucket: limits the rate of an event, and allows bursts. */
export class TokenBucket {
  readonly perSecond: number;
  readonly #capacity: number;
  #tokens: number;
  #atMs: number | undefined;

  /** @param startMs Default: the time of the first call of `take`. */
  constructor(perSecond: number, capacity: number = perSecond, startMs?: number) {
    this.perSecond = perSecond;
    this.#capacity = capacity;
    this.#tokens = capacity;
    this.#atMs = startMs;
  }

  /**
   * Adds the tokens that time has earned, and takes some.
   * @returns False, and takes nothing, if there are too few.
   */
  take(nowMs: number, count = 1): boolean {
    const gained = ((nowMs - (this.#atMs ?? nowMs)) / 1000) * this.perSecond;
    this.#tokens = Math.min(this.#capacity, this.#tokens + Math.max(0, gained));
    this.#atMs = nowMs;
    return this.takeSaved(count);
  }

  /** As `take`, but only from the tokens that are there, so that the caller need not read the clock. */
  takeSaved(count: number): boolean {
    if (this.#tokens < count) return false;
    this.#tokens -= count;
    return true;
  }
}
