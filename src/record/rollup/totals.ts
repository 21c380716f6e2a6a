/** The statistics of one numeric field. Those of a run can be stored, and merged into others later. */

/** A power of two changes no digit, and keeps the sums of the largest numbers finite. */
const scale = 2 ** -64;

/** Neumaier's compensated sum, so that the grouping of the terms does not show in the result. */
class Sum {
  rounded = 0;
  error = 0;

  add(term: number): void {
    const before = this.rounded;
    const sum = before + term;
    this.error += Math.abs(before) >= Math.abs(term) ? before - sum + term : term - sum + before;
    this.rounded = sum;
  }

  dividedBy(divisor: number): number {
    return (this.rounded + this.error) / divisor / scale;
  }
}

export class Totals {
  /** The length of `stored`. */
  static readonly storedCount = 6;
  count = 0;
  weightMs = 0;
  min: number = Infinity;
  max: number = -Infinity;
  readonly #sum = new Sum();
  readonly #integral = new Sum();

  get mean(): number {
    return this.#sum.dividedBy(this.count);
  }

  get weighted(): number {
    return this.#integral.dividedBy(this.weightMs);
  }

  get stored(): number[] {
    const [sum, integral] = [this.#sum, this.#integral];
    return [this.min, this.max, sum.rounded, sum.error, integral.rounded, integral.error];
  }

  /** Removes the last digits of a mean, which are rounding errors. */
  rounded(mean: number): number {
    return this.min === this.max ? this.min : +mean.toPrecision(15);
  }

  add(value: number): void {
    this.#extend(value);
    this.count += 1;
    this.#sum.add(value * scale);
  }

  /** Adds the time for which a value was in effect. */
  weigh(value: number, heldMs: number): void {
    this.#extend(value);
    this.weightMs += heldMs;
    this.#integral.add(value * scale * heldMs);
  }

  merge(stored: readonly number[], count: number, weightMs: number): void {
    this.count += count;
    this.weightMs += weightMs;
    for (let at = 0; at < 2; at += 1) {
      this.#extend(stored[at] ?? 0);
      this.#sum.add(stored[2 + at] ?? 0);
      this.#integral.add(stored[4 + at] ?? 0);
    }
  }

  #extend(value: number): void {
    if (value < this.min) this.min = value;
    if (value > this.max) this.max = value;
  }
}
