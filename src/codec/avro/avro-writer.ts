/** Writes Avro's primitive values into a payload. Source: Avro 1.12, "Binary Encoding". */
import { Buffer } from "node:buffer";
import { CodecError } from "../../util/errors.ts";
import { describe } from "../../util/text/describe-value.ts";
import type { ValuePath } from "../data/value-path.ts";
import { isWellFormed } from "../data/well-formed.ts";
import { writeFloat32, writeFloat64 } from "./floats.ts";

const initialBytes = 1_024;
/** A buffer that has grown beyond this is not kept for the next message. */
const bytesKeptMax = 65_536;
/** Up to this length, the length prefix takes one byte. */
const shortTextMax = 63;

/**
 * The reusable buffer; undefined while in use, because a getter in a value may encode another
 * message.
 */
let spare: Uint8Array | undefined;
const encoder = new TextEncoder();

export class AvroWriter {
  /** The current position in the value. */
  readonly place: ValuePath;
  #bytes: Uint8Array;
  #at = 0;

  constructor(place: ValuePath) {
    this.place = place;
    this.#bytes = spare ?? new Uint8Array(initialBytes);
    spare = undefined;
  }

  /** Returns a copy of what was written. Nothing may be written afterwards. */
  finish(): Uint8Array {
    if (this.#bytes.length <= bytesKeptMax) spare = this.#bytes;
    return this.#bytes.slice(0, this.#at);
  }

  byte(byte: number): void {
    this.#reserve(1);
    this.#bytes[this.#at++] = byte;
  }

  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#at);
    this.#at += bytes.length;
  }

  float(number: number): void {
    this.#reserve(4);
    writeFloat32(this.#bytes, this.#at, number);
    this.#at += 4;
  }

  double(number: number): void {
    this.#reserve(8);
    writeFloat64(this.#bytes, this.#at, number);
    this.#at += 8;
  }

  /** Writes a safe integer as a zigzag varint: seven bits per byte, least significant first. */
  integer(number: number): void {
    if (number !== (number | 0)) {
      this.bigint(BigInt(number));
      return;
    }
    this.#reserve(5);
    let rest = ((number << 1) ^ (number >> 31)) >>> 0;
    while (rest > 0x7f) {
      this.#bytes[this.#at++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    this.#bytes[this.#at++] = rest;
  }

  /** Writes any 64-bit integer as a zigzag varint. */
  bigint(number: bigint): void {
    this.#reserve(10);
    let rest = BigInt.asUintN(64, (number << 1n) ^ (number >> 63n));
    while (rest > 0x7fn) {
      this.#bytes[this.#at++] = Number(rest & 0x7fn) | 0x80;
      rest >>= 7n;
    }
    this.#bytes[this.#at++] = Number(rest);
  }

  text(text: string): void {
    if (text.length <= shortTextMax && this.#ascii(text)) return;
    if (!isWellFormed(text)) throw new CodecError(`${describe(text)} has half a surrogate pair`);
    const byteCount = Buffer.byteLength(text);
    this.integer(byteCount);
    this.#reserve(byteCount);
    encoder.encodeInto(text, this.#bytes.subarray(this.#at));
    this.#at += byteCount;
  }

  /** Writes a short string if it is ASCII, which is faster than calling Node's encoder. */
  #ascii(text: string): boolean {
    this.#reserve(1 + text.length);
    let at = this.#at;
    this.#bytes[at++] = text.length * 2;
    for (let index = 0; index < text.length; index += 1) {
      const unit = text.charCodeAt(index);
      if (unit > 0x7f) return false;
      this.#bytes[at++] = unit;
    }
    this.#at = at;
    return true;
  }

  #reserve(byteCount: number): void {
    const byteCountNeeded = this.#at + byteCount;
    if (byteCountNeeded <= this.#bytes.length) return;
    const larger = new Uint8Array(Math.max(byteCountNeeded, this.#bytes.length * 2));
    larger.set(this.#bytes.subarray(0, this.#at));
    this.#bytes = larger;
  }
}
