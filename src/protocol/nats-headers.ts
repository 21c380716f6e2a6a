/**
 * Reads and writes the NATS headers that carry a message's id: the bytes of the id frame
 * (`impulse-id-frame.ts`) in hexadecimal.
 *
 * ```
 * NATS/1.0
 * Plexo-Id: 8899aabbccddeeff000000000000000507
 * Plexo-Topic-Hash: 0badcafe
 * Plexo-Schema: 0123456789abcdef
 * ```
 *
 * An id is unique only within its topic. Other clients copy a message's headers to a message of
 * another topic, to propagate a trace; the hash lets a receiver detect that. A stored message may
 * lack the hash. Only a message of a type with a schema has the third header.
 *
 * In a plain message, these headers are the whole block, which then has one of three lengths and is written and
 * read without creating a string. Source: NATS ADR-4, "NATS Message Headers": a version line, lines
 * of name, colon and value, and an empty line.
 */
import { PeerError } from "../util/errors.ts";
import { fnv1a } from "./hash.ts";
import { impulseIdByteCount } from "./impulse-id-frame.ts";
import { checkId, isId, type Label, sequenceOf } from "./message-id.ts";
import { type IdOnlyFields, idFieldsOfWords } from "./schema-id.ts";
import { decodeUtf8, encodeUtf8 } from "./utf8.ts";

export const idHeaderName = "Plexo-Id";
export const topicHashHeaderName = "Plexo-Topic-Hash";
export const schemaHeaderName = "Plexo-Schema";

/** The first line of a block without a status. */
export const versionLine = "NATS/1.0\r\n";

const digitCount = 2 * impulseIdByteCount;
const hashDigitCount = 8;
const idLines = `${versionLine}${idHeaderName}: ${"0".repeat(digitCount)}\r\n`;
const bareTemplate = encodeUtf8(`${idLines}\r\n`);
const hashLines = `${idLines}${topicHashHeaderName}: ${topicHashTextOf(0)}\r\n`;
const template = encodeUtf8(`${hashLines}\r\n`);
const schemaDigitCount = 16;
const schemaLine = `${schemaHeaderName}: ${"0".repeat(schemaDigitCount)}\r\n`;
const schemaTemplate = encodeUtf8(`${hashLines}${schemaLine}\r\n`);
const schemaAt = schemaTemplate.length - schemaDigitCount - 4;
/** What a schema id adds to a block. */
export const schemaLineByteCount: number = schemaLine.length;
const digitsAt = idLines.length - digitCount - 2;
const hashAt = template.length - hashDigitCount - 4;
/** The length of a block with an id and the hash of its topic. */
export const idBlockByteCount: number = template.length;
/** The length of a block with only an id. */
export const bareIdBlockByteCount: number = bareTemplate.length;

const highUnit = 2 ** 32;
const zero = 0x30;
const lowerA = 0x61;

/** FNV-1a of the topic's UTF-8 bytes, as a signed number of 32 bits. */
export function topicHashOf(topic: string): number {
  return fnv1a(encodeUtf8(topic)) | 0;
}

/** Formats the value of the topic hash header. */
export function topicHashTextOf(topicHash: number): string {
  return (topicHash >>> 0).toString(16).padStart(hashDigitCount, "0");
}

/** Whether `text` equals `topicHashTextOf(topicHash)`, which is slower. */
export function isTextOfHash(text: string, topicHash: number): boolean {
  return text.length === hashDigitCount && wordIn(text, 0, hashDigitCount) === topicHash >>> 0;
}

/**
 * Writes a block with an id, the hash of its topic and perhaps a schema id at `offset`. The caller makes sure that there
 * is room.
 * @param others Further headers, which precede the id.
 * @throws {UsageError} if a part of the id is out of its range.
 */
export function writeIdBlock(
  target: Uint8Array,
  offset: number,
  id: Label,
  topicHash: number,
  schema?: IdOnlyFields,
  others?: HeaderList,
): void {
  checkId(id);
  const { originHigh, originLow, sequence, hops } = id;
  // The other headers overwrite the version line of the shifted block.
  const shifted = others === undefined ? offset : offset + linesByteCount(others);
  target.set(cachedTailOf(topicHash | 0, schema).block, shifted);
  if (others !== undefined) writeLines(target, offset, others);
  const at = shifted + digitsAt;
  writeDigits(target, at, 8, originHigh);
  writeDigits(target, at + 8, 8, originLow);
  writeDigits(target, at + 16, 8, sequence / highUnit);
  writeDigits(target, at + 24, 8, sequence);
  writeDigits(target, at + 32, 2, hops);
}

/** Names and values, in ASCII. */
export type HeaderList = readonly (readonly [string, string])[];

