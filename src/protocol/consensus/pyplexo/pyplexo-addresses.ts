/** The addresses that pyplexo nodes hold. A pyplexo node never gives up an address. */

/** The maximum number of tracked addresses per type. */
const heldMax = 8;

export class PyplexoAddresses {
  readonly #typesMax: number;
  readonly #held = new Map<string, Set<number>>();

  /** @param typesMax The maximum number of tracked types. */
  constructor(typesMax: number) {
    this.#typesMax = typesMax;
  }

  /** The number of types with a known address. */
  get size(): number {
    return this.#held.size;
  }

  has(typeName: string): boolean {
    return this.#held.has(typeName);
  }

  of(typeName: string): Iterable<number> {
    return this.#held.get(typeName) ?? [];
  }

  /** @returns Whether the address was unknown, and whether the type has several. */
  add(typeName: string, address: number): { readonly isNew: boolean; readonly isSplit: boolean } {
    const isFull = this.#held.size >= this.#typesMax && !this.#held.has(typeName);
    const held = this.#held.get(typeName) ?? new Set();
    if (isFull || held.has(address) || held.size >= heldMax) {
      return { isNew: false, isSplit: false };
    }
    held.add(address);
    this.#held.set(typeName, held);
    return { isNew: true, isSplit: held.size > 1 };
  }

  /**
   * Forgets all addresses.
   * @returns The types that had one.
   */
  clear(): string[] {
    const typeNames = [...this.#held.keys()];
    this.#held.clear();
    return typeNames;
  }
}
