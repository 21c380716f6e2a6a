/** The keys whose changes a replica has yet to report. Each reader takes them at its own pace. */

const compactionLengthMin = 4_096;

export class PendingKeys {
  #keys: string[] = [];
  /** Repeated keys are removed at this length, so the list grows only with the number of keys. */
  #compactionLength = compactionLengthMin;
  readonly #takenCounts = new Map<object, number>();

  get isEmpty(): boolean {
    return this.#keys.length === 0;
  }

  add(key: string): void {
    if (this.#keys.push(key) >= this.#compactionLength) this.#restart([...new Set(this.#keys)]);
  }

  /** The keys that were added since the reader's last call. Earlier ones may be repeated. */
  take(reader: object): string[] {
    const keys = this.#keys.slice(this.#takenCounts.get(reader));
    this.#takenCounts.set(reader, this.#keys.length);
    return keys;
  }

  clear(): void {
    if (!this.isEmpty) this.#restart([]);
  }

  #restart(keys: string[]): void {
    this.#keys = keys;
    this.#compactionLength = Math.max(compactionLengthMin, 2 * keys.length);
    if (this.#takenCounts.size > 0) this.#takenCounts.clear();
  }
}
