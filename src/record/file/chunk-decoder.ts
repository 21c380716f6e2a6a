/** Turns a chunk back into events. */

import type { MonitorEvent } from "../../inspect/monitor/events.ts";
import { Fields, getTime, getUint64, jsonOfBytes, timeMsMax, viewOf } from "./bytes.ts";
import { decompress, type Zstd } from "./compression.ts";
import type { Definitions, SchemaReference } from "./definitions.ts";
import { bootRunOfJson, eventOfJson, number, object, optional, text } from "./event-json.ts";
import {
  detailFlags,
  eventsChannelId,
  lateFlags,
  messageHeaderBytes,
  opcodes,
  prefixBytes,
  roles,
} from "./layout.ts";

/** A chunk of 1 MiB has at most 34,000. */
const eventsMax = 200_000;

export interface DecodedChunk {
  readonly events: MonitorEvent[];
  /** The events that repeat the state at the end of the previous part. */
  readonly repeated: Set<MonitorEvent>;
}

/**
 * @param content A chunk record without its prefix.
 * @param definitions Gets the channels and schemas that the chunk defines.
 * @throws {Error} if the chunk is damaged.
 */
export function decodeChunk(
  zstd: Zstd,
  content: Uint8Array,
  definitions: Definitions,
): DecodedChunk {
  const fields = new Fields(content);
  fields.bytes(16);
  const expected = { byteCount: fields.uint64(), crc: fields.uint32() };
  if (fields.string() !== "zstd") throw new Error("the compression is unknown");
  return decodeRecords(decompress(zstd, fields.bytes(fields.uint64()), expected), definitions);
}

function decodeRecords(bytes: Uint8Array, definitions: Definitions): DecodedChunk {
  const view = viewOf(bytes);
  const decoder = new MessageDecoder(bytes, definitions);
  let detailsAt = 0;
  for (let end = 0; end < bytes.length; ) {
    const opcode = bytes[end];
    const at = end + prefixBytes;
    end = at + getUint64(view, end + 1);
    if (end > bytes.length) throw new RangeError("a record exceeds its chunk");
    if (opcode === opcodes.message) {
      decoder.add(at, end, detailsAt);
      detailsAt = 0;
    } else if (opcode === opcodes.details) detailsAt = at;
    else if (opcode === opcodes.text) decoder.addText(bytes.subarray(at, end));
    else definitions.add(opcode, bytes.subarray(at, end));
  }
  return decoder.finish();
}

class MessageDecoder {
  readonly #events: MonitorEvent[] = [];
  readonly #repeated = new Set<MonitorEvent>();
  readonly #texts: (string | undefined)[] = [];
  readonly #buffer: ArrayBufferLike;
  readonly #byteOffset: number;
  readonly #view: DataView;
  readonly #definitions: Definitions;
  #lastMs = 0;
  /** For the next event. */
  #step: Pick<MonitorEvent, "clockStepMs" | "bootRun"> | undefined;
  /** Messages whose channel was defined in a damaged part of the file. */
  #orphanCount = 0;

  constructor(bytes: Uint8Array, definitions: Definitions) {
    this.#buffer = bytes.buffer;
    this.#byteOffset = bytes.byteOffset;
    this.#view = viewOf(bytes);
    this.#definitions = definitions;
  }

  addText(json: Uint8Array): void {
    const value = jsonOfBytes(json);
    const count = this.#texts.push(value === null ? undefined : text(value));
    if (count > eventsMax) throw new RangeError("a chunk has too many texts");
  }

