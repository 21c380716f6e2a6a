/** Assigns MCAP channels to a writer's messages: one for each topic, sender and schema. */
import { McapRecordBuilder, type McapTypes } from "@mcap/core";
import type { TypeEvent } from "../../monitor/events.ts";
import { bytesOfJson } from "./bytes.ts";
import { eventsChannelId, overflowChannelId } from "./layout.ts";
import { messageEncodingOf, type ViewerSchema, viewerSchemaOf } from "./viewer-schema.ts";

/** MCAP's ids have 16 bits. */
const idMax = 65_535;
const sourcesMax = 131_072;
const schemaBytesMax = 64 * 1024 * 1024;

type Schema = Omit<McapTypes.Schema, "type">;

export interface Channel extends Omit<McapTypes.Channel, "type"> {
  messageCount: number;
}

/** One sender of one topic. */
interface Source {
  schema: Schema | undefined;
  channel: Channel | undefined;
  hasSent: boolean;
}

interface Topic {
  /** For the senders that have described none. */
  schema: Schema | undefined;
  readonly sources: Map<string | undefined, Source>;
}

const texts = ["kind", "topic", "sender", "key", "status", "reason", "id", "name", "host"];
const eventsSchema = {
  type: "object",
  properties: {
    ...Object.fromEntries(texts.map((name) => [name, { type: "string" }])),
    count: { type: "number" },
    sinceMs: { type: "number" },
  },
};

export class ChannelTable {
  readonly #topics = new Map<string, Topic>();
  /** By their content. */
  readonly #schemas = new Map<string, Schema>();
  readonly #usedSchemas = new Set<Schema>();
  /** By topic, sender and schema. */
  readonly #channels = new Map<string, Channel>();
  readonly #define: (records: Uint8Array) => void;
  #sourceCount = 0;
  #schemaBytes = 0;
  #events: Channel | undefined;
  #overflow: Channel | undefined;

  /** @param define Gets the records of each new channel, before the channel is returned. */
  constructor(define: (records: Uint8Array) => void) {
    this.#define = define;
  }

  get schemas(): readonly Schema[] {
    return [...this.#usedSchemas];
  }

  /** Those with a schema come first, since a viewer decodes a topic by its first channel. */
  get channels(): readonly Channel[] {
    const all = [...this.#channels.values(), this.#events, this.#overflow];
    return all
      .filter((each) => each !== undefined)
      .sort((one, other) => Number(one.schemaId === 0) - Number(other.schemaId === 0));
  }

  /** The channel of all events but messages. */
  get events(): Channel {
    if (this.#events !== undefined) return this.#events;
    const data = bytesOfJson(eventsSchema);
    const schema = { id: idMax, name: "plexo.Event", encoding: "jsonschema", data };
    return (this.#events = this.#create(eventsChannelId, "plexo events", "json", schema));
  }

  describe({ topic: name, sender, schema: told }: TypeEvent): void {
    const source = this.#sourceOf(name, sender);
    const topic = this.#topics.get(name);
    if (source === undefined || topic === undefined) return;
    const schema = this.#intern(viewerSchemaOf(name, told)) ?? source.schema;
    source.schema = schema;
    source.channel = undefined;
    if (schema === undefined || schema === topic.schema) return;
    topic.schema = schema;
    for (const each of topic.sources.values()) each.channel = undefined;
  }

  /** True for the first message of a sender whose payloads viewers cannot decode yet. */
  lacksSchema(topic: string, sender: string | undefined): boolean {
    const source = sender === undefined ? undefined : this.#sourceOf(topic, sender);
    if (source === undefined || source.hasSent) return false;
    source.hasSent = true;
    return source.schema === undefined && messageEncodingOf(topic) === "protobuf";
  }

  channelOf(topic: string, sender: string | undefined): Channel {
    const source = this.#sourceOf(topic, sender);
    if (source?.channel !== undefined) return source.channel;
    const schema = source?.schema ?? this.#topics.get(topic)?.schema;
    const key = JSON.stringify([topic, sender, schema?.id]);
    let channel = this.#channels.get(key);
    const id = overflowChannelId + 1 + this.#channels.size;
    // UTF-8 cannot hold a lone surrogate.
    if (channel === undefined && id <= idMax && !/\p{Cs}/u.test(`${topic} ${sender}`)) {
      channel = this.#create(id, topic, messageEncodingOf(topic), schema, sender);
      this.#channels.set(key, channel);
    }
    channel ??= this.#overflow ??= this.#create(overflowChannelId, "plexo overflow", "", undefined);
    if (source !== undefined) source.channel = channel;
    return channel;
  }

  #sourceOf(name: string, sender: string | undefined): Source | undefined {
    let topic = this.#topics.get(name);
    const known = topic?.sources.get(sender);
    if (known !== undefined || this.#sourceCount >= sourcesMax) return known;
    if (topic === undefined) {
      this.#topics.set(name, (topic = { schema: undefined, sources: new Map() }));
    }
    const source = { schema: undefined, channel: undefined, hasSent: false };
    topic.sources.set(sender, source);
    this.#sourceCount += 1;
    return source;
  }

  #intern(given: ViewerSchema | undefined): Schema | undefined {
    if (given === undefined) return undefined;
    const key = `${given.name} ${new TextDecoder("latin1").decode(given.data)}`;
    const known = this.#schemas.get(key);
    const id = this.#schemas.size + 1;
    if (known !== undefined || id >= idMax || this.#schemaBytes > schemaBytesMax) return known;
    const schema = { id, ...given };
    this.#schemas.set(key, schema);
    this.#schemaBytes += key.length + given.data.length;
    return schema;
  }

  #create(
    id: number,
    topic: string,
    messageEncoding: string,
    schema: Schema | undefined,
    sender?: string,
  ): Channel {
    const builder = new McapRecordBuilder();
    if (schema !== undefined && !this.#usedSchemas.has(schema)) {
      this.#usedSchemas.add(schema);
      builder.writeSchema(schema);
    }
    const metadata = new Map(sender === undefined ? [] : [["sender", sender]]);
    const schemaId = schema?.id ?? 0;
    const channel = { id, schemaId, topic, messageEncoding, metadata, messageCount: 0 };
    builder.writeChannel(channel);
    this.#define(builder.buffer);
    return channel;
  }
}
