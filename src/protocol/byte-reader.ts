/** Reads bytes, varints and text sequentially from a message. */
import { PeerError } from "../util/errors.ts";
import { decodeUtf8 } from "./utf8.ts";

/** A varint of 2^53-1 has this many bytes. */
const varintBytesMax = 8;
/** ASCII up to this length is joined faster than `TextDecoder` is called, and gives a flat string. */
const shortTextMax = 12;

/** The last result of `repeatedText`. */
let lastText = "";

/** Each method throws a `PeerError` if the message is truncated or the value is malformed. */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#bytes.length;
  }

  /** The index of the next byte. */
  get position(): number {
    return this.#at;
  }

  byte(): number {
    // "as": `skip` has checked the bounds.
    return this.#bytes[this.skip(1)] as number;
  }

  varint(): number {
    let value = 0;
    let unit = 1;
    for (let count = 0; count < varintBytesMax; count++) {
      const byte = this.byte();
      value += (byte & 0x7f) * unit;
      unit *= 0x80;
      if (byte < 0x80 && value <= Number.MAX_SAFE_INTEGER) return value;
    }
    throw new PeerError("a message with an integer above 2^53-1");
  }

  /** A view of `byteCount` bytes. */
  bytes(byteCount: number): Uint8Array {
    const start = this.skip(byteCount);
    return this.#bytes.subarray(start, this.#at);
  }

  /** Reads length-prefixed bytes, and returns a view. */
  block(): Uint8Array {
    return this.bytes(this.varint());
  }

  /** A view of all remaining bytes. */
  rest(): Uint8Array {
    return this.bytes(this.#bytes.length - this.#at);
  }

  /** @param byteCount Default: the length that precedes the text. */
  text(byteCount: number = this.varint()): string {
    const start = this.skip(byteCount);
    let text = "";
    for (let at = start; at < this.#at; at++) {
      // "as": `skip` has checked the bounds.
      const byte = this.#bytes[at] as number;
      if (byte > 0x7f || byteCount > shortTextMax) {
        return textOf(this.#bytes.subarray(start, this.#at));
      }
      text += String.fromCharCode(byte);
    }
    return text;
  }

  /** Like `text`, for one that is usually the same as last time. That needs no decoding and no new hash. */
  repeatedText(): string {
    const byteCount = this.varint();
    if (byteCount === lastText.length && this.#continuesWithAscii(lastText)) this.skip(byteCount);
    else lastText = this.text(byteCount);
    return lastText;
  }

  #continuesWithAscii(text: string): boolean {
    for (let index = 0; index < text.length; index++) {
      const code = text.charCodeAt(index);
      if (code > 0x7f || code !== this.#bytes[this.#at + index]) return false;
    }
    return true;
  }

  /** @returns The position before the skipped bytes. */
  skip(byteCount: number): number {
    const start = this.#at;
    if (byteCount > this.#bytes.length - start) {
      throw new PeerError(`a message of ${this.#bytes.length} bytes that ends too early`, {
        details: { byteCount: this.#bytes.length },
      });
    }
    this.#at = start + byteCount;
    return start;
  }
}

/** @throws {PeerError} if the bytes are not UTF-8. */
export function textOf(bytes: Uint8Array): string {
  try {
    return decodeUtf8(bytes);
  } catch (cause) {
    if (!(cause instanceof TypeError)) throw cause;
    throw new PeerError("a message with text that is not UTF-8", { cause });
  }
}
