/** Limits the total size of the announced schemas, and tracks those that wait for room. */

/** In characters. */
const lengthTotalMax = 16 * 1024 * 1024;

export class SchemaBudget {
  readonly #reserved = new Map<string, number>();
  readonly #waiting = new Map<string, number>();
  #lengthTotal = 0;

  /**
   * Reserves room for a type's schema, replacing its earlier one. Returns false if it does not fit.
   */
  reserve(topic: string, length: number): boolean {
    this.free(topic);
    if (!this.#fits(length)) {
      this.#waiting.set(topic, length);
      return false;
    }
    this.#reserved.set(topic, length);
    this.#lengthTotal += length;
    return true;
  }

  free(topic: string): void {
    this.#lengthTotal -= this.#reserved.get(topic) ?? 0;
    this.#reserved.delete(topic);
    this.#waiting.delete(topic);
  }

  /** Whether a schema that did not fit before would fit now. */
  fitsNow(topic: string): boolean {
    const length = this.#waiting.get(topic);
    return length !== undefined && this.#fits(length);
  }

  #fits(length: number): boolean {
    return this.#lengthTotal + length <= lengthTotalMax;
  }
}
