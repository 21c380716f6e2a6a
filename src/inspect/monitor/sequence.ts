/** The sequence numbers that have arrived from one sender on one topic. */

/** Missing numbers, from `from` to `to`, both inclusive. */
interface Gap {
  readonly from: number;
  readonly to: number;
  /** When it was noticed. Undefined once it has been counted, or if it precedes the first message. */
  openedMs: number | undefined;
}

/** Beyond this many, the oldest gap is counted at once, and forgotten. */
const gapsMax = 256;

export class Sequence {
  readonly sender: string;
  readonly originHigh: number;
  /** True once it is known that the sender keeps values of the topic. */
  isKept = false;
  /** Withdrawals and stale marks use numbers too. The sender has reported those above this one. */
  changesKnownAfter: number | undefined;
  /** The range that the gaps are in. It is empty until the first message. */
  #first = 0;
  #last = -1;
  /** Ascending. */
  #gaps: Gap[] = [];
  /** Ranges of numbers that belong to no message, and that messages have not passed yet. */
  #ahead: (readonly [from: number, to: number])[] = [];
  #forgottenCount = 0;

  constructor(sender: string, originHigh: number) {
    this.sender = sender;
    this.originHigh = originHigh;
  }

  /** The highest number; -1 before the first message. */
  get last(): number {
    return this.#last;
  }

  /** True while a gap has not been counted. */
  get hasOpenGaps(): boolean {
    return this.#forgottenCount > 0 || this.#gaps.some(({ openedMs }) => openedMs !== undefined);
  }

  /** Records a message. @returns True if that has opened a gap. */
  add(sequence: number, nowMs: number): boolean {
    const last = this.#last;
    if (last < 0) this.#first = sequence;
    if (sequence <= last) {
      this.#addLate(sequence);
      return false;
    }
    this.#last = sequence;
    if (sequence === last + 1 || last < 0) return false;
    this.#gaps.push({ from: last + 1, to: sequence - 1, openedMs: nowMs });
    for (const [from, to] of this.#ahead) this.#fill(from, to);
    this.#ahead = this.#ahead.filter(([, to]) => to > sequence);
    this.#limit();
    return true;
  }

  #addLate(sequence: number): void {
    if (sequence >= this.#first) this.#fill(sequence, sequence);
    else {
      const [from, to] = [sequence + 1, this.#first - 1];
      if (from <= to) this.#gaps.unshift({ from, to, openedMs: undefined });
      this.#first = sequence;
    }
    this.#limit();
  }

  /** Records numbers that belong to no message. */
  skip(from: number, to: number): void {
    if (from <= this.#last) this.#fill(from, to);
    if (to <= this.#last) return;
    const previous = this.#ahead.at(-1);
    // Where there is no room, the range also covers the numbers in between.
    if (previous && (previous[1] + 1 === from || this.#ahead.length >= gapsMax)) {
      this.#ahead[this.#ahead.length - 1] = [
        Math.min(previous[0], from),
        Math.max(previous[1], to),
      ];
    } else this.#ahead.push([from, to]);
  }

  has(sequence: number): boolean {
    if (sequence < this.#first || sequence > this.#last) return false;
    return !this.#gaps.some(({ from, to }) => from <= sequence && sequence <= to);
  }

  /** Counts the messages that have been missing since `beforeMs` or longer. Each counts once. */
  takeMissing(beforeMs: number): number {
    let count = this.#forgottenCount;
    this.#forgottenCount = 0;
    for (const gap of this.#gaps) {
      if (gap.openedMs === undefined || gap.openedMs > beforeMs) continue;
      count += this.#countOf(gap);
      gap.openedMs = undefined;
    }
    return count;
  }

  #countOf({ from, to, openedMs }: Gap): number {
    if (openedMs === undefined || (this.isKept && this.changesKnownAfter === undefined)) return 0;
    return Math.max(0, to - Math.max(from - 1, this.changesKnownAfter ?? -1));
  }

  #fill(from: number, to: number): void {
    for (let index = this.#gaps.length - 1; index >= 0; index--) {
      const gap = this.#gaps[index];
      if (gap === undefined || gap.to < from) return;
      if (gap.from > to) continue;
      const parts = [
        { ...gap, to: from - 1 },
        { ...gap, from: to + 1 },
      ];
      this.#gaps.splice(index, 1, ...parts.filter((part) => part.from <= part.to));
    }
  }

  #limit(): void {
    if (this.#gaps.length <= gapsMax) return;
    for (const gap of this.#gaps.splice(0, this.#gaps.length - gapsMax)) {
      this.#forgottenCount += this.#countOf(gap);
    }
  }
}
