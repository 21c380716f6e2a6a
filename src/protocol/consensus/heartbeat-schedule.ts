/**
 * Schedules this node's heartbeats: one per interval, and an early one after a change, with a
 * minimum pause between two. A joining node sends heartbeats at 0, 40 and 100 ms.
 */

/** When a starting node sends its hellos. */
const helloMs = [0, 40, 100] as const;

/** The minimum pause before an early heartbeat. */
const pauseMs = 20;

/**
 * A heartbeat is early by up to this fraction of the interval, so that nodes do not all send at the
 * same time.
 */
const jitter = 0.2;

/**
 * After a heartbeat that accompanied another message, the next one is late by up to this fraction of
 * the interval, so that it can accompany the next such message.
 */
const alignedLateness = 0.1;

/** With many nodes the interval grows, so that all together send at most 100 heartbeats a second. */
const msPerNode = 10;

export class HeartbeatSchedule {
  readonly #intervalMs: number;
  readonly #random: () => number;
  #dueMs = Number.POSITIVE_INFINITY;
  #sentMs = Number.NEGATIVE_INFINITY;
  /** When the remaining hellos are due. */
  #hellosMs: readonly number[] = [];
  #hasNews = false;
  /** Whether the next heartbeat, and the last one, accompany another message. */
  #isAligned = false;
  #wasAligned = false;

  constructor(intervalMs: number, random: () => number) {
    this.#intervalMs = intervalMs;
    this.#random = random;
  }

  get deadlineMs(): number {
    return this.#dueMs;
  }

  /** True if only the interval makes the next heartbeat due, and neither a change nor a hello. */
  get isPeriodic(): boolean {
    return !this.#hasNews && this.#hellosMs.length === 0;
  }

  /** The interval that this node announces if there are `nodeCount` nodes. */
  intervalMs(nodeCount: number): number {
    return Math.max(this.#intervalMs, nodeCount * msPerNode);
  }

  start(nowMs: number): void {
    this.#hellosMs = helloMs.map((afterMs) => nowMs + afterMs);
    this.#dueMs = nowMs;
  }

  /**
   * Schedules the next heartbeat within `withinMs` to announce a change, but not too soon after the
   * last heartbeat.
   */
  sendSoon(nowMs: number, withinMs = 0): void {
    const dueMs = Math.max(nowMs + this.#random() * withinMs, this.#sentMs + pauseMs);
    this.#dueMs = Math.min(this.#dueMs, dueMs);
    this.#hasNews = true;
  }

  /**
   * Makes the next heartbeat due now if that is not much too early, because another periodic message
   * is being sent. Peers then wake up once for both.
   */
  align(nowMs: number, nodeCount: number): void {
    const earliestMs = this.intervalMs(nodeCount) * (this.#wasAligned ? 1 - jitter : 0.5);
    if (nowMs < this.#sentMs + earliestMs) return;
    this.#dueMs = Math.min(this.#dueMs, nowMs);
    this.#isAligned = true;
  }

  /**
   * Records that a heartbeat is sent.
   * @returns Whether it must be a hello.
   */
  sent(nowMs: number, nodeCount: number): boolean {
    this.#sentMs = nowMs;
    this.#hasNews = false;
    const hellosMs = this.#hellosMs.filter((dueMs) => dueMs > nowMs);
    const isHello = hellosMs.length < this.#hellosMs.length;
    this.#hellosMs = hellosMs;
    const fraction = this.#isAligned ? 1 + alignedLateness : 1 - this.#random() * jitter;
    const regularMs = this.intervalMs(nodeCount) * fraction;
    this.#wasAligned = this.#isAligned;
    this.#isAligned = false;
    this.#dueMs = Math.min(nowMs + regularMs, ...hellosMs);
    return isHello;
  }
}
