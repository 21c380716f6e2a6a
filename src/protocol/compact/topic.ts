/** Numbers a sender's topics, and writes the messages of each topic in the compact form. */
import { UsageError } from "../../util/errors.ts";
import type { Chunk } from "../chunk.ts";
import { checkId, type Label } from "../message-id.ts";
import { compactFlags, numberedNameBytesMax, topicNumberMax } from "./form.ts";
import { varintByteCount, writeVarint } from "./varint.ts";

const originByteCount = 8;
const shortFieldsMax = 16;

/** Numbers the topics of one sender. All its connections use the same numbers, so they can share frames. */
export class TopicNumbering {
  #count = 0;

  /**
   * Returns the writer for a new topic. The topic gets a number unless the numbers have run out or
   * its name is too long.
   * @param name In UTF-8, and not empty.
   * @param home The id of the topic's first message. Its origin becomes the home (default) origin,
   *   which later messages omit.
   */
  add(name: Uint8Array, home: Label | undefined): CompactTopic {
    const isNumbered = this.#count < topicNumberMax && name.length <= numberedNameBytesMax;
    return new CompactTopic(name, isNumbered ? ++this.#count : 0, home);
  }
}

export class CompactTopic {
  /** From 1 to `topicNumberMax`; 0 if the topic has no number, so that every message names it. */
  readonly number: number;
  readonly #name: Uint8Array;
  // No id has origin 0, so without a home every message includes its origin.
  readonly #homeHigh: number;
  readonly #homeLow: number;

  /** @throws {UsageError} if the name is empty. */
  constructor(name: Uint8Array, number: number, home: Label | undefined) {
    if (name.length === 0) throw new UsageError("a topic without a name cannot be sent");
    this.#name = name;
    this.number = number;
    const isHome = number !== 0 && home !== undefined;
    this.#homeHigh = isHome ? home.originHigh : 0;
    this.#homeLow = isHome ? home.originLow : 0;
  }

  /**
   * The number of bytes before the payload.
   * @param isNamed True if the peer does not know the number yet.
   */
  headByteCount(id: Label | undefined, isNamed: boolean): number {
    let byteCount = 1 + varintByteCount(this.number);
    if (isNamed) {
      const { length } = this.#name;
      byteCount += varintByteCount(length) + length + (this.number === 0 ? 0 : originByteCount);
    }
    if (id === undefined) return byteCount;
    byteCount += varintByteCount(id.sequence);
    if (!this.#isHome(id)) byteCount += originByteCount;
    return id.hops === 0 ? byteCount : byteCount + 1;
  }

  /**
   * Writes everything before the payload at `offset`. The caller makes sure that there is room.
   * @param fields From `encodeFields`. Their length is not part of `headByteCount`.
   * @returns Where the payload belongs.
   * @throws {UsageError} before anything is written, if a part of the id is out of its range.
   */
  writeHead(
    target: Chunk,
    offset: number,
    id: Label | undefined,
    isNamed: boolean,
    fields?: Uint8Array,
  ): number {
    if (id !== undefined) checkId(id);
    const { bytes } = target;
    bytes[offset] = isNamed ? compactFlags.named : 0;
    let at = writeVarint(bytes, offset + 1, this.number);
    if (isNamed) at = this.#writeName(target, at);
    if (id !== undefined) at = this.#writeId(target, offset, at, id);
    if (fields === undefined) return at;
    bytes[offset] |= compactFlags.fields;
    const { length } = fields;
    // A schema id is copied faster than `put` is called.
    if (length > shortFieldsMax) target.put(fields, at);
    else for (let index = 0; index < length; index++) bytes[at + index] = fields[index] as number;
    return at + length;
  }

  /** @param flagsAt The position of the flags byte, which records the parts that are written. */
  #writeId(target: Chunk, flagsAt: number, offset: number, id: Label): number {
    const { bytes } = target;
    let flags = (bytes[flagsAt] as number) | compactFlags.labelled;
    let at = writeVarint(bytes, offset, id.sequence);
    if (!this.#isHome(id)) {
      flags |= compactFlags.foreign;
      at = writeOrigin(target, at, id.originHigh, id.originLow);
    }
    if (id.hops !== 0) {
      flags |= compactFlags.hopped;
      bytes[at++] = id.hops;
    }
    bytes[flagsAt] = flags;
    return at;
  }

  #writeName(target: Chunk, offset: number): number {
    const nameAt = writeVarint(target.bytes, offset, this.#name.length);
    target.put(this.#name, nameAt);
    const end = nameAt + this.#name.length;
    return this.number === 0 ? end : writeOrigin(target, end, this.#homeHigh, this.#homeLow);
  }

  #isHome(id: Label): boolean {
    return id.originLow === this.#homeLow && id.originHigh === this.#homeHigh;
  }
}

function writeOrigin(target: Chunk, offset: number, high: number, low: number): number {
  target.view.setInt32(offset, high);
  target.view.setInt32(offset + 4, low);
  return offset + originByteCount;
}
