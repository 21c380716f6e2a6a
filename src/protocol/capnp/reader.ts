/**
 * Reads structs of numbers, text, data and lists from unpacked Cap'n Proto messages in every valid
 * layout: several segments, far pointers, content in any order, and structs of older or newer versions.
 *
 * Work and memory are bounded by the message's length, whatever sizes it claims: the segment table
 * is read once, a field takes at most two steps, and results are views. One check is left to the
 * caller: a list may claim many elements in few bytes, or elements that overlap, so check its
 * `count` before reading them all.
 *
 * Source: Cap'n Proto, "Encoding Spec" (capnproto.org/encoding.html).
 */

import {
  type CapnpMessage,
  followPointer,
  malformed,
  openCapnpMessage,
  type PointerTarget,
  pointerAt,
  pointerKind,
  type Segment,
} from "./message.ts";
import { uint32At, wordCountOf } from "./words.ts";

/** The kinds of list elements. Sizes 1 and 3 to 5 are numbers of 1, 16, 32 and 64 bits. */
const elementSize = { void: 0, byte: 2, eightBytes: 5, pointer: 6, composite: 7 } as const;

/** The bits of an element by its size, for elements that are neither pointers nor structs. */
const elementBitCounts = [0, 1, 8, 16, 32, 64] as const;

/** A range of the message's bytes. */
export interface ByteRange {
  readonly start: number;
  /** The index after the last byte. */
  readonly end: number;
}

/** Where the elements of a list of numbers or booleans are. */
export interface CapnpNumbers {
  readonly count: number;
  /** The index of the first element's first byte in the message. */
  readonly start: number;
  /**
   * The size of each element in bits. Larger than the number if the writer upgraded it to a struct.
   */
  readonly bitCount: number;
  /** The distance from one element to the next, in bits. */
  readonly stepBits: number;
}

/**
 * Reads the root struct of a message. A null root is a struct without fields.
 * @throws {PeerError} if the segments do not fit `bytes`, or the root is not a struct inside them.
 */
export function readCapnpRoot(bytes: Uint8Array): CapnpStruct {
  const message = openCapnpMessage(bytes);
  const root = message.segments[0];
  return new CapnpStruct(message, followPointer(message, root, 0) ?? emptyStructIn(root));
}

/**
 * A struct. Fields that the writer's schema lacks read as 0 or undefined. Fields that only the
 * writer's schema has are ignored.
 */
export class CapnpStruct {
  readonly #message: CapnpMessage;
  readonly #segment: Segment;
  /** Where its data section begins in the segment. The pointers follow it. */
  readonly #wordIndex: number;
  readonly #dataWordCount: number;
  readonly #pointerCount: number;

