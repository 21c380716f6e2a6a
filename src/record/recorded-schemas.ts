/**
 * Gives a schema to the recorded messages that have none, as after a slow link or in the files of
 * earlier releases. A description may follow its sender's messages, so this reads ahead.
 *
 * A reader looks up to 8 MiB ahead for a sender's first schema, and an export through the whole
 * recording. After an outage, a `type` event may lack the schema. If the sender's previous schema
 * returns within the next 8 MiB, it also describes the messages in between. Only an export looks
 * for it beyond the end of a part.
 */

import type { SchemaText } from "../codec/schema.ts";
import { idOfSchema } from "../core/schema-identity.ts";
import type { MessageEvent, MonitorEvent } from "../inspect/monitor/events.ts";
import { keyOfSource, SenderSchemas, type Source } from "../inspect/monitor/sender-schemas.ts";
import { evictOldest } from "../util/collections/evict-oldest.ts";
import { obtain } from "../util/collections/obtain.ts";
import { type SchemaGap, SchemaGaps } from "./schema-gaps.ts";

/** How far it reads beyond the first message of a sender that has no schema yet, or beyond a gap. */
const aheadBytes = 8 * 2 ** 20;
const eventBytes = 200;
const awaitedMax = 131_072;

/** An export marks times between its events. */
interface Mark {
  readonly kind: "tick" | "break";
}

interface Held<Event> {
  readonly events: readonly Event[];
  /** The sources whose first message it has. */
  readonly awaited: readonly Source[];
  readonly gaps: readonly SchemaGap[];
  /** The batch is passed on at the latest when this many bytes have been read. */
  readonly dueAt: number;
}

/** One instance reads one recording, in one or several calls of `complete`. */
export class RecordedSchemas {
  /** As of the last event that was passed on. */
  readonly #current = new SenderSchemas();
  /** The first schema of each sender, which also describes its earlier messages. */
  readonly #first: SenderSchemas;
  readonly #gaps = new SchemaGaps();
  readonly #awaited = new Set<string>();
  /** The sources whose first messages were passed on without a schema. */
  readonly #missed = new Set<Source>();

  /** @param earlier Has read the same recording, and so knows the schemas that came too late. */
  constructor(earlier?: RecordedSchemas) {
    this.#first = earlier === undefined ? new SenderSchemas() : earlier.#first;
  }

  /** True if a schema came too late for some messages, so that reading again would give it to them. */
  get areOutdated(): boolean {
    return [...this.#missed].some((source) => this.#first.schemaOf(source) !== undefined);
  }

  /** Yields one batch for each that it reads. The payloads must stay valid. */
  async *complete<Event extends MonitorEvent | Mark>(
    batches: AsyncIterable<readonly Event[]> | Iterable<readonly Event[]>,
  ): AsyncGenerator<readonly Event[]> {
    const held: Held<Event>[] = [];
    let byteCount = 0;
    try {
      for await (const events of batches) {
        for (const event of events) {
          byteCount += eventBytes + (event.kind === "message" ? event.payload.length : 0);
        }
        held.push({ events, ...this.#readAhead(events), dueAt: byteCount + aheadBytes });
        for (let first = held[0]; first && this.#isDue(first, byteCount); first = held[0]) {
          held.shift();
          for (const source of first.awaited) {
            if (this.#first.schemaOf(source) === undefined) this.#missed.add(source);
          }
          evictOldest(this.#missed, awaitedMax);
          yield this.#withSchemas(first.events);
        }
      }
    } catch (cause) {
      // What was read before the failure is passed on.
      for (const { events } of held) yield this.#withSchemas(events);
      throw cause;
    }
    for (const { events } of held) yield this.#withSchemas(events);
  }

  /** @returns The new sources and the gaps, whose schema may follow. */
  #readAhead(events: readonly (MonitorEvent | Mark)[]): Pick<Held<unknown>, "awaited" | "gaps"> {
    const awaited: Source[] = [];
    const gaps: SchemaGap[] = [];
    // The senders of each topic that this batch has awaited. It spares each message a new key.
    const seen = new Map<string, Set<string | undefined>>();
    for (const event of events) {
      if (event.kind === "type") {
        this.#first.addFirst(event);
        const gap = this.#gaps.add(event);
        if (gap !== undefined) gaps.push(gap);
      }
      if (!isUndecided(event) || seen.get(event.topic)?.has(event.sender)) continue;
      if (this.#first.isFinal(event)) continue;
      obtain(seen, event.topic, () => new Set()).add(event.sender);
      const key = keyOfSource(event);
      if (!this.#awaited.has(key)) awaited.push({ topic: event.topic, sender: event.sender });
      this.#awaited.add(key);
    }
    evictOldest(this.#awaited, awaitedMax);
    return { awaited, gaps };
  }

  #isDue({ awaited, gaps, dueAt }: Held<unknown>, byteCount: number): boolean {
    if (byteCount >= dueAt) return true;
    if (gaps.some(({ status }) => status === "open")) return false;
    return awaited.every((each) => this.#first.isFinal(each));
  }

  #withSchemas<Event extends MonitorEvent | Mark>(events: readonly Event[]): Event[] {
    return events.map((event) => {
      if (event.kind === "type") this.#current.add(this.#gaps.fill(event));
      const schema = isUndecided(event) ? this.#schemaOf(event) : undefined;
      if (schema === undefined) return event;
      // In Node 20, a spread that adds a member makes each later access to the copy slow.
      return Object.hasOwn(event, "schema")
        ? { ...event, schema }
        : Object.assign({}, event, { schema });
    });
  }

  #schemaOf(event: MessageEvent): SchemaText | undefined {
    if (event.schemaId !== undefined) {
      const described = [this.#current.schemaOf(event), this.#first.schemaOf(event)];
      return described.find((schema) => schema && idOfSchema(schema) === event.schemaId);
    }
    if (this.#current.isFinal(event)) return this.#current.schemaOf(event);
    if (this.#first.isFinal(event)) return this.#first.schemaOf(event);
    return this.#current.schemaOf(event) ?? this.#first.schemaOf(event);
  }
}

function isUndecided(event: MonitorEvent | Mark): event is MessageEvent {
  return event.kind === "message" && event.schema === undefined;
}
