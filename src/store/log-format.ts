/** The bytes of a store's file, as described in docs/protocols/store.md. */
// oxlint-disable-next-line import/no-nodejs-modules -- only Node loads this, and Buffer converts short strings fastest
import { Buffer } from "node:buffer";
import { crc32 } from "node:zlib";
import type { LoggedValue } from "./value-log.ts";

/** A new value of a key, or its deletion. */
export type Change = LoggedValue | Pick<LoggedValue, "topic" | "key">;

export interface Header {
  readonly version: number;
  /** Random for each file, so that leftover blocks of another file fail their checksums. */
  readonly salt: number;
}

export interface LogRecord {
  /** The offset of the next record. */
  readonly end: number;
  /** Undefined for a commit mark. */
  readonly change: Change | undefined;
}

export const formatVersion = 1;
export const headerBytes = 20;
export const commitMarkBytes = 13;

const magic = "PLEXO-DB";
const kinds = { put: 1, delete: 2, commitMark: 3 } as const;
/** Added to the kind if topic and key are in UTF-16, because UTF-8 has no lone surrogates. */
const utf16Flag = 0x80;
/** Checksum, length, kind, and the lengths of topic, key and fields. */
const changeHeadBytes = 21;
/** The length and the kind of a commit mark. */
const commitMarkPattern = Uint8Array.of(commitMarkBytes, 0, 0, 0, kinds.commitMark);
/** Encoding this much blocks the event loop for about a millisecond. */
const chunkBytes = 256 * 1024;
const loneSurrogate = /\p{Surrogate}/u;
const beyondAscii = /[\u0080-\uffff]/;

/** `ascii` is a special case of `utf8`, which needs no call to Node. */
type NameEncoding = "ascii" | "utf8" | "utf16le";

/** The length of the record of `change`. */
export function recordBytes(change: Change): number {
  const { topic, key } = change;
  const encoding = encodingOf(change);
  const names =
    encoding === "ascii"
      ? topic.length + key.length
      : Buffer.byteLength(topic, encoding) + Buffer.byteLength(key, encoding);
  const data = "payload" in change ? change.fields.length + change.payload.length : 0;
  return changeHeadBytes + names + data;
}

/** Yields a whole file in chunks. */
export function* encodeFile(values: readonly LoggedValue[], salt: number): Generator<Uint8Array> {
  const header = Buffer.alloc(headerBytes);
  header.write(magic);
  header.writeUInt32LE(formatVersion, 8);
  header.writeUInt32LE(salt, 12);
  header.writeUInt32LE(crc32(header.subarray(0, 16)), 16);
  yield header;
  let offset = headerBytes;
  for (const chunk of encodeChanges(values, salt, offset)) {
    offset += chunk.length;
    yield chunk;
  }
  yield encodeCommitMark(salt, offset);
}

/** Yields the records of `changes` in chunks, for this offset of the file. */
export function* encodeChanges(
  changes: readonly Change[],
  salt: number,
  offset: number,
): Generator<Uint8Array> {
  let chunk = Buffer.alloc(0);
  let length = 0;
  for (const [index, change] of changes.entries()) {
    const byteCount = recordBytes(change);
    if (length + byteCount > chunk.length) {
      if (length > 0) yield chunk.subarray(0, length);
      offset += length;
      length = 0;
      // Enough for the remaining changes, if they are as long as this one.
      const expectedBytes = Math.min(chunkBytes, 2 * byteCount * (changes.length - index));
      chunk = Buffer.alloc(Math.max(byteCount, expectedBytes));
    }
    writeChange(chunk, length, change);
    finishRecord(chunk, length, length + byteCount, salt, offset);
    length += byteCount;
  }
  if (length > 0) yield chunk.subarray(0, length);
}

/** The record which states that all bytes before `offset` are on disk. */
export function encodeCommitMark(salt: number, offset: number): Uint8Array {
  const record = Buffer.alloc(commitMarkBytes);
  record[8] = kinds.commitMark;
  record.writeUInt32LE(salt, 9);
  finishRecord(record, 0, commitMarkBytes, salt, offset);
  return record;
}

/** Consecutive records mostly have one topic. */
let lastAsciiTopic = "";

function encodingOf({ topic, key }: Change): NameEncoding {
  if (topic !== lastAsciiTopic && !beyondAscii.test(topic)) lastAsciiTopic = topic;
  if (topic === lastAsciiTopic && !beyondAscii.test(key)) return "ascii";
  return loneSurrogate.test(key) || loneSurrogate.test(topic) ? "utf16le" : "utf8";
}

/** Writes all but checksum and length. */
function writeChange(chunk: Buffer, start: number, change: Change): void {
  const encoding = encodingOf(change);
  const kind = "payload" in change ? kinds.put : kinds.delete;
  chunk[start + 8] = encoding === "utf16le" ? kind | utf16Flag : kind;
  const topicStart = start + changeHeadBytes;
  const keyStart = writeName(chunk, topicStart, change.topic, encoding);
  const fieldsStart = writeName(chunk, keyStart, change.key, encoding);
  chunk.writeUInt32LE(keyStart - topicStart, start + 9);
  chunk.writeUInt32LE(fieldsStart - keyStart, start + 13);
  if (!("payload" in change)) return;
  const { fields, payload } = change;
  chunk.writeUInt32LE(fields.length, start + 17);
  chunk.set(fields, fieldsStart);
  chunk.set(payload, fieldsStart + fields.length);
}

