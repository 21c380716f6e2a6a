/**
 * Tells a gap in a sender's description from a retraction of its schema. After an outage, the counters
 * of a type can arrive before its schema, and both cases are recorded as a `type` event without one.
 * A sender retracts a schema for good, so one that comes back was valid in between.
 */

import type { SchemaText } from "../codec/schema.ts";
import { idOfSchema } from "../core/schema-identity.ts";
import type { TypeEvent } from "../inspect/monitor/events.ts";
import { keyOfSource, SenderSchemas } from "../inspect/monitor/sender-schemas.ts";
import { evictOldest } from "../util/collections/evict-oldest.ts";

const openMax = 131_072;

export interface SchemaGap {
  /** The schema before it. */
  readonly schema: SchemaText;
  status: "open" | "confirmed" | "changed";
}

export class SchemaGaps {
  readonly #senders = new SenderSchemas();
  /** By source. */
  readonly #open = new Map<string, SchemaGap>();
  readonly #byEvent = new WeakMap<TypeEvent, SchemaGap>();

  /** @returns The gap that the event is part of, if any. */
  add(event: TypeEvent): SchemaGap | undefined {
    const key = keyOfSource(event);
    const before = this.#senders.schemaOf(event);
    this.#senders.add(event);
    if (!this.#senders.isRetracted(event)) {
      this.#close(key, event.schema);
      return undefined;
    }
    if (before !== undefined)
      evictOldest(this.#open.set(key, { schema: before, status: "open" }), openMax);
    const gap = this.#open.get(key);
    if (gap !== undefined) this.#byEvent.set(event, gap);
    return gap;
  }

  #close(key: string, schema: SchemaText | undefined): void {
    const gap = this.#open.get(key);
    if (gap === undefined) return;
    this.#open.delete(key);
    const isSame = schema !== undefined && idOfSchema(schema) === idOfSchema(gap.schema);
    gap.status = isSame ? "confirmed" : "changed";
  }

  /** Gives an event the schema that a later one has confirmed. */
  fill(event: TypeEvent): TypeEvent {
    const gap = this.#byEvent.get(event);
    return gap?.status === "confirmed" ? { ...event, schema: gap.schema } : event;
  }
}
