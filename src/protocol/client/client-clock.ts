/**
 * Measures how long a client's lines have been on their way. Nothing arrives before it was written, so
 * the quickest line shows the offset between the two monotonic clocks.
 */

/** The client's clock may be this much slower. */
const driftMax = 200e-6;
/** A line that seems to have been this quick shows that the clock has not paused. */
const punctualMsMax = 50;

export class ClientClock {
  /** Whether the last line with a time was quick. Reset it to learn of the next one. */
  isConfirmed = false;
  #offsetMs = Number.POSITIVE_INFINITY;
  #lastMs = 0;

  /** When a line was written, by the local clock. @param clockMs The same by the client's clock. */
  writtenMsOf(clockMs: number | undefined, arrivedMs: number): number {
    if (clockMs === undefined) return arrivedMs;
    const driftMs = (arrivedMs - this.#lastMs) * driftMax;
    this.#offsetMs = Math.min(this.#offsetMs + driftMs, arrivedMs - clockMs);
    this.#lastMs = arrivedMs;
    this.isConfirmed = arrivedMs - this.localMsOf(clockMs) <= punctualMsMax;
    return clockMs + this.#offsetMs;
  }

  /**
   * A pong is written after its ping, which tells a client clock that has paused from a slow link.
   * @param pingedMs When the ping was sent, by the local clock.
   */
  ponged(clockMs: number, pingedMs: number): void {
    this.#offsetMs = Math.max(this.#offsetMs, pingedMs - clockMs);
  }

  /** Like `writtenMsOf` for an earlier line, by what is known now. */
  localMsOf(clockMs: number): number {
    return clockMs + this.#offsetMs;
  }

  /** A local time by the client's clock, too early rather than too late. Undefined if it is unknown. */
  clientMsOf(localMs: number): number | undefined {
    const clientMs = Math.floor(localMs - this.#offsetMs);
    return Number.isSafeInteger(clientMs) ? clientMs : undefined;
  }
}
