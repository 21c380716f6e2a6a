/**
 * A hash table that finds the number of a topic by its bytes. All topics are in one array, indexed
 * by a table of integers. With thousands of topics in use, the lookup time depends on how many
 * memory locations a message touches, and an object per topic would add several.
 */
import type { Span } from "./span.ts";

// Topics are compared by words: a bytewise comparison took as long as reading the whole envelope.
const wordByteCount = 4;
/** 2^32 divided by the golden ratio. It spreads words that differ in a few bits. */
const hashFactor = 0x9e37_79b1;
/** How many slots are probed for a topic. Only topics crafted to collide need more. */
const probesMax = 32;
const free = -1;

/** The positions of an entry's parts. The topic's words follow. */
const numberAt = 0;
const hashAt = 1;
const byteCountAt = 2;
const wordsAt = 3;

export class TopicHashTable {
  #entries = new Int32Array(1_024);
  #end = 0;
  /** The position of each topic's entry, in the slot given by its hash or the next free one. */
  #slots = new Int32Array(64).fill(free);
  #count = 0;
  /** The entry found or added last. */
  #last = free;

  /** Whether `topic` is the one found or added last. */
  isLast(topic: Span): boolean {
    return this.#last !== free && this.#isAt(this.#last, topic);
  }

  /** The number of a topic; undefined if it has none. */
  find(topic: Span): number | undefined {
    const slots = this.#slots;
    const hash = topicHashOf(topic);
    for (let probe = 0; probe < probesMax; probe++) {
      // "as": the mask keeps the index inside.
      const entry = slots[(hash + probe) & (slots.length - 1)] as number;
      if (entry === free) return undefined;
      if (!this.#isAt(entry, topic)) continue;
      this.#last = entry;
      return this.#entries[entry + numberAt];
    }
    return undefined;
  }

  /**
   * Adds a topic that `find` does not know.
   * @returns Its number, starting with 0. Undefined if all slots for its hash are taken.
   */
  add(topic: Span): number | undefined {
    // Half of the slots stay free, to keep probe sequences short.
    if (2 * this.#count >= this.#slots.length) this.#growSlots();
    const hash = topicHashOf(topic);
    const entry = this.#end;
    if (!this.#insert(entry, hash)) return undefined;
    const byteCount = topic.byteCount;
    this.#end += wordsAt + Math.ceil(byteCount / wordByteCount);
    if (this.#end > this.#entries.length) this.#growEntries();
    const entries = this.#entries;
    entries[entry + numberAt] = this.#count;
    entries[entry + hashAt] = hash;
    entries[entry + byteCountAt] = byteCount;
    for (let at = topic.start, index = entry + wordsAt; at < topic.end; at += wordByteCount) {
      entries[index++] = wordAt(topic, at);
    }
    this.#last = entry;
    return this.#count++;
  }

  #isAt(entry: number, topic: Span): boolean {
    const entries = this.#entries;
    const { start, end } = topic;
    if (entries[entry + byteCountAt] !== end - start) return false;
    for (let at = start, index = entry + wordsAt; at < end; at += wordByteCount, index++) {
      if (entries[index] !== wordAt(topic, at)) return false;
    }
    return true;
  }

  /** @returns false if there is no slot for the entry. */
  #insert(entry: number, hash: number): boolean {
    const slots = this.#slots;
    for (let probe = 0; probe < probesMax; probe++) {
      const slot = (hash + probe) & (slots.length - 1);
      if (slots[slot] !== free) continue;
      slots[slot] = entry;
      return true;
    }
    return false;
  }

  #growSlots(): void {
    const entries = this.#slots.filter((entry) => entry !== free);
    this.#slots = new Int32Array(2 * this.#slots.length).fill(free);
    // A topic that no longer finds a slot is dropped.
    for (const entry of entries) this.#insert(entry, this.#entries[entry + hashAt] as number);
  }

  #growEntries(): void {
    const entries = new Int32Array(2 * this.#end);
    entries.set(this.#entries);
    this.#entries = entries;
  }
}

/** The hash of a topic, a signed integer of 32 bits. */
export function topicHashOf(topic: Span): number {
  const { start, end } = topic;
  let hash = end - start;
  for (let at = start; at < end; at += wordByteCount) {
    hash = Math.imul(hash ^ wordAt(topic, at), hashFactor);
    hash ^= hash >>> 15;
  }
  // Multiplied again, because the first byte of the last word has not reached the bits that choose the
  // slot.
  hash = Math.imul(hash, hashFactor);
  return hash ^ (hash >>> 15);
}

/** The next four bytes of the topic, or the last ones. */
function wordAt({ chunk: { view }, end }: Span, at: number): number {
  if (at + wordByteCount <= end) return view.getInt32(at);
  let word = 0;
  for (let index = at; index < end; index++) word = (word << 8) | view.getUint8(index);
  return word;
}
