/** Notices that a send queue keeps growing. On a slow link, it delays messages long before it is full. */

import { systemClock } from "../../io/clock.ts";

/** Growth is counted in this many checks, so that a pause of this process counts as only one. */
const checksMin = 6;

/** Has no timer, because a queue grows only when a message enters it. */
export class QueueGrowth {
  readonly #checkMs: number;
  readonly #report: () => void;
  #checkedMs = 0;
  /** The depth at the first check, which includes the burst that started the backlog. */
  #firstDepth = 0;
  #peakDepth = 0;
  /** The checks that found a new peak. */
  #peakCount = 0;
  #isReported = false;

  /** @param report Called when the queue has grown for `growthMs`, and then not before it has been empty. */
  constructor(growthMs: number, report: () => void) {
    this.#checkMs = growthMs / checksMin;
    this.#report = report;
  }

  /** Call when a message has been offered to the queue, which had `depth` messages before. */
  note(depth: number): void {
    const nowMs = systemClock.nowMs();
    if (depth === 0) {
      this.#checkedMs = nowMs;
      this.#peakDepth = 0;
      this.#peakCount = 0;
      this.#isReported = false;
    } else if (!this.#isReported && nowMs >= this.#checkedMs + this.#checkMs) {
      this.#checkedMs = nowMs;
      if (depth > this.#peakDepth) this.#peaked(depth);
    }
  }

  #peaked(depth: number): void {
    if (this.#peakCount === 0) this.#firstDepth = depth;
    this.#peakDepth = depth;
    this.#peakCount += 1;
    // A connection takes megabytes at a time, so a burst that drains still grows a little in between.
    this.#isReported = this.#peakCount >= checksMin && depth >= 2 * this.#firstDepth;
    // An incident's listener may transmit or close, and other subscribers still lack this message.
    if (this.#isReported) queueMicrotask(this.#report);
  }
}
