/** A table of objects that exist while they have users. */
import { obtain } from "../../util/collections/obtain.ts";

export interface Share<T> {
  readonly value: T;
  /** Call it once for each `use`. */
  readonly release: () => void;
}

export class Shared<T> {
  readonly #entries = new Map<string, Share<T> & { userCount: number }>();
  readonly #close: (value: T) => void;

  constructor(close: (value: T) => void = () => {}) {
    this.#close = close;
  }

  get size(): number {
    return this.#entries.size;
  }

  has(id: string): boolean {
    return this.#entries.has(id);
  }

  use(id: string, create: () => T): Share<T> {
    const entry = obtain(this.#entries, id, () => {
      const release = (): void => {
        created.userCount -= 1;
        if (created.userCount > 0) return;
        this.#entries.delete(id);
        this.#close(created.value);
      };
      const created = { value: create(), release, userCount: 0 };
      return created;
    });
    entry.userCount += 1;
    return entry;
  }
}
