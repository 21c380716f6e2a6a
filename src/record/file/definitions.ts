/** The channels and announced schemas that a reader has found in one file. */

import type { SchemaText } from "../../codec/schema.ts";
import { decodeSchemaRecord, lengthOfSchema } from "../../core/schema-record.ts";
import type { MessageEvent } from "../../inspect/monitor/events.ts";
import { Fields } from "./bytes.ts";
import { names, opcodes, schemaBytesMax } from "./layout.ts";

/** Far beyond a topic and the id of a sender. It bounds the table of 65,536 channels. */
const channelBytesMax = 4_096;

/** How a file refers to the schema of a message. */
export interface SchemaReference {
  /** The id that the message has named. */
  readonly schemaId: string | undefined;
  /** The id of the schema that describes it. */
  readonly schema: string | undefined;
}

interface Channel extends SchemaReference {
  readonly topic: string;
  readonly sender: string | undefined;
}

export class Definitions {
  /** By id. */
  readonly channels: Map<number, Channel> = new Map();
  readonly #schemas = new Map<string, SchemaText>();
  #schemaLength = 0;

  /**
   * Takes a channel or a schema record, and ignores any other.
   * @param replaces False for a record without a checksum, which must not replace a known channel.
   * @throws {RangeError} if the record is malformed.
   */
  add(opcode: number | undefined, content: Uint8Array, replaces = true): void {
    if (opcode === opcodes.schema) this.#addSchema(new Fields(content));
    if (opcode !== opcodes.channel) return;
    const fields = new Fields(content.subarray(0, channelBytesMax));
    const id = fields.uint16();
    fields.uint16();
    const topic = fields.string();
    fields.string();
    const metadata = fields.map();
    if (!replaces && this.channels.has(id)) return;
    const [schemaId, schema] = [metadata.get("schemaId"), metadata.get("schema")];
    this.channels.set(id, { topic, sender: metadata.get("sender"), schemaId, schema });
  }

  /** The members of a message event; undefined if it has neither. */
  resolve(reference: SchemaReference): Pick<MessageEvent, "schemaId" | "schema"> | undefined {
    const { schemaId } = reference;
    // A schema that came too late for its message may have been recorded with a later one.
    const id = reference.schema ?? schemaId;
    if (id === undefined) return undefined;
    const schema = this.#schemas.get(id);
    if (schemaId === undefined) return schema && { schema };
    return schema === undefined ? { schemaId } : { schemaId, schema };
  }

  #addSchema(fields: Fields): void {
    fields.uint16();
    const id = fields.string();
    if (fields.string() !== names.announcedSchema || this.#schemas.has(id)) return;
    if (this.#schemaLength > schemaBytesMax) return;
    const schema = decodeSchemaRecord(id, fields.bytes(fields.uint32()));
    if (schema === undefined) return;
    this.#schemas.set(id, schema);
    this.#schemaLength += lengthOfSchema(schema);
  }
}
