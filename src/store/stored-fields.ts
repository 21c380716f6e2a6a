/** Reads and writes the fields of the messages in a store. */

import type { RestoredMetadata } from "../plexus/kept/store.ts";
import { ByteReader } from "../protocol/byte-reader.ts";
import { fieldKeys } from "../protocol/compact/fields.ts";
import { varintByteCount, writeVarint } from "../protocol/compact/varint.ts";
import { unknownAgeMs, versionOf } from "../protocol/kept/version.ts";
import { idFieldsAt, schemaIdByteCount } from "../protocol/schema-id.ts";
import { PeerError } from "../util/errors.ts";
import type { LoggedValue } from "./value-log.ts";

/** A clock that is corrected by less still gives the age of a value. */
const stepBackMsMax = 2_000;

/** What the fields of a stored value mean to the plexus that restores it. */
export interface StoredMetadata extends RestoredMetadata {
  /** The option of the neuron that it was sent with. */
  readonly staleAfterMs: number | undefined;
  /** Undefined if its codec had no schema, or plexo 0.4 or earlier has stored it. */
  readonly schemaId: string | undefined;
}

/**
 * Skips the fields that only subscribers need, because decoding their text takes most of the time.
 * @param nowMs The time since 1970.
 * @throws {PeerError} if the fields are malformed.
 */
export function readMetadata({ fields }: LoggedValue, nowMs: number): StoredMetadata {
  let sentAtMs: number | undefined;
  let version: number | undefined;
  let staleAfterMs: number | undefined;
  let isReplaced = false;
  let schemaId: string | undefined;
  const reader = new ByteReader(fields);
  const fieldsEnd = reader.varint() + reader.position;
  while (reader.position < fieldsEnd) {
    const key = reader.varint();
    const end = reader.varint() + reader.position;
    if (key === fieldKeys.sentAt) sentAtMs = reader.varint();
    else if (key === fieldKeys.staleAfter) staleAfterMs = reader.varint();
    else if (key === fieldKeys.version) version = reader.varint();
    else if (key === fieldKeys.replaced) isReplaced = true;
    else if (key === fieldKeys.schemaId && end - reader.position === schemaIdByteCount) {
      schemaId = idFieldsAt(fields, reader.position).schemaId;
    }
    if (reader.position > end) throw new PeerError("a field that ends inside its number");
    reader.skip(end - reader.position);
  }
  const elapsedMs = nowMs - (sentAtMs ?? nowMs);
  // A board without a real-time clock may start in the past.
  const ageMs = elapsedMs < -stepBackMsMax ? unknownAgeMs : Math.max(0, elapsedMs);
  return {
    ageMs,
    version: versionOf({ version, sentAtMs }) ?? 0,
    isReplaced,
    staleAfterMs,
    schemaId,
  };
}

/**
 * Inserts the field `durableId` without decoding the others. Fields that have an id keep it.
 * @param id ASCII text.
 */
export function withDurableId(fields: Uint8Array, id: string): Uint8Array {
  const reader = new ByteReader(fields);
  const oldByteCount = reader.varint();
  const start = reader.position;
  let idStart = start;
  while (!reader.isAtEnd) {
    const key = reader.varint();
    if (key === fieldKeys.durableId) return fields;
    if (key > fieldKeys.durableId) break;
    reader.skip(reader.varint());
    idStart = reader.position;
  }
  const byteCount = oldByteCount + 1 + varintByteCount(id.length) + id.length;
  const bytes = new Uint8Array(varintByteCount(byteCount) + byteCount);
  let at = writeVarint(bytes, 0, byteCount);
  at = copy(fields, start, idStart, bytes, at);
  at = writeVarint(bytes, writeVarint(bytes, at, fieldKeys.durableId), id.length);
  for (let index = 0; index < id.length; index++) bytes[at++] = id.charCodeAt(index);
  copy(fields, idStart, fields.length, bytes, at);
  return bytes;
}

/**
 * Copies without `subarray`, for which V8 would move a short array out of its heap.
 * @returns The offset in `to` after the copy.
 */
function copy(from: Uint8Array, start: number, end: number, to: Uint8Array, at: number): number {
  // "as": the index is within the array.
  for (let index = start; index < end; index++) to[at + index - start] = from[index] as number;
  return at + end - start;
}
