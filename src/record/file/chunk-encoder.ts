/**
 * Builds the records of one chunk, and its message indexes. The chunk builder of @mcap/core takes no
 * private records, and needs several BigInts for each message.
 */
import { idOfSchema } from "../../core/schema-identity.ts";
import type { MessageEvent } from "../../inspect/monitor/events.ts";
import { bytesOfJson, getTime, setTime, setUint64, timeMsMax, viewOf } from "./bytes.ts";
import {
  detailFlags,
  lateFlags,
  messageHeaderBytes,
  opcodes,
  overflowChannelId,
  prefixBytes,
  roles,
} from "./layout.ts";

/** A chunk is closed when it has this size. */
export const chunkBytes: number = 1024 * 1024;
const capacityBytes = chunkBytes + 64 * 1024;
const indexHeaderBytes = prefixBytes + 6;
const indexEntryBytes = 16;

export class ChunkEncoder {
  firstMs = 0;
  lastMs = 0;
  #bytes = new Uint8Array(capacityBytes);
  #view = viewOf(this.#bytes);
  #length = 0;
  #messageCount = 0;
  /** The offsets of the message records, by channel. */
  readonly #offsets = new Map<number, number[]>();
  readonly #texts = new Map<string | undefined, number>();
  readonly #scratch = new DataView(new ArrayBuffer(8));

