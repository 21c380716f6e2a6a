/** A set of sequence numbers. */

/** Both ends are inclusive. */
export type Span = readonly [first: number, last: number];

/** With the times of its first and last message. */
export type Range = [first: number, last: number, firstMs: number, lastMs: number];

export class Ranges {
  /** Ascending, with a gap between any two. */
  readonly all: Range[] = [];

  add(first: number, last: number, firstMs = 0, lastMs: number = firstMs): void {
    const end = this.all.at(-1);
    if (end?.[1] === first - 1) {
      end[1] = last;
      end[3] = lastMs;
      return;
    }
    const merged: Range = [first, last, firstMs, lastMs];
    const start = this.#indexFrom(first - 1);
    let index = start;
    for (let each = this.all[index]; each && each[0] <= last + 1; each = this.all[++index]) {
      if (each[0] <= first) [merged[0], merged[2]] = [each[0], each[2]];
      if (each[1] >= last) [merged[1], merged[3]] = [each[1], each[3]];
    }
    this.all.splice(start, index - start, merged);
  }

  has(sequence: number): boolean {
    const range = this.all[this.#indexFrom(sequence)];
    return range !== undefined && range[0] <= sequence;
  }

  /** The parts of a span that the set lacks. */
  *missing(first: number, last: number): Generator<Span, void> {
    let next = first;
    for (let index = this.#indexFrom(first); next <= last; index++) {
      const [from, to] = this.all[index] ?? [last + 1, last];
      if (from > next) yield [next, Math.min(from - 1, last)];
      next = to + 1;
    }
  }

  /** The times of the neighbours of a missing number. */
  timesAround(sequence: number): [beforeMs: number | undefined, afterMs: number | undefined] {
    const index = this.#indexFrom(sequence);
    return [this.all[index - 1]?.[3], this.all[index]?.[2]];
  }

  /** The index of the first range that ends at `sequence` or later. */
  #indexFrom(sequence: number): number {
    let low = 0;
    let high = this.all.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.all[middle]?.[1] ?? sequence) < sequence) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
