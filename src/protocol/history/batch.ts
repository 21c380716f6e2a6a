/** The request for a range of a history, and its reply. docs/protocols/history.md has the layouts. */
import { PeerError } from "../../util/errors.ts";
import { ByteReader } from "../byte-reader.ts";
import { ByteWriter } from "../byte-writer.ts";
import type { HeldMessage, HistoryBuffer, Section } from "./buffer.ts";

export interface BatchRequest {
  /** The first sequence number. */
  readonly from: number;
  /** The end of the range, exclusive. */
  readonly below: number;
  /** The batch ends with the record that reaches this size. */
  readonly byteCount: number;
}

export interface Batch {
  /** The sender's monotonic clock. */
  readonly nowMs: number;
  /** The end of the requested range, as far as the sender has used its numbers. */
  readonly rangeBelow: number;
  /** The end of the range that this batch covers. */
  readonly below: number;
  /** The end of the part of that range that the sender no longer has. */
  readonly expiredBelow: number;
  readonly messages: readonly HeldMessage[];
}

/** The most that a request can ask for. */
export const requestedBytesMax: number = 256 * 1024;
/** The last record can be as large as a whole history. */
export const batchBytesMax: number = 33 * 1024 * 1024;
/** A record has at least six bytes. */
const messagesMax = Math.ceil(requestedBytesMax / 6);

export function encodeRequest({ from, below, byteCount }: BatchRequest): Uint8Array {
  const writer = new ByteWriter();
  for (const each of [from, below, byteCount]) writer.varint(each);
  return writer.finish();
}

/** @throws {PeerError} if the request is malformed. */
export function decodeRequest(bytes: Uint8Array): BatchRequest {
  const reader = new ByteReader(bytes);
  const [from, below, byteCount] = [reader.varint(), reader.varint(), reader.varint()];
  if (below <= from) throw new PeerError(`a request for the empty range ${from} to ${below - 1}`);
  return { from, below, byteCount: Math.max(1, Math.min(byteCount, requestedBytesMax)) };
}

/** @param nextSequence The first number that the sender has not used. */
export function encodeBatch(
  buffer: HistoryBuffer,
  request: BatchRequest,
  nextSequence: number,
  nowMs: number,
): Uint8Array {
  const { from } = request;
  const rangeBelow = Math.max(from, Math.min(request.below, nextSequence));
  const expiredBelow = Math.max(from, Math.min(expiredBelowIn(buffer, nowMs), rangeBelow));
  const body = new ByteWriter();
  let below = rangeBelow;
  for (const section of buffer.sections) {
    if (section.lastSequence < expiredBelow) continue;
    const byteCount = request.byteCount - body.length;
    const { records, omitted } = select(section, { from: expiredBelow, below, byteCount });
    body.varint(section.schemaIds.length);
    for (const id of section.schemaIds) body.text(id);
    body.block(records);
    if (omitted === undefined) continue;
    below = Math.min(below, omitted);
    break;
  }
  const writer = new ByteWriter(body.length + 32);
  for (const each of [nowMs, rangeBelow, below, expiredBelow]) writer.varint(each);
  writer.bytes(body.finish());
  return writer.finish();
}

/** The buffer discards only whole sections, and only when it gets a message. */
function expiredBelowIn(buffer: HistoryBuffer, nowMs: number): number {
  const oldestMs = nowMs - buffer.historyMs;
  let { expiredBelow } = buffer;
  for (const { lastHeldAtMs, lastSequence, bytes, schemaIds } of buffer.sections) {
    if (lastHeldAtMs < oldestMs) {
      expiredBelow = lastSequence + 1;
      continue;
    }
    const reader = new ByteReader(bytes);
    for (;;) {
      const { heldAtMs, sequence } = readRecord(reader, schemaIds);
      if (heldAtMs >= oldestMs) return expiredBelow;
      expiredBelow = sequence + 1;
    }
  }
  return expiredBelow;
}

/** @returns The requested records of a section, and the number of the first later one in it. */
function select(
  section: Section,
  { from, below, byteCount }: BatchRequest,
): { readonly records: Uint8Array; readonly omitted?: number } {
  const bytes = section.bytes.subarray(0, section.byteCount);
  const reader = new ByteReader(bytes);
  let start = 0;
  while (!reader.isAtEnd) {
    const end = reader.position;
    const { sequence } = readRecord(reader, section.schemaIds);
    if (sequence < from) start = reader.position;
    else if (sequence >= below || end - start >= byteCount)
      return { records: bytes.subarray(start, end), omitted: sequence };
  }
  return { records: bytes.subarray(start) };
}

/**
 * The payloads are views into `bytes`.
 * @throws {PeerError} if the batch is malformed, or is no reply to the request.
 */
export function decodeBatch(bytes: Uint8Array, request: BatchRequest): Batch {
  const reader = new ByteReader(bytes);
  const [nowMs, rangeBelow] = [reader.varint(), reader.varint()];
  const [below, expiredBelow] = [reader.varint(), reader.varint()];
  check(request.from <= expiredBelow && expiredBelow <= below, "an invalid expired range");
  check(below <= rangeBelow && rangeBelow <= request.below, "a range that was not requested");
  check(below > request.from || below === rangeBelow, "an empty range");
  const messages: HeldMessage[] = [];
  let sequenceMin = expiredBelow;
  while (!reader.isAtEnd) {
    const schemaIds = readSchemaIds(reader);
    const records = new ByteReader(reader.block());
    while (!records.isAtEnd) {
      const message = readRecord(records, schemaIds);
      check(sequenceMin <= message.sequence && message.sequence < below, "a misplaced message");
      check(message.heldAtMs <= nowMs && message.sentAtMs <= 8.64e15, "an invalid time");
      check(messages.length < messagesMax, "too many messages");
      messages.push(message);
      sequenceMin = message.sequence + 1;
    }
  }
  return { nowMs, rangeBelow, below, expiredBelow, messages };
}

function readSchemaIds(reader: ByteReader): string[] {
  const length = reader.varint();
  check(length <= messagesMax, "too many schema ids");
  return Array.from({ length }, () => {
    const id = reader.text();
    check(/^[0-9a-f]{16}$/.test(id), "an invalid schema id");
    return id;
  });
}

function readRecord(reader: ByteReader, schemaIds: readonly string[]): HeldMessage {
  const sequence = reader.varint();
  const heldAtMs = reader.varint();
  const queuedMs = reader.varint();
  const sentAtMs = reader.varint();
  const schemaNumber = reader.varint();
  check(schemaNumber <= schemaIds.length, "an unlisted schema");
  const schemaId = schemaNumber === 0 ? undefined : schemaIds[schemaNumber - 1];
  const keyByteCount = reader.varint() - 1;
  const key = keyByteCount < 0 ? undefined : reader.text(keyByteCount);
  return { sequence, heldAtMs, queuedMs, sentAtMs, schemaId, key, payload: reader.block() };
}

function check(isValid: boolean, flaw: string): void {
  if (!isValid) throw new PeerError(`a batch of a history with ${flaw}`);
}
