/** Reads Avro's primitive values from a payload. Source: Avro 1.12, "Binary Encoding". */

import { Buffer, isUtf8 } from "node:buffer";
import { CodecError } from "../../util/errors.ts";
import { bytesCost, objectCost } from "../../util/value-budget.ts";
import type { ValuePath } from "../data/value-path.ts";
import type { RecordObserver } from "../record-rules.ts";
import { readFloat32, readFloat64 } from "./floats.ts";

/**
 * Limits zero-length elements, such as null: a payload may have this many more elements than bytes.
 */
const emptyElementCountMax = 10_000;
/** Limits zero-length fields: records of such records can describe billions of them. */
const fieldsPerElementMax = 100;
/** Longer strings are decoded by Node. */
const shortTextMax = 12;

export class AvroReader {
  /** Gets each record, with the name that the writer has for it, without a namespace. */
  observe: RecordObserver<string | undefined> | undefined;
  /** The current position in the value. */
  readonly place: ValuePath;
  readonly #bytes: Uint8Array;
  /** The index of the next byte. */
  at = 0;
  #elementCount = 0;
  #fieldCount = 0;

  constructor(bytes: Uint8Array, place: ValuePath) {
    this.place = place;
    this.#bytes = bytes;
  }

  /** @throws {CodecError} if unread bytes remain. */
  end(): void {
    if (this.at < this.#bytes.length) throw this.refusal("more data follows its end");
  }

  boolean(): boolean {
    const byte = this.#bytes[this.#skip(1)];
    if (byte !== 0 && byte !== 1) throw this.refusal("a boolean that is neither 0 nor 1");
    return byte === 1;
  }

  float(): number {
    return readFloat32(this.#bytes, this.#skip(4));
  }

  double(): number {
    return readFloat64(this.#bytes, this.#skip(8));
  }

  int(): number {
    const number = this.integer();
    if (number !== (number | 0)) throw this.refusal("an int of more than 32 bits");
    return number;
  }

  /** Reads a 64-bit integer, which must be a safe integer. */
  long(): number {
    const start = this.at;
    const number = this.integer();
    if (Number.isSafeInteger(number)) return number;
    this.at = start;
    throw this.refusal(`no number holds ${this.bigint()}; set int64: "bigint"`);
  }

  /** Reads a 64-bit integer as the nearest double. */
  integer(): number {
    const first = this.#bytes[this.at];
    if (first !== undefined && first < 0x80) {
      this.at += 1;
      return (first >>> 1) ^ -(first & 1);
    }
    const start = this.at;
    let number = 0;
    // Up to seven bytes hold 49 bits, so nothing is rounded.
    for (let scale = 1; scale < 2 ** 49; scale *= 128) {
      const byte = this.#next();
      number += (byte & 0x7f) * scale;
      if (byte < 0x80) return number % 2 === 0 ? number / 2 : -(number + 1) / 2;
    }
    this.at = start;
    return Number(this.bigint());
  }

  /** Reads a 64-bit zigzag varint: seven bits per byte, least significant first. */
  bigint(): bigint {
    let number = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.#next();
      number |= BigInt(byte & 0x7f) << shift;
      if (byte >= 0x80) continue;
      if (number >= 2n ** 64n) break;
      return (number >> 1n) ^ -(number & 1n);
    }
    throw this.refusal("a number that is too long");
  }

  text(): string {
    const length = this.integer();
    const start = this.#skip(length);
    const text = length <= shortTextMax ? this.#ascii(start) : undefined;
    if (text !== undefined) return text;
    const bytes = this.#bytes.subarray(start, this.at);
    if (isUtf8(bytes)) return Buffer.from(bytes.buffer, bytes.byteOffset, length).toString();
    throw this.refusal("text that is not UTF-8");
  }

  /**
   * Decodes from `start` to the current position if all bytes are ASCII. For short strings this
   * beats Node's decoder.
   */
  #ascii(start: number): string | undefined {
    let text = "";
    for (let index = start; index < this.at; index += 1) {
      // "!": the caller has checked the bounds.
      const byte = this.#bytes[index]!;
      if (byte > 0x7f) return undefined;
      text += String.fromCharCode(byte);
    }
    return text;
  }

  /** Returns a copy. */
  bytes(length: number = this.integer()): Uint8Array {
    const start = this.#skip(length);
    this.place.budget.spend(bytesCost - 1);
    return Uint8Array.from(this.#bytes.subarray(start, this.at));
  }

  /** The index of one of `count` choices. */
  choice(count: number): number {
    const index = this.integer();
    if (index < 0 || index >= count) throw this.refusal(`choice ${index} of ${count}`);
    return index;
  }

  /**
   * Elements come in blocks, each with a count. A negative count is followed by the size of the
   * block.
   */
  elements(read: () => void): void {
    this.place.descend();
    this.place.budget.spend(objectCost - 1);
    for (let count = this.integer(); count !== 0; count = this.integer()) {
      const size = count < 0 ? this.integer() : undefined;
      const start = this.at;
      count = Math.abs(count);
      this.#elementCount += count;
      if (this.#elementCount > this.#bytes.length + emptyElementCountMax) {
        throw this.refusal(`${count} elements, for which it is too short`);
      }
      this.place.budget.spend(count);
      for (let left = count; left > 0; left -= 1) read();
      if (size !== undefined && this.at !== start + size) {
        throw this.refusal(`a block of ${this.at - start} bytes that announces ${size}`);
      }
    }
    this.place.ascend();
  }

  /** @throws {CodecError} if the payload is too short for so many fields. */
  countFields(count: number): void {
    this.#fieldCount += count;
    if (this.#fieldCount > (this.#bytes.length + emptyElementCountMax) * fieldsPerElementMax) {
      throw this.refusal("more fields than its length allows");
    }
  }

  refusal(reason: string): CodecError {
    return new CodecError(`at byte ${this.at}: ${reason}`);
  }

  #next(): number {
    const byte = this.#bytes[this.at++];
    if (byte === undefined) throw this.refusal("cut short");
    return byte;
  }

  /** @returns The previous position. */
  #skip(count: number): number {
    const start = this.at;
    if (count < 0 || start + count > this.#bytes.length) throw this.refusal("cut short");
    this.at = start + count;
    return start;
  }
}
