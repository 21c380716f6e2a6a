/** Counts messages over time, in constant memory. */

const tickMs = 250;
const recentTickCount = 32;
const windowMs = 5_000;

/** The last seconds are counted finely; the whole span is counted in buckets that double in width. */
export class Rate {
  readonly #buckets: Float64Array;
  readonly #recent = new Uint32Array(recentTickCount);
  #firstMs = 0;
  #lastMs = 0;
  #widthMs = tickMs;
  #tick = 0;
  #count = 0;

  /** @param bucketCount An even number. */
  constructor(bucketCount: number) {
    this.#buckets = new Float64Array(bucketCount);
  }

  get count(): number {
    return this.#count;
  }

  /** Counts one message. Times must not decrease. */
  add(timeMs: number): void {
    if (this.#count === 0) this.#firstMs = timeMs;
    this.#count += 1;
    this.#lastMs = timeMs;
    const ageMs = timeMs - this.#firstMs;
    while (ageMs >= this.#widthMs * this.#buckets.length) this.#widen();
    const bucket = Math.floor(ageMs / this.#widthMs);
    this.#buckets[bucket] = (this.#buckets[bucket] ?? 0) + 1;

    const tick = Math.floor(ageMs / tickMs);
    const skippedCount = Math.min(tick - this.#tick, recentTickCount);
    for (let back = 0; back < skippedCount; back += 1) {
      this.#recent[(tick - back) % recentTickCount] = 0;
    }
    this.#tick = tick;
    this.#recent[tick % recentTickCount] = (this.#recent[tick % recentTickCount] ?? 0) + 1;
  }

  /** The mean rate of the five seconds before `atMs`. */
  perSecond(atMs: number): number {
    if (this.#count === 0 || atMs < this.#firstMs) return 0;
    const spanMs = Math.min(windowMs, atMs - this.#firstMs);
    // In a shorter span, the first message would count as a high rate.
    if (spanMs < 1000) return this.countBetween(this.#firstMs, atMs);
    return (this.countBetween(atMs - spanMs, atMs) * 1000) / spanMs;
  }

  /** An estimate: a bucket that is partly within the span counts in proportion. */
  countBetween(fromMs: number, toMs: number): number {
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

  #widen(): void {
    const buckets = this.#buckets;
    for (let index = 0; index < buckets.length / 2; index += 1) {
      buckets[index] = (buckets[2 * index] ?? 0) + (buckets[2 * index + 1] ?? 0);
    }
    buckets.fill(0, buckets.length / 2);
    this.#widthMs *= 2;
  }
}
