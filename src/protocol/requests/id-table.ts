/**
 * A map for short-lived entries with increasing integer ids.
 *
 * A `Map` used this way keeps its deleted entries alive until the next full garbage collection,
 * because each of its outgrown tables points to the next. That took a third of the time of a
 * request.
 */

const slotCountMin = 16;

export class IdTable<V extends object> {
  size = 0;
  /** An entry is in the slot `id % slotCount`, unless a later one has displaced it. */
  #ids: number[] = [];
  #values: (V | undefined)[] = [];
  readonly #displaced = new Map<number, V>();

  constructor() {
    this.#resize(slotCountMin);
  }

  get(id: number): V | undefined {
    const slot = id & (this.#ids.length - 1);
    if (this.#ids[slot] === id) return this.#values[slot];
    return this.#displaced.size === 0 ? undefined : this.#displaced.get(id);
  }

  has(id: number): boolean {
    return this.get(id) !== undefined;
  }

  /** @param id Not negative, and not in the table. */
  add(id: number, value: V): void {
    if (this.size === this.#ids.length) this.#resize(4 * this.size);
    this.size += 1;
    this.#put(id, value);
  }

  /** @returns False if there was no such entry. */
  delete(id: number): boolean {
    const slot = id & (this.#ids.length - 1);
    if (this.#ids[slot] === id) {
      this.#ids[slot] = -1;
      this.#values[slot] = undefined;
    } else if (this.#displaced.size === 0 || !this.#displaced.delete(id)) return false;
    this.size -= 1;
    return true;
  }

  /** Releases the memory of a burst that has ended. Call it regularly. */
  trim(): void {
    const slotCount = this.#ids.length;
    if (slotCount > slotCountMin && 16 * this.size < slotCount) this.#resize(slotCount / 4);
  }

  /** Returns a copy of the values, ordered by id. */
  values(): V[] {
    return this.#entries()
      .sort(([one], [other]) => one - other)
      .map(([, value]) => value);
  }

  #entries(): [number, V][] {
    const entries = [...this.#displaced];
    this.#values.forEach((value, slot) => {
      if (value !== undefined) entries.push([this.#ids[slot] ?? -1, value]);
    });
    return entries;
  }

  #put(id: number, value: V): void {
    const slot = id & (this.#ids.length - 1);
    const occupant = this.#values[slot];
    if (occupant !== undefined) this.#displaced.set(this.#ids[slot] ?? -1, occupant);
    this.#ids[slot] = id;
    this.#values[slot] = value;
  }

  #resize(slotCount: number): void {
    const entries = this.#entries();
    this.#displaced.clear();
    this.#ids = Array.from({ length: slotCount }, () => -1);
    this.#values = Array.from({ length: slotCount }, () => undefined);
    for (const [id, value] of entries) this.#put(id, value);
  }
}
