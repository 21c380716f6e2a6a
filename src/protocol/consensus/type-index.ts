/**
 * Interns type names as small numbers. Remembering that a node listens to a type then costs one bit
 * instead of a string. A number is reused once no node lists its name.
 */

/** The number of addresses in the default network. Further names get no number, and are ignored. */
const namesMax = 65_536;

export class TypeIndex {
  readonly #indexes = new Map<string, number>();
  readonly #patterns = new Map<string, number>();
  /** The name for each number, and its reference count: the number of sets that contain it. */
  readonly #entries: { readonly typeName: string; holderCount: number }[] = [];
  readonly #free: number[] = [];

  get(typeName: string): number | undefined {
    return this.#indexes.get(typeName);
  }

  /** All names that have a number. */
  get names(): Iterable<string> {
    return this.#indexes.keys();
  }

  /** The names that are patterns, with their numbers. */
  get patterns(): Iterable<readonly [string, number]> {
    return this.#patterns;
  }

  /** Returns the number of a name, and assigns one if necessary. Call `hold` to keep it. */
  add(typeName: string): number | undefined {
    const known = this.#indexes.get(typeName);
    if (known !== undefined || this.#indexes.size >= namesMax) return known;
    const index = this.#free.pop() ?? this.#entries.length;
    this.#entries[index] = { typeName, holderCount: 0 };
    this.#indexes.set(typeName, index);
    if (isPattern(typeName)) this.#patterns.set(typeName, index);
    return index;
  }

  /** Adds a reference to this number. */
  hold(index: number): void {
    const entry = this.#entries[index];
    if (entry !== undefined) entry.holderCount += 1;
  }

  /** Undoes one `hold`. */
  release(index: number): void {
    const entry = this.#entries[index];
    if (entry === undefined) return;
    entry.holderCount -= 1;
    if (entry.holderCount > 0) return;
    this.#indexes.delete(entry.typeName);
    this.#patterns.delete(entry.typeName);
    this.#free.push(index);
  }
}

/** A name that is marked as unreceivable also begins with `>`, but is not a pattern. */
function isPattern(typeName: string): boolean {
  return typeName === ">" || /^[^>].*[*>]|^\*/.test(typeName);
}

/** A set of small numbers. */
export class BitSet {
  #words = new Uint32Array(0);
  #size = 0;

  get size(): number {
    return this.#size;
  }

  has(index: number): boolean {
    return ((this.#words[index >>> 5] ?? 0) & (1 << (index & 31))) !== 0;
  }

  add(index: number): void {
    if (this.has(index)) return;
    const word = index >>> 5;
    if (word >= this.#words.length) {
      const words = new Uint32Array(Math.max(word + 1, this.#words.length * 2));
      words.set(this.#words);
      this.#words = words;
    }
    this.#words[word] = (this.#words[word] ?? 0) | (1 << (index & 31));
    this.#size += 1;
  }

  *[Symbol.iterator](): Generator<number> {
    for (const [at, word] of this.#words.entries()) {
      for (let left = word; left !== 0; left &= left - 1)
        yield at * 32 + 31 - Math.clz32(left & -left);
    }
  }
}
