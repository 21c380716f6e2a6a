/**
 * Writes unpacked Cap'n Proto messages of one segment, in the usual layout: each object comes after the
 * one that points to it, in the order of writing.
 *
 * Source: Cap'n Proto, "Encoding Spec" (capnproto.org/encoding.html).
 */
import { UsageError } from "../../util/errors.ts";
import { wordCountOf } from "./words.ts";

/** The size of a struct: the words of its data section, and the number of pointers after it. */
export interface CapnpStructSize {
  readonly dataWordCount: number;
  readonly pointerCount: number;
}

/** Half a gigabyte. At this size, the length of every list still fits its 29-bit field. */
const wordCountMax = 2 ** 26 - 1;

/** The segment table of a message of one segment takes one word. */
const tableByteCount = 8;

// A list pointer: its kind in the lower half, the kind of the elements and their number in the upper half.
const listKind = 1;
const elementSize = {
  bit: 1,
  byte: 2,
  twoBytes: 3,
  fourBytes: 4,
  eightBytes: 5,
  pointer: 6,
  composite: 7,
} as const;

/** The possible sizes of a number in a message, in bits. A boolean has one. */
export type CapnpBitCount = 1 | 8 | 16 | 32 | 64;

const elementSizeOfBits: Readonly<Record<CapnpBitCount, number>> = {
  1: elementSize.bit,
  8: elementSize.byte,
  16: elementSize.twoBytes,
  32: elementSize.fourBytes,
  64: elementSize.eightBytes,
};

/** Builds one message. Write its root, then call `finish`. */
export class CapnpWriter {
  readonly root: CapnpStructWriter;
  readonly #words: Words = new Words();

  constructor(rootSize: CapnpStructSize) {
    const pointerIndex = this.#words.allocate(1);
    this.root = allocateStruct(this.#words, pointerIndex, rootSize);
  }

  /** Returns the whole message in a new array. */
  finish(): Uint8Array {
    return this.#words.finish();
  }
}

/** Writes a struct. Unwritten fields are 0 or null. An index must be inside the struct's size. */
export class CapnpStructWriter {
  readonly #words: Words;
  readonly #wordIndex: number;
  readonly #pointersIndex: number;

  constructor(words: Words, wordIndex: number, dataWordCount: number) {
    this.#words = words;
    this.#wordIndex = wordIndex;
    this.#pointersIndex = wordIndex + dataWordCount;
  }

  /** The whole message; valid until the next write. */
  get view(): DataView {
    return this.#words.view;
  }

  /** The position of its data section in {@link view}. */
  get dataStart(): number {
    return tableByteCount + this.#wordIndex * 8;
  }

  /**
   * Writes a UInt64 to word `index` of the data section.
   * @throws {UsageError} if `value` is not from 0 to 2^64-1.
   */
  uint64(index: number, value: bigint): void {
    this.#words.write(this.#wordIndex + index, value);
  }

