/** The one rule for the schema of a message without a schema id, live and in recordings. */

import type { SchemaText } from "../../codec/schema.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { obtain } from "../../util/collections/obtain.ts";
import type { MessageEvent, TypeEvent } from "./events.ts";

/** One sender of one topic. The sender is undefined for non-plexo clients. */
export type Source = Pick<MessageEvent, "topic" | "sender">;

/**
 * `several`: no one schema describes all messages of the sender.
 * `retracted`: it had a schema. Old recordings show several schemas only in this way.
 */
type Described = SchemaText | "none" | "several" | "retracted";

const topicsMax = 65_536;
const sendersMax = 10_000;

export class SenderSchemas {
  /** By topic and sender. The schema of the subscribers has no sender. */
  readonly #topics = new Map<string, Map<string | undefined, Described>>();

  add({ topic, sender, schema, hasSeveralSchemas }: TypeEvent): void {
    const senders = obtain(this.#topics, topic, () => new Map());
    const hadSchema = sender !== undefined && (senders.get(sender) ?? "none") !== "none";
    const absence = hadSchema ? "retracted" : "none";
    senders.set(sender, schema ?? (hasSeveralSchemas ? "several" : absence));
    const subscribers = senders.get(undefined);
    evictOldest(senders, sendersMax);
    if (subscribers !== undefined) senders.set(undefined, subscribers);
    evictOldest(this.#topics, topicsMax);
  }

  /** Adds an event unless its sender has a schema, so that the first schema of each stays. */
  addFirst(event: TypeEvent): void {
    if (!this.isFinal(event)) this.add(event);
  }

  isDescribed(source: Source): boolean {
    return this.#describedOf(source) !== undefined;
  }

  /** True for a non-plexo client, and for a sender that has described the type without a schema. */
  hasNoSchema(source: Source): boolean {
    return source.sender === undefined || this.#describedOf(source) === "none";
  }

  isRetracted(source: Source): boolean {
    return this.#describedOf(source) === "retracted";
  }

  /** False while the sender's first schema may still follow. */
  isFinal(source: Source): boolean {
    return (this.#describedOf(source) ?? "none") !== "none";
  }

  /**
   * The sender's only schema, or that of the subscribers if the sender has none. A sender that has not
   * described the type may have any version, so it gets no schema.
   */
  schemaOf(source: Source): SchemaText | undefined {
    const own = this.#describedOf(source);
    const described = own === "none" ? this.#topics.get(source.topic)?.get(undefined) : own;
    return typeof described === "object" ? described : undefined;
  }

  #describedOf({ topic, sender }: Source): Described | undefined {
    return this.#topics.get(topic)?.get(sender);
  }
}

/** Identifies a source in a map. */
export function keyOfSource({ topic, sender }: Source): string {
  return `${sender} ${topic}`;
}
