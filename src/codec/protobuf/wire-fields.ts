/**
 * Splits a message into its fields, without a schema. Every function throws for malformed bytes.
 *
 * Source: https://protobuf.dev/programming-guides/encoding/, "Message Structure".
 */
import { ValueBudget } from "../../util/value-budget.ts";

export const varint = 0;
export const fixed64 = 1;
export const delimited = 2;
export const groupStart = 3;
export const groupEnd = 4;
export const fixed32 = 5;

const varintBytesMax = 10;

/** One occurrence of a field. Its content is the range from `start` to `end` of `bytes`. */
export interface WireValue {
  readonly wireType: number;
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
}

/** By field number. */
export type WireFields = ReadonlyMap<number, readonly WireValue[]>;

export function contentOf({ bytes, start, end }: WireValue): Uint8Array {
  return bytes.subarray(start, end);
}

export function fieldsIn(message: WireValue): WireFields {
  const budget = new ValueBudget();
  const fields = new Map<number, WireValue[]>();
  const cursor = new Cursor(message);
  while (!cursor.isAtEnd) {
    budget.spend(1);
    const tag = cursor.varint();
    const value = cursor.value(tag & 7);
    const earlier = fields.get(tag >>> 3);
    if (earlier === undefined) fields.set(tag >>> 3, [value]);
    else earlier.push(value);
  }
  return fields;
}

/** The unsigned integers of a field, which may be packed. */
export function* integersIn(values: readonly WireValue[], wireType: number): Generator<bigint> {
  for (const value of values) {
    const cursor = new Cursor(value);
    while (!cursor.isAtEnd) yield integerOf(cursor.value(wireType));
  }
}

/** Whether each varint has at most four bytes, so that it is from 0 to 2^28 - 1. */
export function hasOnlyShortVarints({ bytes, start, end }: WireValue): boolean {
  let continuedCount = 0;
  for (let at = start; at < end && continuedCount < 4; at += 1) {
    continuedCount = (bytes[at] ?? 0) < 0x80 ? 0 : continuedCount + 1;
  }
  return continuedCount === 0;
}

function integerOf({ wireType, bytes, start, end }: WireValue): bigint {
  const [bitCount, mask] = wireType === varint ? [7n, 0x7f] : [8n, 0xff];
  let integer = 0n;
  for (let at = end - 1; at >= start; at -= 1) {
    integer = (integer << bitCount) | BigInt((bytes[at] ?? 0) & mask);
  }
  return integer;
}

class Cursor {
  readonly #bytes: Uint8Array;
  readonly #end: number;
  #position: number;

  constructor({ bytes, start, end }: WireValue) {
    this.#bytes = bytes;
    this.#position = start;
    this.#end = end;
  }

  get isAtEnd(): boolean {
    return this.#position === this.#end;
  }

  value(wireType: number): WireValue {
    const bytes = this.#bytes;
    const length = wireType === delimited ? this.varint() : 0;
    const start = this.#position;
    if (wireType === groupStart) return { wireType, bytes, start, end: this.#skipGroup() };
    if (wireType === varint) this.varint();
    else if (wireType === delimited) this.#skip(length);
    else if (wireType === fixed64) this.#skip(8);
    else if (wireType === fixed32) this.#skip(4);
    else throw new Error(`a tag has the wire type ${wireType}`);
    return { wireType, bytes, start, end: this.#position };
  }

  /** Returns the low 32 bits. */
  varint(): number {
    let value = 0;
    for (let index = 0; index < varintBytesMax; index += 1) {
      const byte = this.#bytes[this.#position] ?? 0;
      this.#skip(1);
      if (index < 5) value |= (byte & 0x7f) << (7 * index);
      if (byte < 0x80) return value >>> 0;
    }
    throw new Error("a varint is too long");
  }

  /** Returns the position of the group's end tag. */
  #skipGroup(): number {
    let tagStart = this.#position;
    for (let depth = 1; depth > 0; ) {
      tagStart = this.#position;
      const wireType = this.varint() & 7;
      if (wireType === groupStart) depth += 1;
      else if (wireType === groupEnd) depth -= 1;
      else this.value(wireType);
    }
    return tagStart;
  }

  #skip(byteCount: number): void {
    this.#position += byteCount;
    if (this.#position > this.#end) throw new Error("a field exceeds its message");
  }
}