export function linesByteCount(headers: HeaderList): number {
  let byteCount = 0;
  for (const header of headers) byteCount += header[0].length + header[1].length + ": \r\n".length;
  return byteCount;
}

/** Writes the start of a block. */
function writeLines(target: Uint8Array, offset: number, headers: HeaderList): void {
  let at = writeAscii(target, offset, versionLine);
  for (const header of headers) {
    at = writeAscii(target, at, header[0]);
    at = writeAscii(target, at, ": ");
    at = writeAscii(target, at, header[1]);
    at = writeAscii(target, at, "\r\n");
  }
}

/** @returns The position after the text. */
function writeAscii(target: Uint8Array, offset: number, text: string): number {
  const { length } = text;
  for (let index = 0; index < length; index++) target[offset + index] = text.charCodeAt(index);
  return offset + length;
}

/** A received id, with the hash of the topic for which it is valid. */
export interface BoundId extends Label {
  /** Undefined if the block has only the id. */
  readonly topicHash: number | undefined;
  readonly schema?: IdOnlyFields | undefined;
}

/**
 * Reads the block of `byteCount` bytes at `offset`, which may be outside `source`.
 * @returns undefined if the block contains anything but an id, with or without the hash of its
 *   topic and a schema id, or a part of the id is out of its range.
 */
export function readIdBlock(
  source: Uint8Array,
  offset: number,
  byteCount: number,
): BoundId | undefined {
  return readId(source, offset, byteCount, 0);
}

/** Like `readIdBlock`, for a block in which other headers precede the id and the hash. It does not check those. */
export function readFinalId(
  source: Uint8Array,
  offset: number,
  byteCount: number,
): BoundId | undefined {
  for (const length of finalLengths) {
    if (length >= byteCount) continue;
    const id = readId(source, offset + byteCount - length, length, versionLine.length);
    if (id !== undefined) return id;
  }
  return undefined;
}

const finalLengths = [schemaTemplate.length, template.length];

/** How many bytes at the end of a block `readFinalId` has read. */
export function finalByteCountOf({ schema }: BoundId): number {
  return (schema === undefined ? template : schemaTemplate).length - versionLine.length;
}

/** @param start The bytes of the block before this position are ignored. */
function readId(
  source: Uint8Array,
  offset: number,
  byteCount: number,
  start: number,
): BoundId | undefined {
  if (offset < 0 || offset + byteCount > source.length || byteCount < digitsAt) return undefined;
  if (!hasBytes(source, offset, bareTail.view, start, digitsAt)) return undefined;
  const tail = readTail(source, offset, byteCount);
  if (tail === undefined) return undefined;
  const at = offset + digitsAt;
  if (!hasDigits(source, at, digitCount)) return undefined;
  const sequenceHigh = readDigits(source, at + 16, 8) >>> 0;
  const sequenceLow = readDigits(source, at + 24, 8) >>> 0;
  const id = {
    originHigh: readDigits(source, at, 8),
    originLow: readDigits(source, at + 8, 8),
    sequence: sequenceOf(sequenceHigh, sequenceLow),
    hops: readDigits(source, at + 32, 2),
    topicHash: tail.topicHash,
    schema: tail.schema,
  };
  return isId(id) ? id : undefined;
}

/** What follows the digits of the id. It is the same in all messages of a type. */
interface Tail extends Pick<BoundId, "topicHash" | "schema"> {
  /** A whole block with this tail, and zeros for the id. */
  readonly block: Uint8Array;
  readonly view: DataView;
}

function tailOf(topicHash: number | undefined, schema: IdOnlyFields | undefined): Tail {
  if (topicHash === undefined)
    return { topicHash, schema, block: bareTemplate, view: viewOf(bareTemplate) };
  const block = (schema === undefined ? template : schemaTemplate).slice();
  writeDigits(block, hashAt, hashDigitCount, topicHash);
  if (schema !== undefined) {
    writeDigits(block, schemaAt, 8, schema.high);
    writeDigits(block, schemaAt + 8, 8, schema.low);
  }
  return { topicHash, schema, block, view: viewOf(block) };
}

/** The recent tails, by the lowest bits of their topic's hash. */
const tails: (Tail | undefined)[] = Array.from({ length: 1_024 });

function cachedTailOf(topicHash: number, schema: IdOnlyFields | undefined): Tail {
  const slot = topicHash & (tails.length - 1);
  const known = tails[slot];
  if (known?.topicHash === topicHash && known.schema === schema) return known;
  const tail = tailOf(topicHash, schema);
  tails[slot] = tail;
  return tail;
}

const bareTail = tailOf(undefined, undefined);

