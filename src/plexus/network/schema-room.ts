/** Limits the total size of the announced schemas, and tracks those that wait for room. */

/** In characters. */
const lengthTotalMax = 16 * 1024 * 1024;

export class SchemaRoom {
  readonly #taken = new Map<string, number>();
  readonly #awaited = new Map<string, number>();
  #lengthTotal = 0;

  /**
   * Reserves room for a type's schema, replacing its earlier one. Returns false if it does not fit.
   */
  take(topic: string, length: number): boolean {
    this.free(topic);
    if (!this.#fits(length)) {
      this.#awaited.set(topic, length);
      return false;
    }
    this.#taken.set(topic, length);
    this.#lengthTotal += length;
    return true;
  }

  free(topic: string): void {
    this.#lengthTotal -= this.#taken.get(topic) ?? 0;
    this.#taken.delete(topic);
    this.#awaited.delete(topic);
  }

  /** Whether a schema that did not fit before would fit now. */
  hasCome(topic: string): boolean {
    const length = this.#awaited.get(topic);
    return length !== undefined && this.#fits(length);
  }

  #fits(length: number): boolean {
    return this.#lengthTotal + length <= lengthTotalMax;
  }
}
