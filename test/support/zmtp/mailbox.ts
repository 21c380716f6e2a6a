/** Mailbox: collects events in order, so that a test can wait for them instead of sleeping. */

export class Mailbox<T> {
  readonly #items: T[] = [];
  readonly #waiting: ((item: T) => void)[] = [];

  put(item: T): void {
    const wanted = this.#waiting.shift();
    if (wanted === undefined) this.#items.push(item);
    else wanted(item);
  }

  /** Resolves with the oldest item that was not taken yet. */
  take(): Promise<T> {
    const item = this.#items.shift();
    if (item !== undefined) return Promise.resolve(item);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** All items that were not taken. */
  get left(): readonly T[] {
    return this.#items;
  }
}
