/** A slab of encoded messages of one type, oldest first. Written bytes never change. */

import type { MessageEvent } from "plexo/monitor";
import type { Format } from "./schemas.ts";
import type { Source } from "./source.ts";

/** The position of a value that is older than another sender's value of its key. */
export interface Placement {
  readonly olderThan: string;
  /** Takes the place of its serial number when values are compared. */
  readonly rank: number;
}

/** A message as it is read from the history. */
export interface StoredMessage {
  /** Its position among all events of the history. */
  readonly serial: number;
  readonly timeMs: number;
  readonly source: Source;
  readonly format: Format;
  readonly role: MessageEvent["role"];
  readonly sequence: number | undefined;
  readonly sentAtMs: number | undefined;
  /** Present if it was late. */
  readonly ageMs?: number | undefined;
  readonly placement: Placement | undefined;
  /** Only the beginning, if it is shorter than `byteCount`. */
  readonly payload: Uint8Array;
  readonly byteCount: number;
}

const roles = ["message", "snapshot", "request", "reply"] as const;
/** The offsets of the fields in a record. Absent numbers are stored as NaN. */
const at = {
  serial: 0,
  time: 8,
  sequence: 16,
  sentAt: 24,
  bytes: 32,
  stored: 36,
  slot: 40,
  role: 42,
  format: 43,
};
export const headerBytes = 45;

export class Chunk {
  readonly firstMs: number;
  /** The sources of its messages. A record holds an index into this list, its slot. */
  readonly sources: Source[] = [];
  /** What the pool was charged for it. */
  chargedBytes = 0;
  count = 0;
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  /** The formats of its messages. A record holds an index into this list. */
  readonly #formats: Format[] = [];
  #end = 0;
  /** By offset. Few messages have one. */
  #placements: Map<number, Placement> | undefined;
  #ages: Map<number, number> | undefined;
  /** The offsets of messages that have arrived after a newer value of their source. */
  #outdated: Set<number> | undefined;

  constructor(byteCount: number, firstMs: number) {
    // Filling it with zeros would be wasted: only written bytes are read.
    const { buffer } = Buffer.allocUnsafeSlow(byteCount);
    this.#bytes = new Uint8Array(buffer);
    this.#view = new DataView(buffer);
    this.firstMs = firstMs;
  }

  fits(payload: Uint8Array): boolean {
    return this.#end + headerBytes + payload.length <= this.#bytes.length;
  }

  /**
   * @param payload The part of the event's payload that is stored.
   * @returns The offset of the record.
   */
  add(
    event: MessageEvent,
    serial: number,
    slot: number,
    format: Format,
    payload: Uint8Array,
  ): number {
    const view = this.#view;
    const start = this.#end;
    view.setFloat64(start + at.serial, serial, true);
    view.setFloat64(start + at.time, event.timeMs, true);
    view.setFloat64(start + at.sequence, event.sequence ?? Number.NaN, true);
    view.setFloat64(start + at.sentAt, event.sentAtMs ?? Number.NaN, true);
    view.setUint32(start + at.bytes, event.payload.length, true);
    view.setUint32(start + at.stored, payload.length, true);
    view.setUint16(start + at.slot, slot, true);
    view.setUint8(start + at.role, roles.indexOf(event.role));
    const known = this.#formats.lastIndexOf(format);
    view.setUint16(start + at.format, known >= 0 ? known : this.#formats.push(format) - 1, true);
    this.#bytes.set(payload, start + headerBytes);
    this.#end = start + headerBytes + payload.length;
    this.count += 1;
    return start;
  }

  place(start: number, placement: Placement): void {
    this.#placements ??= new Map();
    this.#placements.set(start, placement);
  }

  setAge(start: number, ageMs: number): void {
    this.#ages ??= new Map();
    this.#ages.set(start, ageMs);
  }

  setOutdated(start: number): void {
    this.#outdated ??= new Set();
    this.#outdated.add(start);
  }

  isOutdated(start: number): boolean {
    return this.#outdated?.has(start) === true;
  }

  /** Returns the offsets of the records up to `toMs`; with `sources`, only of theirs. */
  offsets(toMs: number, sources?: readonly Source[]): number[] {
    const offsets: number[] = [];
    const view = this.#view;
    for (let start = 0; start < this.#end; ) {
      if (view.getFloat64(start + at.time, true) > toMs) break;
      if (sources === undefined || sources.includes(this.sourceAt(start))) offsets.push(start);
      start += headerBytes + view.getUint32(start + at.stored, true);
    }
    return offsets;
  }

  sourceAt(start: number): Source {
    // "as": `add` is given only slots of this chunk.
    return this.sources[this.#view.getUint16(start + at.slot, true)] as Source;
  }

  /** The payload of the result is a view into this chunk. */
  read(start: number): StoredMessage {
    const view = this.#view;
    const sequence = view.getFloat64(start + at.sequence, true);
    const sentAtMs = view.getFloat64(start + at.sentAt, true);
    const body = start + headerBytes;
    return {
      serial: view.getFloat64(start + at.serial, true),
      timeMs: view.getFloat64(start + at.time, true),
      source: this.sourceAt(start),
      // "as": `add` has stored it.
      format: this.#formats[view.getUint16(start + at.format, true)] as Format,
      role: roles[view.getUint8(start + at.role)] ?? "message",
      sequence: Number.isNaN(sequence) ? undefined : sequence,
      sentAtMs: Number.isNaN(sentAtMs) ? undefined : sentAtMs,
      ageMs: this.#ages?.get(start),
      placement: this.#placements?.get(start),
      payload: this.#bytes.subarray(body, body + view.getUint32(start + at.stored, true)),
      byteCount: view.getUint32(start + at.bytes, true),
    };
  }
}