  /** Valid until the next change. */
  get records(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  get byteCount(): number {
    return this.#length;
  }

  get indexByteCount(): number {
    return this.#offsets.size * indexHeaderBytes + this.#messageCount * indexEntryBytes;
  }

  addRecords(records: Uint8Array): void {
    this.#reserve(records.length);
    this.#bytes.set(records, this.#length);
    this.#length += records.length;
  }

  /** Adds an event that is not a message. */
  addEvent(channelId: number, timeMs: number, json: Uint8Array, isRepeated: boolean): void {
    const flags = (isRepeated ? detailFlags.repeated : 0) | this.#flagUnlessExact(timeMs);
    if (flags !== 0) this.#addDetails(flags, { timeMs });
    this.#addMessageRecord(channelId, 0, timeMs, timeMs, json);
  }

  addMessage(channelId: number, event: MessageEvent, isRepeated: boolean): void {
    const { timeMs, sender, sequence, sentAtMs, role } = event;
    let flags = (role === "message" ? 0 : roles.indexOf(role)) | this.#flagUnlessExact(timeMs);
    if (isRepeated) flags |= detailFlags.repeated;
    if (event.key !== undefined) flags |= detailFlags.key;
    if (event.olderThan !== undefined) flags |= detailFlags.olderThan;
    if (event.storedAtMs !== undefined) flags |= detailFlags.storedAt;
    if (channelId === overflowChannelId) flags |= detailFlags.address;
    // Without details, a message has a sequence number if it has a sender, and a send time if that
    // differs from its time.
    const shortSequence = (sequence ?? 0) >>> 0;
    if (sequence !== (sender === undefined ? undefined : shortSequence)) {
      flags |= detailFlags.numbers;
    }
    let publishMs = timeMs;
    if (sentAtMs !== undefined) {
      if (sentAtMs >= 0 && sentAtMs <= timeMsMax) publishMs = sentAtMs;
      flags |= publishMs === timeMs ? detailFlags.numbers : this.#flagUnlessExact(publishMs);
    }
    if (flags !== 0 || lateFlagsOf(event) !== 0) this.#addDetails(flags, event);
    this.#addMessageRecord(channelId, shortSequence, timeMs, publishMs, event.payload);
  }

  /** The message index records, and where that of each channel begins among them. */
  indexes(): { bytes: Uint8Array; offsets: Map<number, number> } {
    const bytes = new Uint8Array(this.indexByteCount);
    const view = viewOf(bytes);
    const offsets = new Map<number, number>();
    let at = 0;
    for (const [channelId, records] of this.#offsets) {
      offsets.set(channelId, at);
      bytes[at] = opcodes.messageIndex;
      setUint64(view, at + 1, 6 + records.length * indexEntryBytes);
      view.setUint16(at + prefixBytes, channelId, true);
      view.setUint32(at + prefixBytes + 2, records.length * indexEntryBytes, true);
      at += indexHeaderBytes;
      for (const offset of records) {
        const timeAt = offset + prefixBytes + 6;
        view.setUint32(at, this.#view.getUint32(timeAt, true), true);
        view.setUint32(at + 4, this.#view.getUint32(timeAt + 4, true), true);
        view.setUint32(at + 8, offset, true);
        at += indexEntryBytes;
      }
    }
    return { bytes, offsets };
  }

  reset(): void {
    this.#length = 0;
    this.#messageCount = 0;
    this.#offsets.clear();
    this.#texts.clear();
    if (this.#bytes.length > 4 * capacityBytes) this.#resize(capacityBytes);
  }

  #flagUnlessExact(timeMs: number): number {
    setTime(this.#scratch, 0, timeMs);
    return getTime(this.#scratch, 0) === timeMs ? 0 : detailFlags.numbers;
  }

  #addDetails(flags: number, event: Partial<MessageEvent>): void {
    const indexes: number[] = [];
    if (flags & detailFlags.key) indexes.push(this.#indexOf(event.key));
    if (flags & detailFlags.address) {
      indexes.push(this.#indexOf(event.topic), this.#indexOf(event.sender));
    }
    const olderThan = flags & detailFlags.olderThan ? this.#indexOf(event.olderThan) : undefined;
    const numbersBytes = flags & detailFlags.numbers ? 24 : 0;
    // What a channel's metadata would have. It comes last, where earlier readers skip it.
    const reference =
      flags & detailFlags.address
        ? [this.#indexOf(event.schemaId), this.#indexOf(event.schema && idOfSchema(event.schema))]
        : [];
    const late = lateFlagsOf(event);
    const lastBytes =
      (olderThan === undefined ? 0 : 4) +
      (flags & detailFlags.storedAt ? 8 : 0) +
      4 * reference.length +
      (late === 0 ? 0 : 1) +
      (late & lateFlags.age ? 8 : 0);
    let at = this.#begin(opcodes.details, 1 + 4 * indexes.length + numbersBytes + lastBytes);
    const view = this.#view;
    this.#bytes[at++] = flags;
    for (const index of indexes) {
      view.setUint32(at, index, true);
      at += 4;
    }
    if (numbersBytes > 0) {
      view.setFloat64(at, event.sequence ?? Number.NaN, true);
      view.setFloat64(at + 8, event.sentAtMs ?? Number.NaN, true);
      view.setFloat64(at + 16, event.timeMs ?? Number.NaN, true);
      at += numbersBytes;
    }
    if (olderThan !== undefined) {
      view.setUint32(at, olderThan, true);
      at += 4;
    }
    if (event.storedAtMs !== undefined) {
      view.setFloat64(at, event.storedAtMs, true);
      at += 8;
    }
    for (const index of reference) {
      view.setUint32(at, index, true);
      at += 4;
    }
    if (late !== 0) this.#bytes[at++] = late;
    if (event.ageMs !== undefined) view.setFloat64(at, event.ageMs, true);
  }

  #indexOf(text: string | undefined): number {
    const known = this.#texts.get(text);
    if (known !== undefined) return known;
    const json = bytesOfJson(text ?? null);
    const at = this.#begin(opcodes.text, json.length);
    this.#bytes.set(json, at);
    this.#texts.set(text, this.#texts.size);
    return this.#texts.size - 1;
  }

  #addMessageRecord(
    channelId: number,
    sequence: number,
    timeMs: number,
    publishMs: number,
    payload: Uint8Array,
  ): void {
    const offsets = this.#offsets.get(channelId);
    if (offsets === undefined) this.#offsets.set(channelId, [this.#length]);
    else offsets.push(this.#length);
    if (this.#messageCount++ === 0) this.firstMs = timeMs;
    this.lastMs = timeMs;
    const at = this.#begin(opcodes.message, messageHeaderBytes + payload.length);
    const view = this.#view;
    view.setUint16(at, channelId, true);
    view.setUint32(at + 2, sequence, true);
    setTime(view, at + 6, timeMs);
    setTime(view, at + 14, publishMs);
    this.#bytes.set(payload, at + messageHeaderBytes);
  }

  /** @returns Where the content of the record goes. */
  #begin(opcode: number, contentBytes: number): number {
    this.#reserve(prefixBytes + contentBytes);
    this.#bytes[this.#length] = opcode;
    setUint64(this.#view, this.#length + 1, contentBytes);
    this.#length += prefixBytes + contentBytes;
    return this.#length - contentBytes;
  }

  #reserve(byteCount: number): void {
    const needed = this.#length + byteCount;
    if (needed > this.#bytes.length) this.#resize(needed + 64 * 1024);
  }

  #resize(byteCount: number): void {
    const records = this.records;
    this.#bytes = new Uint8Array(byteCount);
    this.#bytes.set(records);
    this.#view = viewOf(this.#bytes);
  }
}

function lateFlagsOf({ ageMs, isFetched }: Partial<MessageEvent>): number {
  return (ageMs === undefined ? 0 : lateFlags.age) | (isFetched ? lateFlags.fetched : 0);
}