  /** @throws {PeerError} if `target` is not a struct inside its segment. */
  constructor(message: CapnpMessage, target: PointerTarget) {
    this.#message = message;
    this.#segment = target.segment;
    this.#wordIndex = target.wordIndex;
    this.#dataWordCount = target.size & 0xffff;
    this.#pointerCount = target.size >>> 16;
    checkKind(target, pointerKind.struct);
    checkInside(target, this.#dataWordCount + this.#pointerCount);
  }

  /** The number of words in the data section, which depends on the writer's version. */
  get dataWordCount(): number {
    return this.#dataWordCount;
  }

  /** The bytes of the data section, including fields from later versions of the writer. */
  get dataSection(): ByteRange {
    const start = this.#segment.start + this.#wordIndex * 8;
    return { start, end: start + this.#dataWordCount * 8 };
  }

  /** The struct's size in words, excluding the targets of its pointers. */
  get wordCount(): number {
    return this.#dataWordCount + this.#pointerCount;
  }

  /** Reads word `index` of the data section as a UInt64. */
  uint64(index: number): bigint {
    if (index >= this.#dataWordCount) return 0n;
    const offset = this.#segment.start + (this.#wordIndex + index) * 8;
    const { bytes } = this.#message;
    return (BigInt(uint32At(bytes, offset + 4)) << 32n) | BigInt(uint32At(bytes, offset));
  }

  /**
   * Finds the bytes of the Text at pointer `index`, without the NUL at the end. They may not be UTF-8.
   * @returns undefined if it is null, which differs from empty.
   * @throws {PeerError} if it is not a text inside its segment.
   */
  text(index: number): ByteRange | undefined {
    const range = this.#byteList(index);
    if (range === undefined) return undefined;
    const end = range.end - 1;
    if (end < range.start || this.#message.bytes[end] !== 0) {
      const byteCount = range.end - range.start;
      throw malformed(`text of ${byteCount} bytes that does not end with a NUL`, { byteCount });
    }
    return { start: range.start, end };
  }

  /**
   * Returns the Data at pointer `index` as a view. Copy what you keep.
   * @returns undefined if it is null, which differs from empty.
   * @throws {PeerError} if it is not a list of bytes inside its segment.
   */
  data(index: number): Uint8Array | undefined {
    const range = this.#byteList(index);
    if (range === undefined) return undefined;
    return this.#message.bytes.subarray(range.start, range.end);
  }

  /**
   * Reads the struct at pointer `index`.
   * @returns undefined if it is null.
   * @throws {PeerError} if it is not a struct inside its segment.
   */
  struct(index: number): CapnpStruct | undefined {
    const target = this.#targetAt(index);
    return target && new CapnpStruct(this.#message, target);
  }

  /**
   * Finds the list of numbers or booleans at pointer `index`.
   * @returns undefined if it is null, which differs from empty.
   * @throws {PeerError} if it is not such a list inside its segment.
   */
  numbers(index: number): CapnpNumbers | undefined {
    const target = this.#listAt(index);
    return target && openNumbers(this.#message, target);
  }

  /**
   * Opens the list of structs, UInt64s or texts at pointer `index`. The elements are checked when they
   * are read.
   * @returns undefined if it is null, which differs from empty.
   * @throws {PeerError} if it is not such a list inside its segment.
   */
  list(index: number): CapnpList | undefined {
    const target = this.#listAt(index);
    return target && openList(this.#message, target);
  }

  #byteList(index: number): ByteRange | undefined {
    const target = this.#listAt(index);
    if (target === undefined) return undefined;
    if ((target.size & 0b111) !== elementSize.byte) {
      throw malformed(`list of element size ${target.size & 0b111} where bytes belong`, {
        elementSize: target.size & 0b111,
        expectedElementSize: elementSize.byte,
      });
    }
    const byteCount = target.size >>> 3;
    checkInside(target, wordCountOf(byteCount));
    const start = target.segment.start + target.wordIndex * 8;
    return { start, end: start + byteCount };
  }

  #listAt(index: number): PointerTarget | undefined {
    const target = this.#targetAt(index);
    if (target !== undefined) checkKind(target, pointerKind.list);
    return target;
  }

  #targetAt(index: number): PointerTarget | undefined {
    if (index >= this.#pointerCount) return undefined;
    const wordIndex = this.#wordIndex + this.#dataWordCount + index;
    return followPointer(this.#message, this.#segment, wordIndex);
  }
}

/**
 * A list whose elements are all read as structs; a UInt64 or a text reads as a struct with that one
 * field. A writer may therefore upgrade the elements to structs later, as Cap'n Proto allows.
 *
 * Source: section Lists, and "Evolving Your Protocol" (capnproto.org/language.html).
 */
export class CapnpList {
  /** The count that the message claims, up to 2^30-1. Empty elements take no bytes. */
  readonly count: number;
  readonly #message: CapnpMessage;
  readonly #segment: Segment;
  /** Where the first element begins in the segment. */
  readonly #wordIndex: number;
  /** The size of an element: the data words, with the number of pointers in the upper half. */
  readonly #size: number;

  /** @param elements The first element as a struct. All `count` elements must be inside its segment. */
  constructor(message: CapnpMessage, elements: Omit<PointerTarget, "kind">, count: number) {
    this.count = count;
    this.#message = message;
    this.#segment = elements.segment;
    this.#wordIndex = elements.wordIndex;
    this.#size = elements.size;
  }

  /** The number of pointers in each element. A text or a list is one pointer. */
  get pointerCount(): number {
    return this.#size >>> 16;
  }

  /** Reads element `index`, which must be below `count`, as a struct. */
  struct(index: number): CapnpStruct {
    return new CapnpStruct(this.#message, {
      kind: pointerKind.struct,
      segment: this.#segment,
      wordIndex: this.#wordIndex + index * structWordCount(this.#size),
      size: this.#size,
    });
  }

  /**
   * Reads element `index`, which must be below `count`, as a UInt64.
   * @throws {PeerError} if the elements are not numbers.
   */
  uint64(index: number): bigint {
    if ((this.#size & 0xffff) === 0) throw malformed("list without numbers where they belong");
    return this.struct(index).uint64(0);
  }

  /**
   * Finds the bytes of element `index`, which must be below `count` and a Text; see `CapnpStruct.text`.
   * @throws {PeerError} if it is not a text.
   */
  text(index: number): ByteRange | undefined {
    if (this.pointerCount === 0) throw malformed("list without texts where they belong");
    return this.struct(index).text(0);
  }
}

/** @throws {PeerError} unless `target` is a list of whole words inside its segment. */
function openList(message: CapnpMessage, target: PointerTarget): CapnpList {
  const { segment, wordIndex } = target;
  const count = target.size >>> 3;
  switch (target.size & 0b111) {
    case elementSize.composite:
      return openCompositeList(message, target);
    case elementSize.eightBytes:
      checkInside(target, count);
      return new CapnpList(message, { segment, wordIndex, size: 1 }, count);
    case elementSize.pointer:
      checkInside(target, count);
      return new CapnpList(message, { segment, wordIndex, size: 1 << 16 }, count);
    case elementSize.void:
      checkInside(target, 0);
      return new CapnpList(message, { segment, wordIndex, size: 0 }, count);
    default:
      // Cap'n Proto would also read shorter numbers as structs. With eight of them per word, such a
      // message could take eight times as much memory as any other of the same length.
      throw malformed(`list of element size ${target.size & 0b111} where whole words belong`, {
        elementSize: target.size & 0b111,
      });
  }
}

/**
 * Opens a list of numbers. If the writer upgraded them to structs, they are the first field.
 * @throws {PeerError} unless `target` is a list of numbers inside its segment.
 */
function openNumbers(message: CapnpMessage, target: PointerTarget): CapnpNumbers {
  const { segment, wordIndex } = target;
  if ((target.size & 0b111) === elementSize.composite) {
    const { size, count } = openTag(message, target);
    const start = segment.start + (wordIndex + 1) * 8;
    return { count, start, bitCount: (size & 0xffff) * 64, stepBits: structWordCount(size) * 64 };
  }
  const bitCount = elementBitCounts[target.size & 0b111];
  if (bitCount === undefined) throw malformed("list of pointers where numbers belong");
  const count = target.size >>> 3;
  checkInside(target, Math.ceil((count * bitCount) / 64));
  return { count, start: segment.start + wordIndex * 8, bitCount, stepBits: bitCount };
}

function openCompositeList(message: CapnpMessage, target: PointerTarget): CapnpList {
  const { segment, wordIndex } = target;
  const { size, count } = openTag(message, target);
  return new CapnpList(message, { segment, wordIndex: wordIndex + 1, size }, count);
}

/**
 * Reads the word before a list of structs: a struct pointer with the count in place of an offset.
 * @throws {PeerError} if there is none, or the structs do not fit.
 */
function openTag(message: CapnpMessage, target: PointerTarget): { size: number; count: number } {
  const { segment, wordIndex } = target;
  const wordCount = target.size >>> 3;
  checkInside(target, 1 + wordCount);
  const tag = pointerAt(message, segment, wordIndex);
  if ((tag.lower & 0b11) !== pointerKind.struct) {
    throw malformed("list of structs with an invalid tag", { tag: tag.lower });
  }
  const count = tag.lower >>> 2;
  if (count * structWordCount(tag.size) > wordCount) {
    throw malformed(
      `list of ${count} structs of ${structWordCount(tag.size)} words in ${wordCount} words`,
      { count, elementWordCount: structWordCount(tag.size), wordCount },
    );
  }
  return { size: tag.size, count };
}

/** @param size The size of a struct, in the format of its pointer. */
function structWordCount(size: number): number {
  return (size & 0xffff) + (size >>> 16);
}

function emptyStructIn(segment: Segment): PointerTarget {
  return { kind: pointerKind.struct, segment, wordIndex: 0, size: 0 };
}

function checkKind(target: PointerTarget, kind: number): void {
  if (target.kind !== kind) {
    throw malformed(`pointer of kind ${target.kind} where kind ${kind} belongs`, {
      kind: target.kind,
      expectedKind: kind,
    });
  }
}

function checkInside({ segment, wordIndex }: PointerTarget, wordCount: number): void {
  if (wordIndex < 0 || wordIndex + wordCount > segment.wordCount) {
    throw malformed(
      `object from word ${wordIndex} to ${wordIndex + wordCount}, ` +
        `in a segment that ends at word ${segment.wordCount}`,
      { wordIndex, wordCount, segmentWordCount: segment.wordCount },
    );
  }
}
