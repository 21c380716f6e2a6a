/** Counts messages over time, in constant memory. */
import type { MessageEvent } from "plexo/monitor";

const tickMs = 250;
const recentTickCount = 32;
const windowMs = 5_000;
/** A longer pause ends a burst. */
const pauseMs = 1_000;

/** The last seconds are counted finely; the whole span is counted in buckets that double in width. */
export class Rate {
  readonly #buckets: Float64Array;
  readonly #recent = new Uint32Array(recentTickCount);
  #firstMs = 0;
  #lastMs = 0;
  #widthMs = tickMs;
  #tick = 0;
  #count = 0;
  #skippedCount = 0;
  /** Messages of the current tick that the arrays do not hold yet. */
  #pendingCount = 0;
  /** The start of the last burst, and the moving means of the size and the period of those before it. */
  readonly #burst = { startMs: 0, startCount: 0, count: 0, periodMs: 0 };

  /** @param bucketCount An even number. */
  constructor(bucketCount: number) {
    this.#buckets = new Float64Array(bucketCount);
  }

  get count(): number {
    return this.#count;
  }

  /** The share of the messages that were read, and not skipped by a rollup. */
  get readShare(): number {
    return 1 - this.#skippedCount / (this.#count || 1);
  }

  /** Counts one message, and those that a rollup has skipped before it. Times must not decrease. */
  add(timeMs: number, skipped?: MessageEvent["skipped"]): void {
    if (this.#count === 0) this.#firstMs = this.#burst.startMs = timeMs;
    else if (timeMs - this.#lastMs > pauseMs) this.#beginBurst(timeMs);
    this.#count += 1;
    this.#lastMs = timeMs;
    const tick = Math.floor((timeMs - this.#firstMs) / tickMs);
    if (tick > this.#tick) this.#advance(tick);
    this.#pendingCount += 1;
    if (skipped !== undefined) this.#spread(skipped.count, skipped.sinceMs);
  }

  /** The mean rate of the five seconds before `atMs`, or of the last bursts while they keep coming. */
  perSecond(atMs: number): number {
    if (this.#count === 0 || atMs < this.#firstMs) return 0;
    const { startMs, startCount, count, periodMs } = this.#burst;
    const isDue = atMs >= startMs && atMs < startMs + 3 * periodMs;
    if (isDue && this.#count - startCount <= 2 * count) return (1000 * count) / periodMs;
    const spanMs = Math.min(windowMs, atMs - this.#firstMs);
    // In a shorter span, the first message would count as a high rate.
    if (spanMs < 1000) return this.countBetween(this.#firstMs, atMs);
    return (this.countBetween(atMs - spanMs, atMs) * 1000) / spanMs;
  }

  /** An estimate: a bucket that is partly within the span counts in proportion. */
  countBetween(fromMs: number, toMs: number): number {
    this.#flush();
    const [from, to] = [Math.max(0, fromMs - this.#firstMs), toMs - this.#firstMs];
    const last = this.#lastMs - this.#firstMs;
    const isRecent = from / tickMs >= this.#tick - recentTickCount + 1;
    const [counts, widthMs] = isRecent ? [this.#recent, tickMs] : [this.#buckets, this.#widthMs];
    let sum = 0;
    for (
      let index = Math.floor(from / widthMs);
      index * widthMs <= Math.min(to, last);
      index += 1
    ) {
      const start = index * widthMs;
      const end = Math.min(start + widthMs, last);
      const overlapMs = Math.max(0, Math.min(end, to) - Math.max(start, from));
      const part = end > start ? overlapMs / (end - start) : Number(from <= start);
      sum += part * (counts[index % counts.length] ?? 0);
    }
    return sum;
  }

  /** Distributes messages evenly over the time since `sinceMs`. */
  #spread(count: number, sinceMs: number): void {
    this.#count += count;
    this.#skippedCount += count;
    const from = Math.max(0, sinceMs - this.#firstMs) / this.#widthMs;
    const to = (this.#lastMs - this.#firstMs) / this.#widthMs;
    for (let index = Math.floor(from); index <= to; index += 1) {
      const share = to > from ? (Math.min(index + 1, to) - Math.max(index, from)) / (to - from) : 1;
      this.#buckets[index] = (this.#buckets[index] ?? 0) + share * count;
    }
  }

  #beginBurst(timeMs: number): void {
    const burst = this.#burst;
    const isShort = this.#lastMs - burst.startMs < windowMs;
    const weight = burst.count === 0 ? 1 : 0.25;
    burst.count += isShort ? weight * (this.#count - burst.startCount - burst.count) : -burst.count;
    burst.periodMs += weight * (timeMs - burst.startMs - burst.periodMs);
    burst.startMs = timeMs;
    burst.startCount = this.#count;
  }

  #advance(tick: number): void {
    this.#flush();
    const skippedCount = Math.min(tick - this.#tick, recentTickCount);
    for (let slot = tick % recentTickCount, left = skippedCount; left > 0; left -= 1) {
      this.#recent[slot] = 0;
      slot = slot === 0 ? recentTickCount - 1 : slot - 1;
    }
    this.#tick = tick;
    while (tick * tickMs >= this.#widthMs * this.#buckets.length) this.#widen();
  }

  #flush(): void {
    const bucket = Math.floor((this.#tick * tickMs) / this.#widthMs);
    const slot = this.#tick % recentTickCount;
    this.#buckets[bucket] = (this.#buckets[bucket] ?? 0) + this.#pendingCount;
    this.#recent[slot] = (this.#recent[slot] ?? 0) + this.#pendingCount;
    this.#pendingCount = 0;
  }

  #widen(): void {
    const buckets = this.#buckets;
    for (let index = 0; index < buckets.length / 2; index += 1) {
      buckets[index] = (buckets[2 * index] ?? 0) + (buckets[2 * index + 1] ?? 0);
    }
    buckets.fill(0, buckets.length / 2);
    this.#widthMs *= 2;
  }
}
