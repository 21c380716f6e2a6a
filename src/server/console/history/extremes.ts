/** Reduces points to the minimum and the maximum of each interval, so that spikes survive. */

/** Receives points in time order. A value of NaN begins a gap. */
export type PointSink = (timeMs: number, value: number) => void;

/** A time since 1970 has too few digits left for narrower intervals. */
const widthMsMin = 2 ** -8;

/**
 * An interval yields its extremes. It also yields its last point if a long pause or a gap follows,
 * because that value is the one that holds: a valve that opened briefly must not stay open.
 */
export class Extremes {
  readonly #widthMs: number;
  readonly #sink: PointSink;
  #endMs = -Infinity;
  #minMs = 0;
  #min = Infinity;
  #maxMs = 0;
  #max = -Infinity;
  #lastMs = 0;
  #last = 0;
  #gapMs = Number.NaN;

  /** Intervals begin at multiples of `widthMs`, so that a moving plot does not flicker. */
  constructor(widthMs: number, sink: PointSink) {
    this.#widthMs = Math.max(widthMs, widthMsMin);
    this.#sink = sink;
  }

  /** Whether two times are in the same interval. */
  joins(oneMs: number, otherMs: number): boolean {
    return Math.floor(oneMs / this.#widthMs) === Math.floor(otherMs / this.#widthMs);
  }

  add(timeMs: number, value: number): void {
    if (timeMs >= this.#endMs) {
      this.#flush(timeMs >= this.#endMs + this.#widthMs);
      this.#endMs = (Math.floor(timeMs / this.#widthMs) + 1) * this.#widthMs;
    }
    if (value < this.#min) {
      this.#min = value;
      this.#minMs = timeMs;
    }
    if (value > this.#max) {
      this.#max = value;
      this.#maxMs = timeMs;
    }
    if (Number.isNaN(value)) this.#gapMs = timeMs;
    this.#lastMs = timeMs;
    this.#last = value;
  }

  /** Passes on the remaining points. */
  end(): void {
    this.#flush(true);
  }

  #flush(needsLast: boolean): void {
    const endsInGap = Number.isNaN(this.#last);
    if (this.#min <= this.#max) {
      const isRising = this.#minMs <= this.#maxMs;
      if (isRising) this.#emit(this.#minMs, this.#min);
      if (this.#max > this.#min) this.#emit(this.#maxMs, this.#max);
      if (!isRising) this.#emit(this.#minMs, this.#min);
      const [latestMs, latest] = isRising ? [this.#maxMs, this.#max] : [this.#minMs, this.#min];
      const isNew = this.#lastMs > latestMs || this.#last !== latest;
      const endsGap = !Number.isNaN(this.#gapMs);
      if (!endsInGap && isNew && (needsLast || endsGap)) this.#emit(this.#lastMs, this.#last);
    }
    if (endsInGap && !Number.isNaN(this.#gapMs)) this.#sink(this.#gapMs, Number.NaN);
    this.#min = Infinity;
    this.#max = -Infinity;
    this.#gapMs = Number.NaN;
  }

  #emit(timeMs: number, value: number): void {
    if (this.#gapMs < timeMs) {
      this.#sink(this.#gapMs, Number.NaN);
      this.#gapMs = Number.NaN;
    }
    this.#sink(timeMs, value);
  }
}
