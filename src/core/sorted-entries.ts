/** An immutable list that is sorted by key. A changed copy shares all chunks but one or two with its original. */

import { countEarly } from "../util/collections/sorted.ts";

interface Keyed {
  readonly key: string;
}

const chunkLengthMax = 256;
/** A shorter chunk joins the next one, so that removals do not leave many tiny chunks. */
const chunkLengthMin = 64;

export class SortedEntries<Entry extends Keyed> {
  /** None is empty. */
  readonly #chunks: readonly (readonly Entry[])[];
  #all: readonly Entry[] | undefined;

  static of<Entry extends Keyed>(sorted: readonly Entry[]): SortedEntries<Entry> {
    return new SortedEntries(chunksOf(sorted));
  }

  private constructor(chunks: readonly (readonly Entry[])[]) {
    this.#chunks = chunks;
  }

  /** A frozen array, made at the first call. */
  get all(): readonly Entry[] {
    // `flat` is many times slower.
    return (this.#all ??= Object.freeze(Array<Entry>().concat(...this.#chunks)));
  }

  get(key: string): Entry | undefined {
    const chunk = this.#chunks[this.#chunkIndexOf(key)] ?? [];
    const entry = chunk[positionOf(key, chunk)];
    return entry?.key === key ? entry : undefined;
  }

  /**
   * @param entry Undefined removes the key.
   * @returns This list if nothing changes.
   */
  with(key: string, entry: Entry | undefined): SortedEntries<Entry> {
    const before = this.get(key);
    if (entry === before) return this;
    const index = this.#chunkIndexOf(key);
    const [chunk = [], next = []] = this.#chunks.slice(index, index + 2);
    const added = entry ? [entry] : [];
    const changed = chunk.toSpliced(positionOf(key, chunk), before ? 1 : 0, ...added);
    const joins = changed.length < chunkLengthMin;
    const parts = chunksOf(joins ? changed.concat(next) : changed);
    return new SortedEntries(this.#chunks.toSpliced(index, joins ? 2 : 1, ...parts));
  }

  /** The chunk that has the key, or would get it. */
  #chunkIndexOf(key: string): number {
    const startedCount = countEarly(this.#chunks, ([first]) => !!first && first.key <= key);
    return Math.max(0, startedCount - 1);
  }
}

function positionOf(key: string, chunk: readonly Keyed[]): number {
  return countEarly(chunk, (entry) => entry.key < key);
}

/** The fewest chunks, of equal length. */
function chunksOf<Entry>(entries: readonly Entry[]): Entry[][] {
  const length = Math.ceil(entries.length / Math.ceil(entries.length / chunkLengthMax));
  const chunks: Entry[][] = [];
  for (let start = 0; start < entries.length; start += length)
    chunks.push(entries.slice(start, start + length));
  return chunks;
}
