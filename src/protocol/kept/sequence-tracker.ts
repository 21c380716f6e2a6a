/** Tracks the sequence number up to which all messages from a sender have arrived. */

/** How many gaps are remembered. Beyond that, a resync also requests what arrived after them. */
const aheadMax = 4_096;

export class SequenceTracker {
  #upTo: number;
  /** The ranges that arrived beyond a gap, from start (exclusive) to end (inclusive). */
  readonly #ahead = new Map<number, number>();
  /** The start of the range that was added last. */
  #lastAfter = -1;

  /** @param upTo The numbers up to this one count as arrived. */
  constructor(upTo = -1) {
    this.#upTo = upTo;
  }

  /** The last number without a gap before it. */
  get upTo(): number {
    return this.#upTo;
  }

  /** Records one number. Returns false if it was already covered. */
  add(sequence: number): boolean {
    if (sequence <= this.#upTo) return false;
    if (sequence !== this.#upTo + 1) this.#keepAhead(sequence - 1, sequence);
    else {
      this.#upTo = sequence;
      // This is called for every message, and a step of one can close one gap only.
      if (this.#ahead.has(sequence)) this.#closeGaps();
    }
    return true;
  }

  /** Records the range from `after` (exclusive) to `upTo` (inclusive). */
  addRange(after: number, upTo: number): void {
    if (upTo <= this.#upTo) return;
    if (after > this.#upTo) this.#keepAhead(after, upTo);
    else {
      this.#upTo = upTo;
      this.#closeGaps();
    }
  }

  /** The highest number up to `latest` that has not arrived; -1 if there is none. */
  lastMissing(latest: number): number {
    let missing = latest;
    for (const [after, upTo] of [...this.#ahead].sort(([, one], [, other]) => other - one))
      if (after < missing && missing <= upTo) missing = after;
    return missing > this.#upTo ? missing : -1;
  }

  #keepAhead(start: number, upTo: number): void {
    const after = this.#ahead.get(this.#lastAfter) === start ? this.#lastAfter : start;
    this.#lastAfter = after;
    const known = this.#ahead.get(after);
    if (known === undefined ? this.#ahead.size < aheadMax : known < upTo) {
      this.#ahead.set(after, upTo);
    }
  }

  #closeGaps(): void {
    let before: number;
    do {
      before = this.#upTo;
      for (const [after, upTo] of this.#ahead) {
        if (after > this.#upTo) continue;
        this.#ahead.delete(after);
        this.#upTo = Math.max(this.#upTo, upTo);
      }
    } while (this.#upTo > before);
  }
}
