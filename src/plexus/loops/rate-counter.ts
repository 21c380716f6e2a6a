/** Counts events in a one-second window. */
const windowMs = 1_000;

export class RateCounter {
  // The window starts with the first event.
  #sinceMs = Number.NEGATIVE_INFINITY;
  #count = 0;

  /** Counts one event. */
  add(nowMs: number): void {
    if (this.#isOver(nowMs)) {
      this.#sinceMs = nowMs;
      this.#count = 0;
    }
    this.#count += 1;
  }

  at(nowMs: number): number {
    return this.#isOver(nowMs) ? 0 : this.#count;
  }

  #isOver(nowMs: number): boolean {
    return nowMs - this.#sinceMs > windowMs;
  }
}
