/** Reports how programs describe their types, whenever more than their counters has changed. */

import type { SourceEntry, StateSource } from "../../core/state.ts";
import {
  type Description,
  isSender,
  type KeptDescription,
  keyOf,
  type SchemaText,
  type TypeDescription,
} from "../../plexus/network/description.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { SharedSchemas } from "../network/shared-schemas.ts";
import type { EventQueue } from "./event-queue.ts";
import type { TypeEvent } from "./events.ts";
import type { MessageSchemas } from "./message-schemas.ts";

type Described = Pick<TypeEvent, "schema" | "hasSeveralSchemas" | "kept" | "answerTopic">;
type BySender = Map<string | undefined, Described>;

/** The descriptions of one type, by program. */
export type TypeDescriptions = ReadonlyMap<string, TypeDescription>;

export class Types {
  readonly #queue: EventQueue;
  /** Those of the monitors that get the reports. */
  readonly #readers = new Set<MessageSchemas>();
  readonly #source: StateSource<Description>;
  /** By topic and sender. It has only what the state has too. */
  readonly #reported = new Map<string, BySender>();
  /** The descriptions that were stale when they were last compared. */
  readonly #gone = new WeakSet<Description>();
  readonly #schemas = new SharedSchemas();

  constructor(queue: EventQueue, source: StateSource<Description>) {
    this.#queue = queue;
    this.#source = source;
  }

