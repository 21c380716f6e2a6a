/**
 * Builds the rollups of a part from its events.
 *
 * These end a run:
 * - a changed text, boolean, unit or set of fields;
 * - a gap in the sender's sequence numbers, which late readings may fill;
 * - a `program` or `type` event of its sender, or a `status` event of its sender or key;
 * - a message of its sender or key that is a snapshot, a request or a reply, has `olderThan`, lacks
 *   its key, exceeds 4 KiB or cannot be decoded;
 * - for a type that is not kept, pauses that differ by more than a factor of four, unless all are
 *   within 2 s.
 *
 * A file with a clock step gets no rollups. A rollup is also left out if it keeps over half of the
 * messages, adds over a quarter to the file, needs over 32 MiB of memory, or would make a logger's
 * part larger than before packing.
 */
import type { SchemaText } from "../../codec/schema.ts";
import { idOfSchema } from "../../core/schema-identity.ts";
import type { MessageEvent, MonitorEvent } from "../../inspect/monitor/events.ts";
import { isLate, readingTimeOf } from "../../inspect/monitor/reading-time.ts";
import { SenderSchemas } from "../../inspect/monitor/sender-schemas.ts";
import { type Decoder, loadDecoder } from "../../inspect/schemas/payload-decoder.ts";
import { payloadFormatOf } from "../../inspect/schemas/payload-format.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { Fields } from "../export/fields.ts";
import type { DecodedChunk } from "../file/chunk-decoder.ts";
import { rollupWidthsMs } from "../file/layout.ts";
import type { Part } from "../file/part.ts";
import { unlessDamaged } from "../file/record-reader.ts";
import type { RecordedTopic } from "../file/types.ts";
import { jsonOfRollup } from "./format.ts";
import { Lane } from "./lane.ts";
import type { Placed, Reading } from "./run.ts";

/** A rollup that needs more memory is given up. */
const bytesMax = 32 * 2 ** 20;
const eventBytes = 400;
/** JSON writes a byte of a payload as up to six characters. */
const escapedBytes = 6;
const payloadBytesMax = 4_096;
const readersMax = 2_000;

interface Reader {
  readonly decoder: Decoder | undefined;
  readonly fields: Fields;
}

export class RollupBuilder {
  readonly #kept: ReadonlyMap<string, RecordedTopic["kept"]>;
  readonly #schemas = new SenderSchemas();
  /** By schema and topic. */
  readonly #readers = new Map<string, Reader>();
  readonly #hasLate: boolean;
  #rollups: Rollup[];
  #position = 0;

  constructor({ own, all }: Pick<Part, "own" | "all">) {
    this.#kept = new Map(all.info.topics.map(({ topic, kept }) => [topic, kept]));
    this.#hasLate = own.late.hasLate;
    const isInOrder = all.periods.length === 1;
    // With more than half of the events, a rollup would save too little time.
    const countMax = own.messageCount / 2;
    this.#rollups = isInOrder ? rollupWidthsMs.map((widthMs) => new Rollup(widthMs, countMax)) : [];
  }

  async add({ events, repeated }: DecodedChunk): Promise<void> {
    this.#rollups = this.#rollups.filter(({ isTooLarge }) => !isTooLarge);
    for (const given of events) {
      if (given.clockStepMs !== undefined) this.#rollups = [];
      if (this.#rollups.length === 0) return;
      if (given.kind === "type") this.#schemas.add(given);
      if (repeated.has(given)) continue;
      // The payload is a view, which would keep its whole chunk in memory.
      const event = given.kind === "message" ? { ...given, payload: given.payload.slice() } : given;
      const position = this.#position++;
      const reading = event.kind === "message" && (await this.#readingOf(event, position));
      for (const rollup of this.#rollups) {
        if (reading) rollup.addReading(reading);
        else rollup.addOther({ position, event });
      }
    }
  }

  /** The widest comes first. */
  finish(): { readonly widthMs: number; readonly json: unknown }[] {
    return this.#rollups.flatMap((rollup) => {
      const events = rollup.finish();
      return rollup.isTooLarge ? [] : { widthMs: rollup.widthMs, json: jsonOfRollup(events) };
    });
  }