/** Undefined unless the block ends as one of the three forms does. */
function readTail(source: Uint8Array, offset: number, byteCount: number): Tail | undefined {
  const hasSchema = byteCount === schemaTemplate.length;
  let tail = bareTail;
  if (hasSchema || byteCount === idBlockByteCount) {
    const topicHash = readDigits(source, offset + hashAt, hashDigitCount);
    const known = tails[topicHash & (tails.length - 1)];
    if (known !== undefined && endsAs(known, source, offset, byteCount)) return known;
    const at = offset + schemaAt;
    const schema = hasSchema
      ? idFieldsOfWords(readDigits(source, at, 8), readDigits(source, at + 8, 8))
      : undefined;
    tail = cachedTailOf(topicHash, schema);
  }
  // What was not a digit has become one in the tail, and so differs.
  return endsAs(tail, source, offset, byteCount) ? tail : undefined;
}

function endsAs(
  { block, view }: Tail,
  source: Uint8Array,
  offset: number,
  byteCount: number,
): boolean {
  return (
    block.length === byteCount && hasBytes(source, offset, view, digitsAt + digitCount, byteCount)
  );
}

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}

/** Many blocks are read from one chunk. */
let lastSource = { bytes: bareTemplate, view: bareTail.view };

/** Whether the block at `offset` equals `expected` from `start` to `end`, which are at least 4 apart. */
function hasBytes(
  source: Uint8Array,
  offset: number,
  expected: DataView,
  start: number,
  end: number,
): boolean {
  if (lastSource.bytes !== source) lastSource = { bytes: source, view: viewOf(source) };
  const { view } = lastSource;
  for (let at = start; at < end - 4; at += 4) {
    if (view.getInt32(offset + at, true) !== expected.getInt32(at, true)) return false;
  }
  return view.getInt32(offset + end - 4, true) === expected.getInt32(end - 4, true);
}

function hasDigits(source: Uint8Array, offset: number, count: number): boolean {
  for (let index = 0; index < count; index++) {
    if (valueOf(source[offset + index]) < 0) return false;
  }
  return true;
}

const scratchBlock = new Uint8Array(idBlockByteCount);
const scratchDigits = scratchBlock.subarray(digitsAt, digitsAt + digitCount);

/** Formats the value of the id header, for a block that also has other headers. */
export function idTextOf(id: Label): string {
  writeIdBlock(scratchBlock, 0, id, 0);
  return decodeUtf8(scratchDigits);
}

/** @throws {PeerError} if the value is not an id. */
export function idFromText(text: string): Label {
  if (text.length === digitCount) {
    const [high, low] = [wordIn(text, 0, 8), wordIn(text, 8, 8)];
    const [sequenceHigh, sequenceLow] = [wordIn(text, 16, 8), wordIn(text, 24, 8)];
    const hops = wordIn(text, 32, 2);
    const sequence = sequenceOf(sequenceHigh, sequenceLow);
    const id = { originHigh: high | 0, originLow: low | 0, sequence, hops };
    if (Math.min(high, low, sequenceHigh, sequenceLow, hops) >= 0 && isId(id)) return id;
  }
  throw new PeerError(
    `${idHeaderName} of ${text.length} characters is not an impulse id: expected ${digitCount} digits, ` +
      "an origin that is not 0, and a sequence of at most 2^53-1",
    { details: { header: idHeaderName, length: text.length } },
  );
}

/** Reads digits as an unsigned number; -1 if there is another character. */
function wordIn(text: string, start: number, count: number): number {
  let word = 0;
  for (let at = start; at < start + count; at++) {
    const value = values[text.charCodeAt(at)] ?? -1;
    if (value < 0) return -1;
    word = (word << 4) | value;
  }
  return word >>> 0;
}

/** Writes the lowest bits of `word`, four for each digit. */
function writeDigits(target: Uint8Array, offset: number, count: number, word: number): void {
  // The conversion drops the fraction, and everything above 32 bits.
  let rest = word | 0;
  for (let index = count - 1; index >= 0; index--) {
    const value = rest & 0xf;
    target[offset + index] = value < 10 ? zero + value : lowerA + value - 10;
    rest >>>= 4;
  }
}

/** Reads digits as a signed number of 32 bits. */
function readDigits(source: Uint8Array, offset: number, count: number): number {
  let word = 0;
  for (let index = 0; index < count; index++) word = (word << 4) | valueOf(source[offset + index]);
  return word;
}

/** The value of each character; -1 if it is not a lower-case digit. */
const values = Int8Array.from({ length: 256 }, (_, character) =>
  "0123456789abcdef".indexOf(String.fromCharCode(character)),
);

function valueOf(character = 0): number {
  return values[character] as number;
}
