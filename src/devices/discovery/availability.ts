/** Combines the availability topics of one entity. */

export class Availability {
  readonly #mode: string;
  /** By topic; undefined until a message arrives, which counts as offline. */
  readonly #online: (boolean | undefined)[];
  #latest = false;

  constructor(topicCount: number, mode: string) {
    this.#mode = mode;
    this.#online = new Array<boolean | undefined>(topicCount).fill(undefined);
  }

  /** An entity without availability topics is always available. */
  get isAvailable(): boolean {
    if (this.#online.length === 0 || this.#mode === "all") return this.#online.every(Boolean);
    return this.#mode === "any" ? this.#online.includes(true) : this.#latest;
  }

  set(index: number, isOnline: boolean): void {
    this.#online[index] = isOnline;
    this.#latest = isOnline;
  }
}