  /** Reports the present descriptions to a monitor, and from then on their changes. */
  addReader(reader: MessageSchemas): void {
    this.#readers.add(reader);
    for (const [topic, bySender] of this.#reported) {
      for (const [sender, described] of bySender)
        reader.reportType(this.#eventOf(topic, sender, described));
    }
  }

  removeReader(reader: MessageSchemas): void {
    this.#readers.delete(reader);
  }

  /** See `MessageSchemas.endWaits`. */
  endWaits(): void {
    for (const reader of this.#readers) reader.endWaits();
  }

  /** What the programs that are online report about a type. */
  descriptionsOf(topic: string): TypeDescriptions {
    const descriptions = new Map<string, TypeDescription>();
    for (const { value, sender, isStale } of this.#source.all(keyOf.type(topic))) {
      if (value.kind === "type" && sender !== undefined && !isStale)
        descriptions.set(sender, value);
    }
    return descriptions;
  }

  isDescribedBy(topic: string, sender: string): boolean {
    return this.#source.find?.(keyOf.type(topic), sender)?.isStale === false;
  }

  compare(topic: string, descriptions: TypeDescriptions): void {
    const before = this.#reported.get(topic);
    const now = this.#describe(topic, descriptions);
    for (const entry of this.#source.all(keyOf.type(topic))) this.#reportIfGone(topic, entry);
    if (now.size === 0) this.#reported.delete(topic);
    else this.#reported.set(topic, now);
    for (const [sender, described] of now) this.#report(topic, sender, described, before);
  }

  /**
   * Like `compare`, for one program as a sender.
   * @returns Its description, if it is online.
   */
  compareSender(topic: string, sender: string): TypeDescription | undefined {
    const entry = this.#source.find?.(keyOf.type(topic), sender);
    if (entry !== undefined) this.#reportIfGone(topic, entry);
    const value = entry?.value.kind === "type" && !entry.isStale ? entry.value : undefined;
    if (value === undefined || !isSender(value)) {
      this.#reported.get(topic)?.delete(sender);
      return value;
    }
    const reported = obtain(this.#reported, topic, (): BySender => new Map());
    // All senders of a type have the same reply topic.
    const [other] = reported.values();
    const described = {
      schema: this.#schemaOf(topic, sender, false),
      ...this.#severalOf(topic, sender),
      kept: value.kept || undefined,
      answerTopic: other?.answerTopic ?? value.answerTopic,
    };
    this.#report(topic, sender, described, reported);
    reported.set(sender, described);
    return value;
  }

  /** A sender may already have closed when its description is processed. */
  #reportIfGone(topic: string, { value, sender, isStale }: SourceEntry<Description>): void {
    if (!isStale || value.kind !== "type" || sender === undefined) return;
    if (this.#gone.has(value) || !isSender(value)) return;
    this.#gone.add(value);
    const before = this.#reported.get(topic);
    const several = this.#severalOf(topic, sender);
    const earlier = several ? undefined : before?.get(sender)?.schema;
    const schema = this.#schemaOf(topic, sender, true) ?? earlier;
    const answerTopic = before?.get(sender)?.answerTopic ?? value.answerTopic;
    const described = { schema, ...several, kept: value.kept || undefined, answerTopic };
    this.#report(topic, sender, described, before);
  }

  #report(
    topic: string,
    sender: string | undefined,
    described: Described,
    before: BySender | undefined,
  ): void {
    if (isSame(before?.get(sender), described)) return;
    const event = this.#eventOf(topic, sender, described);
    for (const reader of this.#readers) reader.reportType(event);
  }

  #eventOf(topic: string, sender: string | undefined, described: Described): TypeEvent {
    return { kind: "type", timeMs: this.#queue.nowMs(), topic, sender, ...described };
  }

  #describe(topic: string, descriptions: TypeDescriptions): Map<string | undefined, Described> {
    const schemas = this.#schemasOf(topic);
    const all = [...descriptions.values()];
    const answerTopic = all.find((each) => each.answerTopic !== undefined)?.answerTopic;
    const described = new Map<string | undefined, Described>();
    const rawSenders = this.#rawSendersOf(topic);
    let hasSenderSchema = false;
    for (const [sender, description] of descriptions) {
      if (!isSender(description)) continue;
      const schema = schemas.get(sender);
      hasSenderSchema ||= schema !== undefined && !rawSenders.has(sender);
      const kept = description.kept || undefined;
      described.set(sender, { schema, ...this.#severalOf(topic, sender), kept, answerTopic });
    }
    const own = [...schemas].filter(([node]) => !rawSenders.has(node));
    // A server's copy, such as that of a restored value, is the last resort.
    const candidates = own.length > 0 ? own : [...schemas];
    const subscribed = candidates.find(
      ([node]) => (descriptions.get(node)?.reactantCount ?? 0) > 0,
    );
    // A responder announces the schema of its replies before it has sent one.
    const [, schema] = subscribed ?? (hasSenderSchema ? undefined : own[0]) ?? [];
    const isListened = described.size === 0 && all.some(({ reactantCount }) => reactantCount > 0);
    if (isListened || schema !== undefined) {
      const kept = all.find((each) => each.kept)?.kept || undefined;
      described.set(undefined, { schema, kept, answerTopic });
    }
    return described;
  }

  /** The tools that send bytes under the schemas of other programs. */
  #rawSendersOf(topic: string): ReadonlySet<string | undefined> {
    const entries = this.#source.all(keyOf.schema(topic));
    const raw = entries.filter(({ value }) => value.kind === "schema" && value.isRaw === true);
    return new Set(raw.map(({ sender }) => sender));
  }

  #severalOf(topic: string, sender: string): Pick<Described, "hasSeveralSchemas"> | undefined {
    const { value } = this.#source.find?.(keyOf.schema(topic), sender) ?? {};
    const hasSeveral = value?.kind === "schema" && value.notation === "";
    return hasSeveral ? { hasSeveralSchemas: true } : undefined;
  }

  /** The schemas of the programs that are online. */
  #schemasOf(topic: string): ReadonlyMap<string, SchemaText> {
    const schemas = new Map<string, SchemaText>();
    for (const { value, sender, isStale } of this.#source.all(keyOf.schema(topic))) {
      const schema = isStale ? undefined : this.#schemaIn(value);
      if (schema !== undefined && sender !== undefined) schemas.set(sender, schema);
    }
    return schemas;
  }

  #schemaOf(topic: string, sender: string, isStale: boolean): SchemaText | undefined {
    const entry = this.#source.find?.(keyOf.schema(topic), sender);
    return entry?.isStale === isStale ? this.#schemaIn(entry.value) : undefined;
  }

  #schemaIn(value: Description): SchemaText | undefined {
    return value.kind === "schema" && value.notation !== ""
      ? this.#schemas.share(value)
      : undefined;
  }
}

function isSame(before: Described | undefined, now: Described): boolean {
  const { schema, hasSeveralSchemas, kept, answerTopic } = now;
  if (before === undefined || before.schema !== schema) return false;
  if (before.hasSeveralSchemas !== hasSeveralSchemas) return false;
  return before.answerTopic === answerTopic && isSameKept(before.kept, kept);
}

function isSameKept(one: KeptDescription | undefined, other: KeptDescription | undefined): boolean {
  const members = ["hasKeys", "keyField", "isDurable", "staleAfterMs"] as const;
  return members.every((member) => one?.[member] === other?.[member]);
}
