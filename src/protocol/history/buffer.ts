/** Holds the recent messages of one topic as packed records, because an object for each would cost more than a reading. */
import { writeVarint } from "../compact/varint.ts";
import { encodeUtf8 } from "../utf8.ts";

export interface HeldMessage {
  readonly sequence: number;
  /** Whole milliseconds of the sender's monotonic clock. */
  readonly heldAtMs: number;
  /** Whole milliseconds that it had waited at a client before that. */
  readonly queuedMs: number;
  /** Whole milliseconds since 1970, by the sender's clock. */
  readonly sentAtMs: number;
  readonly schemaId: string | undefined;
  readonly key: string | undefined;
  readonly payload: Uint8Array;
}

/** Consecutive records, in the layout of docs/protocols/history.md. */
export interface Section {
  /** Records refer to these by position. */
  readonly schemaIds: string[];
  bytes: Uint8Array;
  byteCount: number;
  messageCount: number;
  lastSequence: number;
  lastHeldAtMs: number;
}

/** Enough for a day of one reading a second, with 350 bytes each. */
const historyBytesMax: number = 32 * 1024 * 1024;
/** A section ends when it has reached both minimums, which spread its own cost, or the maximum. */
const sectionLimits = { bytesMin: 16 * 1024, messagesMin: 32, bytesMax: 1024 * 1024 } as const;
/** Seven varints. */
const headBytesMax = 7 * 8;

export class HistoryBuffer {
  historyMs: number;
  readonly bytesMax: number = historyBytesMax;
  /** Oldest first. The first may still contain messages that are too old. */
  readonly sections: Section[] = [];
  /** Messages with a lower sequence number have been discarded, or were never held. */
  expiredBelow = 0;
  /** -1 before the first message. */
  lastSequence = -1;
  #byteCount = 0;

  constructor(historyMs: number) {
    this.historyMs = historyMs;
  }

  /**
   * Copies a message, whose sequence number must be above all earlier ones.
   * @returns True if the byte limit has displaced messages before their time.
   */
  add(message: HeldMessage): boolean {
    let section = this.sections.at(-1);
    if (section === undefined || isFull(section)) {
      section = emptySection();
      this.sections.push(section);
    }
    this.#byteCount += append(section, message);
    this.lastSequence = message.sequence;
    if (isFull(section)) section.bytes = section.bytes.slice(0, section.byteCount);
    return this.#trim(message.heldAtMs);
  }

  #trim(nowMs: number): boolean {
    let hasDisplaced = false;
    for (let oldest = this.sections[0]; oldest !== undefined; oldest = this.sections[0]) {
      const isRecent = nowMs - oldest.lastHeldAtMs <= this.historyMs;
      if (isRecent && this.#byteCount <= this.bytesMax) break;
      hasDisplaced ||= isRecent;
      this.sections.shift();
      this.#byteCount -= oldest.byteCount;
      this.expiredBelow = oldest.lastSequence + 1;
    }
    return hasDisplaced;
  }
}

function emptySection(): Section {
  const bytes = new Uint8Array(0);
  return { schemaIds: [], bytes, byteCount: 0, messageCount: 0, lastSequence: 0, lastHeldAtMs: 0 };
}

function isFull({ byteCount, messageCount }: Section): boolean {
  const { bytesMin, messagesMin, bytesMax } = sectionLimits;
  return byteCount >= (messageCount >= messagesMin ? bytesMin : bytesMax);
}

/** @returns The length of the record. */
function append(section: Section, message: HeldMessage): number {
  const { sequence, heldAtMs, queuedMs, sentAtMs, schemaId, payload } = message;
  const { schemaIds, byteCount: start } = section;
  if (schemaId !== undefined && !schemaIds.includes(schemaId)) schemaIds.push(schemaId);
  const key = message.key === undefined ? undefined : encodeUtf8(message.key);
  const bytes = reserve(section, headBytesMax + (key?.length ?? 0) + payload.length);
  let at = writeVarint(bytes, start, sequence);
  at = writeVarint(bytes, at, heldAtMs);
  at = writeVarint(bytes, at, queuedMs);
  at = writeVarint(bytes, at, sentAtMs);
  at = writeVarint(bytes, at, schemaId === undefined ? 0 : schemaIds.indexOf(schemaId) + 1);
  at = writeVarint(bytes, at, key === undefined ? 0 : key.length + 1);
  if (key !== undefined) bytes.set(key, at);
  at = writeVarint(bytes, at + (key?.length ?? 0), payload.length);
  bytes.set(payload, at);
  section.byteCount = at + payload.length;
  section.messageCount += 1;
  section.lastSequence = sequence;
  section.lastHeldAtMs = heldAtMs;
  return section.byteCount - start;
}

function reserve(section: Section, byteCount: number): Uint8Array {
  const { bytes } = section;
  if (section.byteCount + byteCount <= bytes.length) return bytes;
  section.bytes = new Uint8Array(2 * section.byteCount + byteCount);
  section.bytes.set(bytes.subarray(0, section.byteCount));
  return section.bytes;
}