/** @returns The offset after the name. */
function writeName(chunk: Buffer, start: number, name: string, encoding: NameEncoding): number {
  if (encoding !== "ascii") return start + chunk.write(name, start, encoding);
  for (let index = 0; index < name.length; index++) chunk[start + index] = name.charCodeAt(index);
  return start + name.length;
}

/** Writes length and checksum. @param offset That of the chunk in the file. */
function finishRecord(
  chunk: Buffer,
  start: number,
  end: number,
  salt: number,
  offset: number,
): void {
  chunk.writeUInt32LE(end - start, start + 4);
  const checked = new Uint8Array(chunk.buffer, chunk.byteOffset + start + 4, end - start - 4);
  chunk.writeUInt32LE(checksum(checked, salt, offset + start), start);
}

/** It depends on the offset, so that a copy of a record inside a payload is not a record. */
function checksum(bytes: Uint8Array, salt: number, offset: number): number {
  return crc32(bytes, (salt + offset) >>> 0);
}

/** Decodes the parts of a file. Payloads and fields are views of its bytes. */
export class LogDecoder {
  readonly #bytes: Buffer;
  /** Of `#bytes`, whose getters are slow. */
  readonly #memory: { readonly buffer: ArrayBufferLike; readonly byteOffset: number };
  /** Consecutive records of one topic share its string. */
  #lastTopic = { text: "", start: 0, end: 0, encoding: "utf8" };

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#memory = { buffer: bytes.buffer, byteOffset: bytes.byteOffset };
  }

  /** Returns undefined if the header is damaged. */
  header(): Header | undefined {
    const bytes = this.#bytes;
    if (bytes.length < headerBytes || bytes.toString("latin1", 0, 8) !== magic) return undefined;
    if (bytes.readUInt32LE(16) !== crc32(bytes.subarray(0, 16))) return undefined;
    return { version: bytes.readUInt32LE(8), salt: bytes.readUInt32LE(12) };
  }

  /** Returns undefined unless an intact record begins at `start`. */
  record(start: number, salt: number): LogRecord | undefined {
    const bytes = this.#bytes;
    if (start + commitMarkBytes > bytes.length) return undefined;
    const length = bytes.readUInt32LE(start + 4);
    const end = start + length;
    const kind = bytes.readUInt8(start + 8);
    if (kind === kinds.commitMark) {
      const isIntact = length === commitMarkBytes && this.#hasChecksum(start, end, salt);
      return isIntact ? { end, change: undefined } : undefined;
    }
    const isPut = (kind & ~utf16Flag) === kinds.put;
    if (!isPut && (kind & ~utf16Flag) !== kinds.delete) return undefined;
    if (length < changeHeadBytes || end > bytes.length) return undefined;
    const topicStart = start + changeHeadBytes;
    const keyStart = topicStart + bytes.readUInt32LE(start + 9);
    const fieldsStart = keyStart + bytes.readUInt32LE(start + 13);
    const payloadStart = fieldsStart + bytes.readUInt32LE(start + 17);
    if (payloadStart > end || !this.#hasChecksum(start, end, salt)) return undefined;

    const encoding = kind & utf16Flag ? "utf16le" : "utf8";
    const topic = this.#topicAt(topicStart, keyStart, encoding);
    const key = bytes.toString(encoding, keyStart, fieldsStart);
    if (!isPut) return { end, change: { topic, key } };
    const fields = this.#view(fieldsStart, payloadStart);
    return { end, change: { topic, key, fields, payload: this.#view(payloadStart, end) } };
  }

  #topicAt(start: number, end: number, encoding: "utf8" | "utf16le"): string {
    const bytes = this.#bytes;
    const last = this.#lastTopic;
    let isSame = end - start === last.end - last.start && encoding === last.encoding;
    for (let index = 0; isSame && index < end - start; index++)
      isSame = bytes[start + index] === bytes[last.start + index];
    if (!isSame)
      this.#lastTopic = { text: bytes.toString(encoding, start, end), start, end, encoding };
    return this.#lastTopic.text;
  }

  /** Yields the salt of each intact commit mark that begins at `from` or later. */
  *commitMarkSalts(from: number): Generator<number> {
    const bytes = this.#bytes;
    for (let start = from; ; start++) {
      start = bytes.indexOf(commitMarkPattern, start + 4) - 4;
      if (start < 0 || start + commitMarkBytes > bytes.length) return;
      const salt = bytes.readUInt32LE(start + 9);
      if (this.record(start, salt) !== undefined) yield salt;
    }
  }

  #hasChecksum(start: number, end: number, salt: number): boolean {
    return this.#bytes.readUInt32LE(start) === checksum(this.#view(start + 4, end), salt, start);
  }

  #view(start: number, end: number): Uint8Array {
    return new Uint8Array(this.#memory.buffer, this.#memory.byteOffset + start, end - start);
  }
}
