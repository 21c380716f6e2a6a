/** Limits a rate, and allows bursts. */
import { systemClock } from "../../io/clock.ts";

export class TokenBucket {
  readonly perSecond: number;
  readonly #capacity: number;
  #tokens: number;
  #refilledMs = systemClock.nowMs();

  constructor(perSecond: number, capacity: number) {
    this.perSecond = perSecond;
    this.#capacity = capacity;
    this.#tokens = capacity;
  }

  /** @returns False, and takes nothing, if there are too few tokens. */
  take(count: number): boolean {
    if (this.#tokens < count) {
      const nowMs = systemClock.nowMs();
      const earned = ((nowMs - this.#refilledMs) * this.perSecond) / 1_000;
      this.#tokens = Math.min(this.#capacity, this.#tokens + earned);
      this.#refilledMs = nowMs;
    }
    if (this.#tokens < count) return false;
    this.#tokens -= count;
    return true;
  }
}
