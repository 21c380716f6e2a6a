/** Assigns MCAP channels to a writer's messages: one for each topic, sender and schema. */
import { McapRecordBuilder, type McapTypes } from "@mcap/core";
import type { SchemaText } from "../../codec/schema.ts";
import { idOfSchema } from "../../core/schema-identity.ts";
import { encodeSchemaRecord } from "../../core/schema-record.ts";
import type { MessageEvent, TypeEvent } from "../../inspect/monitor/events.ts";
import { SenderSchemas } from "../../inspect/monitor/sender-schemas.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { bytesOfJson } from "./bytes.ts";
import { eventsChannelId, names, overflowChannelId, schemaBytesMax } from "./layout.ts";
import { messageEncodingOf, type ViewerSchema, viewerSchemaOf } from "./viewer-schema.ts";

/** MCAP's ids have 16 bits. */
const idMax = 65_535;
const topicsMax = 65_536;
const sendersMax = 1_024;

type Schema = Omit<McapTypes.Schema, "type">;

export interface Channel extends Omit<McapTypes.Channel, "type"> {
  messageCount: number;
}

/** The channel of a sender's last message on a topic. The next usually has the same. */
interface Recent extends Pick<MessageEvent, "schemaId" | "schema"> {
  readonly channel: Channel;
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
  /** By topic and sender. */
  readonly #recent = new Map<string, Map<string | undefined, Recent>>();
  /** For viewers, if a message has no schema of its own. */
  readonly #senders = new SenderSchemas();
  /** Those for viewers by their content, and the announced ones by their id. */
  readonly #schemas = new Map<string, Schema>();
  /** By topic, sender and schema. */
  readonly #channels = new Map<string, Channel>();
  readonly #define: (records: Uint8Array) => void;
  #schemaBytes = 0;
  #events: Channel | undefined;
  #overflow: Channel | undefined;

  /** @param define Gets the record of each new schema and channel, before the channel is returned. */
  constructor(define: (records: Uint8Array) => void) {
    this.#define = define;
  }

  get schemas(): readonly Schema[] {
    return [...this.#schemas.values()];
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
    this.#addSchema("events", schema);
    return (this.#events = this.#create(eventsChannelId, "plexo events", "json", schema));
  }

  describe(event: TypeEvent): void {
    this.#senders.add(event);
    this.#recent.delete(event.topic);
  }

  channelOf(event: MessageEvent): Channel {
    const { topic, sender, schemaId, schema } = event;
    const senders = obtain(this.#recent, topic, () => new Map());
    const recent = senders.get(sender);
    if (recent && recent.schemaId === schemaId && recent.schema === schema) return recent.channel;
    const channel = this.#obtain(event);
    evictOldest(senders.set(sender, { schemaId, schema, channel }), sendersMax);
    evictOldest(this.#recent, topicsMax);
    return channel;
  }

  #obtain(event: MessageEvent): Channel {
    const { topic, sender, schemaId } = event;
    const schema = event.schema && this.#store(event.schema);
    const shown = event.schema ?? (schemaId ? undefined : this.#senders.schemaOf(event));
    const key = JSON.stringify([topic, sender, schemaId, schema, shown && idOfSchema(shown)]);
    const known = this.#channels.get(key);
    if (known !== undefined) return known;
    const id = overflowChannelId + 1 + this.#channels.size;
    // UTF-8 cannot hold a lone surrogate.
    if (id > idMax || /\p{Cs}/u.test(`${topic} ${sender}`)) {
      return (this.#overflow ??= this.#create(overflowChannelId, "plexo overflow", "", undefined));
    }
    const viewerSchema = this.#intern(viewerSchemaOf(topic, shown));
    const metadata = { sender, schemaId, schema };
    const channel = this.#create(id, topic, messageEncodingOf(topic), viewerSchema, metadata);
    this.#channels.set(key, channel);
    return channel;
  }

  /** Stores an announced schema, unless the file has it. @returns Its id. */
  #store(schema: SchemaText): string {
    const name = idOfSchema(schema);
    if (this.#schemas.has(name)) return name;
    this.#intern({ name, encoding: names.announcedSchema, data: encodeSchemaRecord(schema) }, name);
    return name;
  }

  #intern(given: ViewerSchema | undefined, givenKey?: string): Schema | undefined {
    if (given === undefined) return undefined;
    const key = givenKey ?? `${given.name} ${new TextDecoder("latin1").decode(given.data)}`;
    const known = this.#schemas.get(key);
    const id = this.#schemas.size + 1;
    if (known !== undefined || id >= idMax || this.#schemaBytes > schemaBytesMax) return known;
    this.#schemaBytes += key.length + given.data.length;
    return this.#addSchema(key, { id, ...given });
  }

  #addSchema(key: string, schema: Schema): Schema {
    this.#schemas.set(key, schema);
    const builder = new McapRecordBuilder();
    builder.writeSchema(schema);
    this.#define(builder.buffer);
    return schema;
  }

  #create(
    id: number,
    topic: string,
    messageEncoding: string,
    schema: Schema | undefined,
    entries: Readonly<Record<string, string | undefined>> = {},
  ): Channel {
    const metadata = new Map<string, string>();
    for (const [name, value] of Object.entries(entries)) {
      if (value !== undefined) metadata.set(name, value);
    }
    const schemaId = schema?.id ?? 0;
    const channel = { id, schemaId, topic, messageEncoding, metadata, messageCount: 0 };
    const builder = new McapRecordBuilder();
    builder.writeChannel(channel);
    this.#define(builder.buffer);
    return channel;
  }
}