  /** @param detailsAt 0 if the message has no details. */
  add(at: number, end: number, detailsAt: number): void {
    if (end - at < messageHeaderBytes) throw new RangeError("a message is too short");
    if (this.#events.length >= eventsMax) throw new RangeError("a chunk has too many messages");
    const view = this.#view;
    const channelId = view.getUint16(at, true);
    const channel = this.#definitions.channels.get(channelId);
    const flags = detailsAt === 0 ? 0 : view.getUint8(detailsAt);
    let next = detailsAt + 1;
    let topic = channel?.topic;
    let sender = channel?.sender;
    let key: string | undefined;
    if (flags & detailFlags.key) {
      key = this.#texts[view.getUint32(next, true)];
      next += 4;
    }
    if (flags & detailFlags.address) {
      topic = this.#texts[view.getUint32(next, true)];
      sender = this.#texts[view.getUint32(next + 4, true)];
      next += 8;
    }
    let timeMs = getTime(view, at + 6);
    let sequence = sender === undefined ? undefined : view.getUint32(at + 2, true);
    let sentAtMs: number | undefined = getTime(view, at + 14);
    if (flags & detailFlags.numbers) {
      sequence = unlessNan(view.getFloat64(next, true));
      sentAtMs = unlessNan(view.getFloat64(next + 8, true));
      timeMs = view.getFloat64(next + 16, true);
      next += 24;
    } else if (sentAtMs === timeMs) sentAtMs = undefined;
    let olderThan: string | undefined;
    if (flags & detailFlags.olderThan) {
      olderThan = this.#texts[view.getUint32(next, true)];
      next += 4;
    }
    let storedAtMs: number | undefined;
    if (flags & detailFlags.storedAt) {
      storedAtMs = view.getFloat64(next, true);
      next += 8;
    }
    let reference: SchemaReference | undefined = channel;
    const detailsEnd = detailsAt === 0 ? 0 : detailsAt + getUint64(view, detailsAt - 8);
    if (flags & detailFlags.address && next + 8 <= detailsEnd) {
      const schemaId = this.#texts[view.getUint32(next, true)];
      reference = { schemaId, schema: this.#texts[view.getUint32(next + 4, true)] };
      next += 8;
    }
    const late = next < detailsEnd ? view.getUint8(next) : 0;
    if (!(timeMs >= this.#lastMs && timeMs <= timeMsMax)) throw new RangeError("a time is wrong");
    this.#lastMs = timeMs;
    // Faster than subarray().
    const start = at + messageHeaderBytes;
    const payload = new Uint8Array(this.#buffer, this.#byteOffset + start, end - start);
    let event: MonitorEvent | undefined;
    if (channelId === eventsChannelId) {
      const json = object(jsonOfBytes(payload));
      if (json["kind"] === "clock") {
        const bootRun = optional(bootRunOfJson, json["bootRun"]);
        this.#step = { clockStepMs: number(json["stepMs"]), ...(bootRun && { bootRun }) };
      }
      event = eventOfJson(json, timeMs);
    } else if (topic === undefined) this.#orphanCount += 1;
    else {
      const role = roles[flags & detailFlags.role] ?? "message";
      event = { kind: "message", timeMs, topic, payload, sender, sequence, key, sentAtMs, role };
      Object.assign(event, reference && this.#definitions.resolve(reference));
      if (storedAtMs !== undefined) Object.assign(event, { storedAtMs });
      if (late & lateFlags.age) Object.assign(event, { ageMs: view.getFloat64(next + 1, true) });
      if (late & lateFlags.fetched) Object.assign(event, { isFetched: true });
    }
    if (event === undefined) return;
    if (this.#step !== undefined) event = { ...event, ...this.#step };
    this.#step = undefined;
    // Last, as `InferredOrder` adds it, because a rewritten file is compared by its JSON.
    if (olderThan !== undefined && event.kind === "message") event = { ...event, olderThan };
    this.#events.push(event);
    if (flags & detailFlags.repeated) this.#repeated.add(event);
  }

  finish(): DecodedChunk {
    if (this.#orphanCount > 0) this.#events.push(damageLoss(this.#lastMs, this.#orphanCount));
    return { events: this.#events, repeated: this.#repeated };
  }
}

export function damageLoss(timeMs: number, count: number): MonitorEvent {
  return { kind: "loss", timeMs, topic: undefined, count: Math.max(1, count), reason: "damaged" };
}

function unlessNan(value: number): number | undefined {
  return Number.isNaN(value) ? undefined : value;
}