  /** Undefined if the message cannot be part of a run. */
  async #readingOf(event: MessageEvent, position: number): Promise<Reading | undefined> {
    const { topic, key, payload, role, olderThan, schemaId } = event;
    const kept = this.#kept.get(topic);
    if (role !== "message" || olderThan !== undefined) return undefined;
    const arrival = event.isFetched ? "fetched" : isLate(event) ? "queued" : "live";
    const timeMs = this.#hasLate ? readingTimeOf(event) : event.timeMs;
    // Beside late readings, readers also move each message of a stream by its latency.
    if (arrival === "live" && timeMs !== event.timeMs) return undefined;
    // Readers derive a missing key, so the message may belong to any run.
    if (payload.length > payloadBytesMax || (kept?.hasKeys && !key)) return undefined;
    // Readers apply a sender's first schema to its earlier messages, so no other may stand in for it.
    const isDescribed = !schemaId && this.#schemas.isFinal(event);
    const schema = event.schema ?? (isDescribed ? this.#schemas.schemaOf(event) : undefined);
    // The sender may have had another schema at the time of a late reading.
    if (arrival !== "live" && schema !== event.schema) return undefined;
    const id = `${schema && idOfSchema(schema)} ${topic}`;
    if (!this.#readers.has(id) && this.#readers.size < readersMax) {
      this.#readers.set(id, { decoder: await decoderOf(topic, schema), fields: new Fields() });
    }
    const { decoder, fields } = this.#readers.get(id) ?? {};
    if (decoder === undefined || fields === undefined || fields.hasOverflowed) return undefined;
    const cells = unlessDamaged(() => fields.flatten(decoder.toExactValue(payload), schema));
    const [hasSchema, isKept] = [schema !== undefined, key !== undefined || kept !== undefined];
    const { columns } = fields;
    return cells && { position, event, timeMs, arrival, cells, columns, hasSchema, isKept };
  }
}

async function decoderOf(topic: string, schema?: SchemaText): Promise<Decoder | undefined> {
  const { isEncrypted, isDecodable } = payloadFormatOf(topic);
  if (isEncrypted || !isDecodable) return undefined;
  // Without a schema or a library, the messages stay as they are.
  return await loadDecoder(topic, schema, { bytesMax: payloadBytesMax }).catch(() => undefined);
}

class Rollup {
  readonly widthMs: number;
  readonly #countMax: number;
  readonly #events: Placed[] = [];
  /** By topic, sender and arrival. */
  readonly #lanes = new Map<string, Map<string | undefined, Map<string, Lane>>>();
  #byteCount = 0;

  constructor(widthMs: number, countMax: number) {
    this.widthMs = widthMs;
    this.#countMax = countMax;
  }

  get isTooLarge(): boolean {
    return this.#byteCount > bytesMax || this.#events.length > this.#countMax;
  }

  addReading(reading: Reading): void {
    const { topic, sender, payload } = reading.event;
    const senders = obtain(this.#lanes, topic, () => new Map<typeof sender, Map<string, Lane>>());
    const lanes = obtain(senders, sender, () => new Map<string, Lane>());
    const newLane = (): Lane => new Lane(this.widthMs, (all) => this.#keep(all));
    if (!obtain(lanes, reading.arrival, newLane).add(reading)) return;
    // An open run can hold two messages for each field.
    this.#byteCount += (eventBytes + payload.length) * (1 + reading.cells.length);
  }

  /** Ends the runs that the event may concern, so that a reader has their last values before it. */
  addOther(placed: Placed): void {
    const { event } = placed;
    if (event.kind === "program") this.#endRuns(this.#lanes.keys(), event.id);
    else if (event.kind !== "loss") this.#endRuns([event.topic], event.sender);
    // The values of one key have an order among their senders.
    const isValue = event.kind === "message" || event.kind === "status";
    if (isValue && (event.key ?? event.olderThan) !== undefined) {
      for (const lanes of this.#lanes.get(event.topic)?.values() ?? [])
        for (const lane of lanes.values()) lane.endRun(event.key);
    }
    this.#keep([placed]);
  }

  finish(): MonitorEvent[] {
    this.#endRuns(this.#lanes.keys());
    this.#events.sort((one, other) => one.position - other.position);
    return this.#events.map(({ event }) => event);
  }

  /** @param sender Default: all. */
  #endRuns(topics: Iterable<string>, sender?: string): void {
    for (const topic of topics) {
      const senders = this.#lanes.get(topic);
      if (senders === undefined) continue;
      for (const each of sender === undefined ? senders.keys() : [sender]) {
        for (const lane of senders.get(each)?.values() ?? []) lane.end();
        senders.delete(each);
      }
    }
  }

  #keep(all: readonly Placed[]): void {
    for (const { position, event } of all) {
      this.#events.push({ position, event });
      const length =
        event.kind === "message"
          ? escapedBytes * event.payload.length
          : JSON.stringify(event).length;
      this.#byteCount += eventBytes + length;
    }
  }
}