  /** Writes a Text to pointer `index`. @param utf8 Without the terminating NUL. */
  text(index: number, utf8: Uint8Array): void {
    writeBytes(this.#words, this.#pointersIndex + index, utf8, 1);
  }

  /** Writes a Data to pointer `index`. */
  data(index: number, bytes: Uint8Array): void {
    writeBytes(this.#words, this.#pointersIndex + index, bytes, 0);
  }

  /** Adds a struct at pointer `index`. @returns The struct, which has to be written next. */
  struct(index: number, size: CapnpStructSize): CapnpStructWriter {
    return allocateStruct(this.#words, this.#pointersIndex + index, size);
  }

  /** Adds a list of pointers at pointer `index`. @returns A struct with these pointers. */
  pointers(index: number, count: number): CapnpStructWriter {
    const start = this.#words.allocate(count);
    this.#pointTo(index, start, listSize(elementSize.pointer, count));
    return new CapnpStructWriter(this.#words, start, 0);
  }

  /** Writes a list of texts to pointer `index`, each as in {@link text}. */
  texts(index: number, texts: readonly Uint8Array[]): void {
    const list = this.pointers(index, texts.length);
    for (const [at, utf8] of texts.entries()) list.text(at, utf8);
  }

  /** Adds a list of `count` zeros at pointer `index`. @returns Their position in {@link view}. */
  numbers(index: number, count: number, bitCount: CapnpBitCount): number {
    const start = this.#words.allocate(Math.ceil((count * bitCount) / 64));
    this.#pointTo(index, start, listSize(elementSizeOfBits[bitCount], count));
    return tableByteCount + start * 8;
  }

  /** Writes a list of UInt64 to pointer `index`. @throws {UsageError} as {@link uint64} does. */
  uint64s(index: number, values: readonly bigint[]): void {
    const start = this.#words.allocate(values.length);
    this.#pointTo(index, start, listSize(elementSize.eightBytes, values.length));
    for (const [at, value] of values.entries()) this.#words.write(start + at, value);
  }

  /**
   * Adds a list of `count` structs at pointer `index`.
   * @returns The structs, which have to be written in order.
   */
  structs(index: number, count: number, size: CapnpStructSize): CapnpStructWriter[] {
    const wordCount = size.dataWordCount + size.pointerCount;
    const tagIndex = this.#words.allocate(1 + count * wordCount);
    this.#pointTo(index, tagIndex, listSize(elementSize.composite, count * wordCount));
    // The tag is a struct pointer that has the count in place of an offset.
    this.#words.writeHalves(tagIndex, count << 2, structSize(size));
    return Array.from(
      { length: count },
      (_, at) =>
        new CapnpStructWriter(this.#words, tagIndex + 1 + at * wordCount, size.dataWordCount),
    );
  }

  #pointTo(index: number, wordIndex: number, size: number): void {
    writePointer(this.#words, this.#pointersIndex + index, { kind: listKind, wordIndex, size });
  }
}

/** The growing buffer of the segment's words, after the segment table. New words are zero. */
class Words {
  #bytes = new Uint8Array(512);
  #view = new DataView(this.#bytes.buffer);
  #count = 0;

  get view(): DataView {
    return this.#view;
  }

  /** @returns The index of the first new word. */
  allocate(wordCount: number): number {
    const index = this.#count;
    const count = index + wordCount;
    if (count > wordCountMax) {
      throw new UsageError(
        `Cap'n Proto message of ${count} words, at most ${wordCountMax} written; send it in parts`,
        { details: { wordCount: count, wordCountMax } },
      );
    }
    this.#count = count;
    if (tableByteCount + count * 8 > this.#bytes.length) this.#grow(tableByteCount + count * 8);
    return index;
  }

  write(index: number, value: bigint): void {
    if (BigInt.asUintN(64, value) !== value) {
      throw new UsageError(`${value} is not a UInt64, an integer from 0 to 2^64-1`, {
        details: { value },
      });
    }
    this.#view.setBigUint64(tableByteCount + index * 8, value, true);
  }

  writeHalves(index: number, lower: number, upper: number): void {
    this.#view.setUint32(tableByteCount + index * 8, lower, true);
    this.#view.setUint32(tableByteCount + index * 8 + 4, upper, true);
  }

  set(index: number, bytes: Uint8Array): void {
    this.#bytes.set(bytes, tableByteCount + index * 8);
  }

  finish(): Uint8Array {
    this.#view.setUint32(4, this.#count, true);
    return this.#bytes.slice(0, tableByteCount + this.#count * 8);
  }

  #grow(byteCountMin: number): void {
    const grown = new Uint8Array(Math.max(byteCountMin, this.#bytes.length * 2));
    grown.set(this.#bytes);
    this.#bytes = grown;
    this.#view = new DataView(grown.buffer);
  }
}

function allocateStruct(
  words: Words,
  pointerIndex: number,
  size: CapnpStructSize,
): CapnpStructWriter {
  const wordCount = size.dataWordCount + size.pointerCount;
  // A pointer to an empty struct right behind it would be all zeros, which means null. So the
  // pointer points to itself.
  const wordIndex = wordCount === 0 ? pointerIndex : words.allocate(wordCount);
  writePointer(words, pointerIndex, { kind: 0, wordIndex, size: structSize(size) });
  return new CapnpStructWriter(words, wordIndex, size.dataWordCount);
}

/** Writes `bytes` followed by `zeroCount` zeros, and a pointer to them. */
function writeBytes(
  words: Words,
  pointerIndex: number,
  bytes: Uint8Array,
  zeroCount: number,
): void {
  const byteCount = bytes.length + zeroCount;
  const wordIndex = words.allocate(wordCountOf(byteCount));
  words.set(wordIndex, bytes);
  const size = listSize(elementSize.byte, byteCount);
  writePointer(words, pointerIndex, { kind: listKind, wordIndex, size });
}

function writePointer(
  words: Words,
  pointerIndex: number,
  target: { readonly kind: number; readonly wordIndex: number; readonly size: number },
): void {
  const offset = target.wordIndex - pointerIndex - 1;
  words.writeHalves(pointerIndex, (offset << 2) | target.kind, target.size);
}

function listSize(element: number, count: number): number {
  return (count << 3) | element;
}

function structSize({ dataWordCount, pointerCount }: CapnpStructSize): number {
  return (pointerCount << 16) | dataWordCount;
}
