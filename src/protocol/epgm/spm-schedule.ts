/**
 * Schedules a source's SPMs (source path messages). After the three at the start, heartbeat SPMs
 * follow data at growing intervals, so that receivers detect the loss of the last packets. An
 * ambient SPM is due at least every 30 s.
 */

/** The times after the last data packet, as in libzmq's own heartbeats (OpenPGM 5.3.128). */
const heartbeatsMs = [100, 200, 300, 400, 500, 1_800, 8_800, 24_800] as const;

/** How many of those SPMs come in quick succession. */
const quickCount = 5;

const ambientMs = 30_000;

/** The minimum pause before an SPM that responds to a request. */
const responsePauseMs = 10;

/** While a source sends data to non-plexo receivers, it sends an SPM at least this often. */
const introductionMs = 10;

export class SpmSchedule {
  /** When the current series began. */
  #beganMs = Number.POSITIVE_INFINITY;
  /** How many SPMs of the series have been sent. */
  #heartbeatCount = 0;
  #sentMs = Number.NEGATIVE_INFINITY;
  #isRequested = false;

  get deadlineMs(): number {
    const responseDueMs = this.#isRequested
      ? this.#sentMs + responsePauseMs
      : Number.POSITIVE_INFINITY;
    return Math.min(this.#sentMs + ambientMs, this.#heartbeatDueMs(), responseDueMs);
  }

  /** Restarts the series of heartbeat SPMs, because data was sent or the source is closing. */
  beginSeries(nowMs: number): void {
    this.#beganMs = nowMs;
    this.#heartbeatCount = 0;
  }

  /**
   * Restarts the series without its quick SPMs, because a periodic message was sent. The next such
   * message reveals a loss as an SPM would. The quick SPMs of earlier data stay scheduled.
   */
  beginSlowSeries(nowMs: number): void {
    if (this.#beganMs <= nowMs && this.#heartbeatCount < quickCount) return;
    this.#beganMs = nowMs;
    this.#heartbeatCount = quickCount;
  }

  /** Schedules an SPM that a receiver has requested. */
  request(): void {
    this.#isRequested = true;
  }

  /** Records that an SPM was sent, which replaces all SPMs that were due by now. */
  sent(nowMs: number): void {
    this.#sentMs = nowMs;
    this.#isRequested = false;
    while (this.#heartbeatDueMs() <= nowMs) this.#heartbeatCount += 1;
  }

  /** Whether the last SPM is so old that new receivers may not know the source's address. */
  wasSilent(nowMs: number): boolean {
    return nowMs >= this.#sentMs + introductionMs;
  }

  #heartbeatDueMs(): number {
    return this.#beganMs + (heartbeatsMs[this.#heartbeatCount] ?? Number.POSITIVE_INFINITY);
  }
}
