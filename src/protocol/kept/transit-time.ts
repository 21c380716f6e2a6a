/**
 * Estimates how long a sender's messages have been on their way, from the times in its heartbeats.
 *
 * The two clocks count as equal until that is disproved: nothing arrives before it was sent, and
 * what follows the reply to a probe was sent after that probe.
 */
export class TransitTime {
  /** How far the local wall clock is ahead of the sender's. */
  #skewMs = 0;
  /** When the last probe that the sender has answered was sent, by the local monotonic clock. */
  probedMs: number = Number.NEGATIVE_INFINITY;

  /** @param apparentMs The local wall clock minus the sender's time in a message. */
  of(apparentMs: number): number {
    return apparentMs - this.#skewMs;
  }

  /** Like `of`, for a heartbeat. Its time is exact, so it corrects the estimate. */
  measure(apparentMs: number, nowMs: number): number {
    const transitMs = Math.min(Math.max(0, this.of(apparentMs)), nowMs - this.probedMs);
    this.#skewMs = apparentMs - transitMs;
    return transitMs;
  }
}
