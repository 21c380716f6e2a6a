/**
 * A fast path that parses short incoming messages before the client library sees the bytes.
 *
 * For each message, the library allocates a view of every word in the first line, and more views
 * for the rest. That dominates the cost of a short message. This parser handles messages that
 * arrived whole, have an id among their headers and no reply subject. It leaves all others to the
 * library.
 *
 * Source: NATS client protocol, "HMSG": subject, subscription id, header length, length of headers
 * and payload, CRLF; then headers, payload and CRLF.
 */
import {
  type BoundId,
  finalByteCountOf,
  idHeaderName,
  readFinalId,
  readIdBlock,
  schemaHeaderName,
  topicHashHeaderName,
  versionLine,
} from "../../protocol/nats-headers.ts";
import type { HeaderFields } from "../shared/marks.ts";
import { fieldNameOf, type ReceivedMessage } from "./headers.ts";
import type { LibraryParser } from "./library-internals.ts";

const utf8 = new TextDecoder();
const opcode = new TextEncoder().encode("HMSG ");
const space = 0x20;
const zero = 0x30;
const carriageReturn = 0x0d;
const lineFeed = 0x0a;

/**
 * The library needs at most this many lines to finish a short message. A long one may need more.
 */
const linesMax = 24;

const blockBytesMax = 8 * 1024;
/** The lines of a header block without a status, in printable ASCII. Source: NATS ADR-4. */
const regularLines = /^NATS\/1\.0\r\n(?:[!-9;-~]+:[ -~]*\r\n)+$/;

export class ShortMessageParser {
  readonly #library: LibraryParser;
  #chunk: Uint8Array = new Uint8Array(0);
  /** The read position in the chunk. */
  #at = 0;

  constructor(library: LibraryParser) {
    this.#library = library;
  }

  /** Parses received bytes, which need not be aligned with messages. */
  read(received: Buffer): void {
    // Views of a Buffer cost twice as much.
    this.#chunk = new Uint8Array(received.buffer, received.byteOffset, received.length);
    let end = this.#finishPartial(received);
    while (end < received.length) {
      const start = end;
      end = this.#readMessage(received, start);
      if (end > start) continue;
      this.#library.parse(received.subarray(start));
      return;
    }
  }

  /**
   * Feeds the library line by line until it has finished a partly parsed message.
   * @returns The position after it.
   */
  #finishPartial(received: Buffer): number {
    let end = 0;
    for (let count = 1; end < received.length && !this.#library.isBetweenMessages(); count++) {
      const start = end;
      const lineEnd = count > linesMax ? -1 : received.indexOf(lineFeed, start);
      end = lineEnd < 0 ? received.length : lineEnd + 1;
      this.#library.parse(received.subarray(start, end));
    }
    return end;
  }

  /** Reads the message at `start`. @returns Its end, or `start` if the library has to read it. */
  #readMessage(received: Buffer, start: number): number {
    const chunk = this.#chunk;
    for (let index = 0; index < opcode.length; index++) {
      if (chunk[start + index] !== opcode[index]) return start;
    }
    const subjectAt = start + opcode.length;
    this.#at = subjectAt;
    while (this.#at < chunk.length && chunk[this.#at] !== space) this.#at++;
    this.#at += 1;
    const subscription = this.#readNumber(space);
    const headersByteCount = this.#readNumber(space);
    // A reply subject would be in this position, and is not a number.
    if (headersByteCount < 0) return start;
    const byteCount = this.#readNumber(carriageReturn);
    const headersAt = this.#at + 1;
    const payloadAt = headersAt + headersByteCount;
    const payloadEnd = headersAt + byteCount;
    const end = payloadEnd + 2;
    if (payloadEnd < payloadAt || end > chunk.length) return start;
    const callback = this.#library.callbackOf(subscription);
    if (callback === undefined || headersByteCount > blockBytesMax) return start;
    let id = readIdBlock(chunk, headersAt, headersByteCount);
    let fields: HeaderFields | undefined;
    if (id === undefined) {
      if (chunk[payloadAt - 2] !== carriageReturn || chunk[payloadAt - 1] !== lineFeed)
        return start;
      id = readFinalId(chunk, headersAt, headersByteCount);
      const linesEnd = payloadAt - (id === undefined ? 2 : finalByteCountOf(id));
      fields = readFields(received.toString("latin1", headersAt, linesEnd), id);
      if (fields === undefined) return start;
    }
    const { buffer, byteOffset } = chunk;
    const payload = new Uint8Array(buffer, byteOffset + payloadAt, payloadEnd - payloadAt);
    callback(null, new ShortMessage(payload, id, fields, chunk, subjectAt));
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

/**
 * @param id What follows the lines in their block, if anything.
 * @returns Undefined if the block is irregular, has no id, or repeats a header that plexo reads.
 */
function readFields(lines: string, id: BoundId | undefined): HeaderFields | undefined {
  if (!regularLines.test(lines)) return undefined;
  const fields: Record<string, string | undefined> = {};
  fields[schemaHeaderName] = id?.schema?.schemaId;
  for (let at = versionLine.length; at < lines.length; ) {
    const colonAt = lines.indexOf(":", at);
    const end = lines.indexOf("\r", colonAt);
    const name = fieldNameOf(lines.slice(at, colonAt));
    at = end + 2;
    if (name === undefined) continue;
    if (fields[name] !== undefined) return undefined;
    fields[name] = lines.slice(colonAt + 1, end).trim();
  }
  if (id === undefined) return fields[idHeaderName] ? fields : undefined;
  return (fields[idHeaderName] ?? fields[topicHashHeaderName]) === undefined ? fields : undefined;
}

class ShortMessage implements ReceivedMessage {
  readonly data: Uint8Array;
  readonly id: BoundId | undefined;
  readonly fields: HeaderFields | undefined;
  readonly #chunk: Uint8Array;
  readonly #subjectAt: number;

  constructor(
    data: Uint8Array,
    id: BoundId | undefined,
    fields: HeaderFields | undefined,
    chunk: Uint8Array,
    subjectAt: number,
  ) {
    this.data = data;
    this.id = id;
    this.fields = fields;
    this.#chunk = chunk;
    this.#subjectAt = subjectAt;
  }

  /** Decoded on demand: a subscription to a plain topic never reads it. */
  get subject(): string {
    const end = this.#chunk.indexOf(space, this.#subjectAt);
    return utf8.decode(this.#chunk.subarray(this.#subjectAt, end));
  }
}
