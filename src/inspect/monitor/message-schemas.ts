/** Decides which schema describes each message, and makes the events wait while it may still arrive. */

import type { SchemaText } from "../../codec/schema.ts";
import { systemClock } from "../../io/clock.ts";
import type { ControlFacade } from "../../plexus/control-facade.ts";
import { schemaWaitMs } from "../../plexus/schemas/schema-table.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { EventQueue } from "./event-queue.ts";
import type { MessageEvent, TypeEvent } from "./events.ts";
import type { Programs } from "./programs.ts";
import { keyOfSource, SenderSchemas, type Source } from "./sender-schemas.ts";
import type { TopicRecord, TopicTable } from "./topic-table.ts";

interface MessageSchemasOwner {
  /** That of the monitor's plexus. */
  readonly id: string;
  readonly control: ControlFacade;
  readonly queue: EventQueue;
  readonly topics: TopicTable;
  readonly onlyMessages: boolean;
  /** Undefined while the monitor does not follow the descriptions. */
  readonly programs: () => Programs | undefined;
}

/** What decides the schema of a message or a kept value. */
export type Origin = Pick<MessageEvent, "topic" | "sender" | "schemaId">;

/** A message whose schema may still have to be set. */
export type ArrivedMessage = Omit<MessageEvent, "schema"> & { schema: SchemaText | undefined };

const awaitedMax = 131_072;

export class MessageSchemas {
  readonly #owner: MessageSchemasOwner;
  readonly #senders = new SenderSchemas();
  /** The sources without schema ids that have had their one wait. A retraction allows another. */
  readonly #awaited = new Set<string>();
  /** Ends the wait of each source whose description is still expected. */
  readonly #waiting = new Map<Source, () => void>();

  constructor(owner: MessageSchemasOwner) {
    this.#owner = owner;
  }

  /**
   * Sets the schema of a message, and reports it. If the schema may still arrive, the message and all
   * later events wait for it.
   */
  reportMessage(event: ArrivedMessage): void {
    const { queue } = this.#owner;
    event.schema ??= this.schemaOf(event);
    if (event.schema === undefined) {
      const wait = this.find(event);
      if (wait !== undefined) queue.pause(wait);
    }
    queue.push(event);
  }

  /** Adds a schema that has arrived while the message was waiting. */
  complete(event: MessageEvent): MessageEvent {
    if (event.schema !== undefined) return event;
    const schema = this.schemaOf(event);
    return schema === undefined ? event : { ...event, schema };
  }

  reportType(event: TypeEvent): void {
    const wasRetracted = this.#senders.isRetracted(event);
    this.#senders.add(event);
    if (!wasRetracted && this.#senders.isRetracted(event)) {
      this.#awaited.delete(keyOfSource(event));
      this.#awaited.delete(`${event.sender}`);
    }
    this.#owner.queue.push(event);
  }

  /** Call it after the descriptions have changed. */
  endWaits(): void {
    for (const [source, end] of this.#waiting) if (this.#isDecided(source)) end();
  }

  /** No more descriptions will arrive. */
  close(): void {
    for (const end of this.#waiting.values()) end();
  }

  schemaOf(origin: Origin): SchemaText | undefined {
    if (origin.schemaId === undefined) return this.#senders.schemaOf(origin);
    return this.#owner.control.services?.schemas.get(origin.schemaId);
  }

  /** True if only the subscribers can say what the payload means. */
  isLeftToSubscribers(origin: Origin): boolean {
    return origin.schemaId === undefined && this.#senders.hasNoSchema(origin);
  }

  /**
   * Looks for a schema that `schemaOf` lacks.
   * @param found Called if the schema of an id arrives later. Pass the same function each time.
   * @returns A promise during the one wait.
   */
  find({ topic, sender, schemaId }: Origin, found?: () => void): Wait {
    const { control, programs, topics } = this.#owner;
    if (programs() === undefined) return undefined;
    if (schemaId === undefined)
      return this.#awaitDescription({ topic, sender }, topics.obtain(topic));
    return control.obtain().schemas.find(topic, schemaId, found, sender);
  }

  #awaitDescription(source: Source, { needsSchema, mayHaveSchema }: TopicRecord): Wait {
    const { id, onlyMessages, programs } = this.#owner;
    const { sender } = source;
    const isWanted = needsSchema || (mayHaveSchema && !onlyMessages);
    if (!isWanted || sender === id || this.#isDecided(source)) return undefined;
    const key = keyOfSource(source);
    // For units alone, a sender that may be hidden gets one wait, not one for each of its types.
    const isOncePerSender = !needsSchema && programs()?.isDescribed(sender) !== true;
    const senderKey = `${sender}`;
    if (this.#awaited.has(key) || (isOncePerSender && this.#awaited.has(senderKey)))
      return undefined;
    evictOldest(this.#awaited.add(key), awaitedMax);
    const waiting = makeLatch();
    const end = (): void => {
      timer.cancel();
      this.#waiting.delete(source);
      waiting.open();
    };
    const timer = systemClock.startTimer(schemaWaitMs, () => {
      this.#awaited.add(senderKey);
      end();
    });
    this.#waiting.set(source, end);
    return waiting.opened;
  }

  #isDecided(source: Source): boolean {
    // After an outage, a sender describes itself again, and its type may precede its schema.
    if (this.#senders.isFinal(source) && !this.#senders.isRetracted(source)) return true;
    if (!this.#senders.isDescribed(source)) return false;
    return (
      source.sender === undefined || this.#owner.programs()?.isDescribed(source.sender) === true
    );
  }
}
