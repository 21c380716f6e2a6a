/**
 * The id by which a message names its schema: 64 bits, written as 16 hexadecimal digits. Each id has
 * one object, so that a message with nothing but an id allocates nothing for it.
 */

/** The number of the field in `compact/fields.ts`. */
const schemaIdFieldKey = 11;
export const schemaIdByteCount = 8;
/** The key, the length and the id. */
const schemaIdFieldByteCount = 10;

/** When this many ids are known, the tables begin anew. */
const knownMax = 16_384;

/** The fields of a message that has only a schema id. */
export class IdOnlyFields {
  readonly schemaId: string;
  readonly high: number;
  readonly low: number;
  /** As `encodeFields` returns them. */
  readonly encoded: Uint8Array;

  constructor(high: number, low: number) {
    this.schemaId = hexOf(high) + hexOf(low);
    this.high = high;
    this.low = low;
    this.encoded = new Uint8Array(1 + schemaIdFieldByteCount);
    this.encoded.set([schemaIdFieldByteCount, schemaIdFieldKey, schemaIdByteCount]);
    const view = new DataView(this.encoded.buffer);
    view.setInt32(3, high);
    view.setInt32(7, low);
  }
}

const byLow = new Map<number, IdOnlyFields>();
const byText = new Map<string, IdOnlyFields>();
/** Consecutive messages mostly have one schema. */
let lastSent: IdOnlyFields | undefined;
let lastReceived: IdOnlyFields | undefined;

/** @param high The first half of the id, as a signed number. */
export function idFieldsOfWords(high: number, low: number): IdOnlyFields {
  const known = byLow.get(low);
  if (known?.high === high) return known;
  if (byText.size >= knownMax) {
    byLow.clear();
    byText.clear();
  }
  const fields = new IdOnlyFields(high, low);
  byLow.set(low, fields);
  byText.set(fields.schemaId, fields);
  return fields;
}

/** @param at The position of the id's eight bytes. */
export function idFieldsAt(bytes: Uint8Array, at: number): IdOnlyFields {
  const high = wordAt(bytes, at);
  const low = wordAt(bytes, at + 4);
  if (lastReceived?.low !== low || lastReceived.high !== high) {
    lastReceived = idFieldsOfWords(high, low);
  }
  return lastReceived;
}

/** Undefined unless the fields between these positions are only a schema id. */
export function onlyIdIn(bytes: Uint8Array, start: number, end: number): IdOnlyFields | undefined {
  const isOnlyId =
    end - start === schemaIdFieldByteCount &&
    bytes[start] === schemaIdFieldKey &&
    bytes[start + 1] === schemaIdByteCount;
  return isOnlyId ? idFieldsAt(bytes, start + 2) : undefined;
}

/** @param schemaId See `isSchemaId`. */
export function idFieldsOf(schemaId: string): IdOnlyFields {
  if (lastSent?.schemaId !== schemaId) {
    lastSent = byText.get(schemaId) ?? idFieldsOfWords(wordIn(schemaId, 0), wordIn(schemaId, 8));
  }
  return lastSent;
}

function wordIn(schemaId: string, start: number): number {
  return Number.parseInt(schemaId.slice(start, start + 8), 16) | 0;
}

export function isSchemaId(text: unknown): text is string {
  return typeof text === "string" && /^[\da-f]{16}$/.test(text);
}

function wordAt(bytes: Uint8Array, at: number): number {
  let word = 0;
  for (let index = 0; index < 4; index++) word = (word << 8) | (bytes[at + index] ?? 0);
  return word;
}

function hexOf(word: number): string {
  return (word >>> 0).toString(16).padStart(8, "0");
}
