/**
 * Limits the bytes in flight to what the receiver takes in one round trip and a short delay. Without
 * it, the socket buffers hold seconds of data on a slow link, and nothing can pass them.
 *
 * Like BBR (draft-ietf-ccwg-bbr), it multiplies the measured delivery rate by the shortest round trip.
 * The factor `gain` lets the window double in each round trip until the link is full.
 */

/** A sender asks for a confirmation after this share of the window. */
const marksPerWindow = 4;
const bytesMin = 32 * 1024;
/** Before the first confirmation. A larger one would delay other messages on a slow link. */
const bytesFirst = 256 * 1024;
export const windowBytesMax: number = 16 * 1024 * 1024;
const gain = 2;
/** For one round trip. A bridge with a little room confirms at once, which says nothing about its rate. */
const growthMax = 2.5;
/** Covers a receiver or a sender that is busy for a moment. */
const delayMs = 50;

interface Mark {
  readonly sentBytes: number;
  /** What was confirmed when the mark was sent. */
  readonly confirmedBytes: number;
  readonly sentMs: number;
}

export class SendWindow {
  /** The rate of the last confirmation. Before the first, that of a slow link. */
  bytesPerMs = 1_000;
  roundTripMs: number = Number.POSITIVE_INFINITY;
  /** Since when the oldest mark has been the next to be confirmed; undefined without a mark. */
  awaitedSinceMs: number | undefined;
  readonly #marks: Mark[] = [];
  #sentBytes = 0;
  #markedBytes = 0;
  #confirmedBytes = 0;
  #bytesMax = bytesFirst;

  /** True if a further message may be sent, however long it is. */
  get isOpen(): boolean {
    // After the window has shrunk, no confirmation may be due.
    return this.#sentBytes - this.#confirmedBytes < this.#bytesMax || this.#marks.length === 0;
  }

  /** The bytes that the next confirmation covers. */
  get markedBytes(): number {
    return (this.#marks[0]?.sentBytes ?? 0) - this.#confirmedBytes;
  }

  /** The bytes that are not confirmed. */
  get bytes(): number {
    return this.#sentBytes - this.#confirmedBytes;
  }

  /** A sender asks for a confirmation after this many bytes. */
  get bytesPerMark(): number {
    return this.#bytesMax / marksPerWindow;
  }

  /** @returns True if the sender must now call `mark`, and ask the receiver for a confirmation. */
  sent(byteCount: number): boolean {
    this.#sentBytes += byteCount;
    return this.#sentBytes - this.#markedBytes >= this.bytesPerMark;
  }

  mark(nowMs: number): void {
    const sentBytes = (this.#markedBytes = this.#sentBytes);
    this.awaitedSinceMs ??= nowMs;
    this.#marks.push({ sentBytes, confirmedBytes: this.#confirmedBytes, sentMs: nowMs });
  }

  /**
   * The receiver has taken everything up to the oldest mark.
   * @returns True if the link has just become empty, so that a further mark would measure its round trip.
   */
  confirm(nowMs: number): boolean {
    const mark = this.#marks.shift();
    if (mark === undefined) return false;
    const tookMs = Math.max(1, nowMs - mark.sentMs);
    const byteCount = mark.sentBytes - mark.confirmedBytes;
    this.awaitedSinceMs = this.#marks.length > 0 ? nowMs : undefined;
    this.roundTripMs = Math.min(this.roundTripMs, tookMs);
    // So few bytes hardly delay a mark: the route has become longer, or others fill its queues.
    if (byteCount <= 1.25 * bytesMin) this.roundTripMs += (tookMs - this.roundTripMs) / 4;
    this.#confirmedBytes = mark.sentBytes;
    if (byteCount === 0) return false;
    this.bytesPerMs = byteCount / tookMs;
    const spanMs = gain * this.roundTripMs + delayMs;
    // A quick confirmation of few bytes shows only that the sender had little to send.
    const least = tookMs <= spanMs ? this.#bytesMax : bytesMin;
    const wanted = byteCount * Math.min(growthMax, spanMs / tookMs);
    this.#bytesMax = Math.min(windowBytesMax, Math.max(least, wanted));
    return this.bytes === 0;
  }
}
