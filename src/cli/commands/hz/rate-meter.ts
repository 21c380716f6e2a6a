/**
 * Measures the message rate, the data rate and the gaps of one topic, in a sliding window and
 * overall.
 */

export interface RateStats {
  readonly messages: number;
  /** Undefined after a single message: a rate needs the time between two. */
  readonly messagesPerSecond?: number;
  readonly bytesPerSecond?: number;
  /** The times between consecutive messages. The longest may be the current silence. */
  readonly gapMsMin?: number;
  readonly gapMsMax?: number;
}

/** The window is stored in this many buckets, so that a meter takes the same memory at any rate. */
const bucketCount = 10;

interface Bucket {
  readonly startMs: number;
  readonly tally: Tally;
}

/** All times are monotonic milliseconds. */
export class RateMeter {
  readonly #bucketMs: number;
  readonly #total = new Tally();
  #buckets: readonly Bucket[] = [];
  #lastMs: number | undefined;

  /** @param windowMs The length of the sliding window. */
  constructor(windowMs: number) {
    this.#bucketMs = windowMs / bucketCount;
  }

  record(bytes: number, nowMs: number): void {
    let part = this.#buckets.at(-1);
    if (part === undefined || nowMs - part.startMs >= this.#bucketMs) {
      part = { startMs: nowMs, tally: new Tally() };
      this.#buckets = [...this.#bucketsAt(nowMs), part];
    }
    const gapMs = this.#lastMs === undefined ? undefined : nowMs - this.#lastMs;
    part.tally.add(bytes, gapMs);
    this.#total.add(bytes, gapMs);
    this.#lastMs = nowMs;
  }

  /** The statistics of the sliding window. */
  recent(nowMs: number): RateStats {
    const sum = new Tally();
    for (const { tally } of this.#bucketsAt(nowMs)) sum.include(tally);
    return sum.stats(this.#silenceMs(nowMs));
  }

  total(nowMs: number): RateStats {
    return this.#total.stats(this.#silenceMs(nowMs));
  }

  #bucketsAt(nowMs: number): readonly Bucket[] {
    return this.#buckets.filter(({ startMs }) => nowMs - startMs < this.#bucketMs * bucketCount);
  }

  #silenceMs(nowMs: number): number {
    return nowMs - (this.#lastMs ?? nowMs);
  }
}

class Tally {
  #messages = 0;
  // These cover only the messages that had a predecessor.
  #gaps = 0;
  #gapsMs = 0;
  #bytes = 0;
  #gapMsMin = Number.POSITIVE_INFINITY;
  #gapMsMax = 0;

  add(bytes: number, gapMs: number | undefined): void {
    this.#messages += 1;
    if (gapMs === undefined) return;
    this.#gaps += 1;
    this.#gapsMs += gapMs;
    this.#bytes += bytes;
    this.#gapMsMin = Math.min(this.#gapMsMin, gapMs);
    this.#gapMsMax = Math.max(this.#gapMsMax, gapMs);
  }

  include(other: Tally): void {
    this.#messages += other.#messages;
    this.#gaps += other.#gaps;
    this.#gapsMs += other.#gapsMs;
    this.#bytes += other.#bytes;
    this.#gapMsMin = Math.min(this.#gapMsMin, other.#gapMsMin);
    this.#gapMsMax = Math.max(this.#gapMsMax, other.#gapMsMax);
  }

  /** @param silenceMs The time since the last message. It counts once it is longer than all gaps. */
  stats(silenceMs: number): RateStats {
    const messages = this.#messages;
    if (messages === 0) {
      return { messages, messagesPerSecond: 0, bytesPerSecond: 0, gapMsMax: rounded(silenceMs) };
    }
    const isSilent = silenceMs > this.#gapMsMax;
    const seconds = (this.#gapsMs + (isSilent ? silenceMs : 0)) / 1_000;
    if (this.#gaps === 0 || seconds === 0) return { messages };
    return {
      messages,
      messagesPerSecond: rounded(this.#gaps / seconds),
      bytesPerSecond: rounded(this.#bytes / seconds),
      gapMsMin: rounded(this.#gapMsMin),
      gapMsMax: rounded(Math.max(this.#gapMsMax, silenceMs)),
    };
  }
}

function rounded(number: number): number {
  return Math.round(number * 1_000) / 1_000;
}
