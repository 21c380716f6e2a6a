/**
 * Stores the schemas of a stream's messages in its bucket, so that they outlive their senders, and reads
 * them from there.
 */
import type { SchemaText } from "../../../codec/schema.ts";
import type { Impulse } from "../../../core/impulse.ts";
import { decodeSchemaRecord, encodeSchemaRecord } from "../../../core/schema-record.ts";
import { type ClockTimer, systemClock } from "../../../io/clock.ts";
import { evictOldest } from "../../../util/collections/evict-oldest.ts";

export interface StoredSchemasParts {
  /** The schema of an outgoing message; undefined if it cannot be found. */
  readonly find: (impulse: Impulse) => SchemaText | Promise<SchemaText | undefined> | undefined;
  readonly write: (topic: string, id: string, record: Uint8Array) => Promise<void>;
  /** Resolves with undefined if there is no such entry. */
  readonly read: (topic: string, id: string) => Promise<Uint8Array | undefined>;
  /** `isHolding` has become false. */
  readonly released: () => void;
}

/** Messages wait at most this long for their schema to be stored. */
const holdMs = 1_000;
/** A message whose schema could not be stored causes another attempt after this time. */
const retryMs = 30_000;
const notedMax = 16_384;

export class StoredSchemas {
  readonly #parts: StoredSchemasParts;
  /** By topic and id: when to try again; infinite while the schema is stored or being stored. */
  readonly #retryAtMs = new Map<string, number>();
  #last: { readonly topic: string; readonly id: string } | undefined;
  /** How many schemas are being stored for the first time. */
  #pendingCount = 0;
  #hold: ClockTimer | undefined;

  constructor(parts: StoredSchemasParts) {
    this.#parts = parts;
  }

  /** True while messages must wait, so that none is stored before its schema. */
  get isHolding(): boolean {
    return this.#hold !== undefined;
  }

  /** Call it before a message goes to the stream or the bucket. */
  note(impulse: Impulse): void {
    const { topic, schemaId: id } = impulse;
    if (id === undefined || (id === this.#last?.id && topic === this.#last.topic)) return;
    const name = `${topic} ${id}`;
    const retryAtMs = this.#retryAtMs.get(name);
    if (retryAtMs === Number.POSITIVE_INFINITY) this.#last = { topic, id };
    if (retryAtMs !== undefined && systemClock.nowMs() < retryAtMs) return;
    this.#retryAtMs.set(name, Number.POSITIVE_INFINITY);
    evictOldest(this.#retryAtMs, notedMax);
    const found = this.#parts.find(impulse);
    if (found === undefined) return;
    const storing = this.#store(topic, id, found).then((isStored) => {
      if (isStored) return;
      this.#last = undefined;
      this.#retryAtMs.set(name, systemClock.nowMs() + retryMs);
    });
    if (retryAtMs === undefined) void this.#holdDuring(storing);
  }

  async #store(
    topic: string,
    id: string,
    found: SchemaText | Promise<SchemaText | undefined>,
  ): Promise<boolean> {
    try {
      // Not awaited if it is known, so that it precedes the value in the bucket.
      const schema = found instanceof Promise ? await found : found;
      if (schema !== undefined) await this.#parts.write(topic, id, encodeSchemaRecord(schema));
      return schema !== undefined;
    } catch {
      // The bucket has reported the failure.
      return false;
    }
  }

  async #holdDuring(storing: Promise<void>): Promise<void> {
    this.#pendingCount += 1;
    if (this.#hold === undefined) this.#startHold();
    await storing;
    this.#pendingCount -= 1;
    if (this.#pendingCount === 0) this.#release();
  }

  #startHold(): void {
    this.#hold?.cancel();
    this.#hold = systemClock.startTimer(holdMs, () => this.#release());
  }

  #release(): void {
    this.#hold?.cancel();
    this.#hold = undefined;
    this.#parts.released();
  }

  /** The server can be used, so the time for the pending schemas begins now. */
  connected(): void {
    if (this.#pendingCount > 0) this.#startHold();
  }

  /** The bucket has lost its entries. */
  forget(): void {
    this.#retryAtMs.clear();
    this.#last = undefined;
  }

  /** Resolves with undefined if the schema is not stored, or cannot be read. */
  async read(topic: string, id: string): Promise<SchemaText | undefined> {
    const record = await this.#parts.read(topic, id).catch(() => undefined);
    return record && decodeSchemaRecord(id, record);
  }
}
