/**
 * ShortArrivals: reads short messages from the received bytes, before the client library does.
 *
 * For each message the library makes a view of every word in its first line, and more of the rest.
 * For a short message that costs more than everything else. This class reads messages that arrived
 * whole and have no header but their id, and leaves the rest to the library. Source: NATS client
 * protocol, "HMSG": subject, number of the subscription, length of the headers, length of headers
 * and payload, end of the line; then headers and payload, and another end of the line.
 */
import { type BoundId, readIdBlock } from "../../protocol/nats-headers.ts";
import type { Received } from "./headers.ts";
import type { LibraryReader } from "./library-internals.ts";

const utf8 = new TextDecoder();
const begin = new TextEncoder().encode("HMSG ");
const space = 0x20;
const zero = 0x30;
const carriageReturn = 0x0d;
const lineFeed = 0x0a;

/**
 * A short message takes the library at most this many lines to finish. A long one may take more.
 */
const linesMax = 8;

export class ShortArrivals {
  readonly #library: LibraryReader;
  #chunk: Uint8Array = new Uint8Array(0);
  /** The position up to which the chunk is read. */
  #at = 0;

  constructor(library: LibraryReader) {
    this.#library = library;
  }

  /** Takes received bytes, which may begin and end anywhere. */
  read(received: Buffer): void {
    // Views of a Buffer cost twice as much.
    this.#chunk = new Uint8Array(received.buffer, received.byteOffset, received.length);
    let end = this.#endBegun(received);
    while (end < received.length) {
      const start = end;
      end = this.#readMessage(start);
      if (end > start) continue;
      this.#library.parse(received.subarray(start));
      return;
    }
  }

  /**
   * Lets the library finish, line by line, a message that it has begun.
   * @returns The position after it.
   */
  #endBegun(received: Buffer): number {
    let end = 0;
    for (let count = 1; end < received.length && !this.#library.isBetween(); count++) {
      const start = end;
      const lineEnd = count > linesMax ? -1 : received.indexOf(lineFeed, start);
      end = lineEnd < 0 ? received.length : lineEnd + 1;
      this.#library.parse(received.subarray(start, end));
    }
    return end;
  }

  /** Reads the message at `start`. @returns Its end, or `start` if the library has to read it. */
  #readMessage(start: number): number {
    const chunk = this.#chunk;
    for (let index = 0; index < begin.length; index++) {
      if (chunk[start + index] !== begin[index]) return start;
    }
    const subjectAt = start + begin.length;
    this.#at = subjectAt;
    while (this.#at < chunk.length && chunk[this.#at] !== space) this.#at++;
    this.#at += 1;
    const subscription = this.#readNumber(space);
    const headersByteCount = this.#readNumber(space);
    // A reply subject would stand here, and is not a number.
    if (headersByteCount < 0) return start;
    const byteCount = this.#readNumber(carriageReturn);
    const headersAt = this.#at + 1;
    const payloadAt = headersAt + headersByteCount;
    const payloadEnd = headersAt + byteCount;
    const end = payloadEnd + 2;
    if (payloadEnd < payloadAt || end > chunk.length) return start;
    const id = readIdBlock(chunk, headersAt, headersByteCount);
    const callback = this.#library.callbackOf(subscription);
    if (id === undefined || callback === undefined) return start;
    const { buffer, byteOffset } = chunk;
    const payload = new Uint8Array(buffer, byteOffset + payloadAt, payloadEnd - payloadAt);
    callback(null, new ShortArrival(payload, id, chunk, subjectAt));
    return end;
  }

  /** Reads a number and the `delimiter` after it; returns -1 if there is none. */
  #readNumber(delimiter: number): number {
    const chunk = this.#chunk;
    let value = 0;
    for (let at = this.#at; at < chunk.length; at++) {
      const character = chunk[at] as number;
      if (character === delimiter) {
        this.#at = at + 1;
        return value;
      }
      const digit = character - zero;
      if (digit < 0 || digit > 9) return -1;
      value = value * 10 + digit;
    }
    return -1;
  }
}

class ShortArrival implements Received {
  readonly data: Uint8Array;
  readonly id: BoundId;
  readonly #chunk: Uint8Array;
  readonly #subjectAt: number;

  constructor(data: Uint8Array, id: BoundId, chunk: Uint8Array, subjectAt: number) {
    this.data = data;
    this.id = id;
    this.#chunk = chunk;
    this.#subjectAt = subjectAt;
  }

  /** Made only when read: a subscription to one topic never does. */
  get subject(): string {
    const end = this.#chunk.indexOf(space, this.#subjectAt);
    return utf8.decode(this.#chunk.subarray(this.#subjectAt, end));
  }
}
