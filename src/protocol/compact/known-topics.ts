/**
 * The receiver's table of the topics that a peer has numbered, each with its home (default) origin.
 * It uses a few flat arrays, because a peer may number thousands of topics.
 */
import { PeerError } from "../../util/errors.ts";
import { Chunk, noChunk } from "../chunk.ts";
import type { Span } from "../span.ts";
import { numberedNameBytesMax, topicNumberMax } from "./form.ts";

/** The positions of an entry's parts. */
const startAt = 0;
const endAt = 1;
const highAt = 2;
const lowAt = 3;
const entryLength = 4;

/**
 * A topic has a slot in addition to its number. Slots are assigned consecutively, whereas a
 * subscriber may learn the highest number first.
 */
export class KnownTopics {
  /** The slots, by topic number; 0 for an unknown number. */
  #slots = new Uint16Array(0);
  #count = 0;
  #entries = new Int32Array(0);
  #names: Chunk = noChunk;
  #namesEnd = 0;

  /** The slot of a topic, from 1; 0 or undefined if the number is unknown. */
  slotOf(number: number): number | undefined {
    return this.#slots[number];
  }

  /** The upper half of the home origin of the topic in this slot. */
  homeHigh(slot: number): number {
    return this.#entries[slot * entryLength + highAt] as number;
  }

  /** The lower half. */
  homeLow(slot: number): number {
    return this.#entries[slot * entryLength + lowAt] as number;
  }

  /** Points `span` at the name of the topic in this slot. */
  locate(slot: number, span: Span): void {
    const entry = slot * entryLength;
    const start = this.#entries[entry + startAt] as number;
    span.move(this.#names, start, this.#entries[entry + endAt] as number);
  }

  /** @throws {PeerError} if a topic may not get this number. */
  check(number: number, nameByteCount: number): void {
    if (number > topicNumberMax) {
      throw new PeerError(`topic number ${number}, at most ${topicNumberMax} accepted`, {
        details: { number, topicNumberMax },
      });
    }
    if (nameByteCount > numberedNameBytesMax) {
      throw new PeerError(
        `a numbered topic of ${nameByteCount} bytes, at most ${numberedNameBytesMax} accepted`,
        { details: { nameByteCount, numberedNameBytesMax } },
      );
    }
    if (this.slotOf(number)) {
      throw new PeerError(`topic number ${number} is given twice`, { details: { number } });
    }
  }

  /** Adds a topic that `check` has accepted, and returns its slot. Copies the name. */
  add(number: number, name: Span, homeHigh: number, homeLow: number): number {
    const start = this.#namesEnd;
    const end = start + name.byteCount;
    this.#count += 1;
    this.#makeRoom(number, end);
    this.#slots[number] = this.#count;
    this.#names.put(name.bytes, start);
    this.#namesEnd = end;
    this.#entries.set([start, end, homeHigh, homeLow], this.#count * entryLength);
    return this.#count;
  }

  #makeRoom(number: number, namesEnd: number): void {
    if (number >= this.#slots.length) {
      const slots = new Uint16Array(Math.min(2 * (number + 1), topicNumberMax + 1));
      slots.set(this.#slots);
      this.#slots = slots;
    }
    const entriesEnd = (this.#count + 1) * entryLength;
    if (entriesEnd > this.#entries.length) {
      const entries = new Int32Array(2 * entriesEnd);
      entries.set(this.#entries);
      this.#entries = entries;
    }
    if (namesEnd > this.#names.bytes.length) {
      const names = new Chunk(new Uint8Array(2 * namesEnd));
      names.put(this.#names.bytes, 0);
      this.#names = names;
    }
  }
}
