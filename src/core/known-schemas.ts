/** The schemas that a plexus has met, by id. It keeps them for later readers, here and behind its transports. */

import type { SchemaText } from "../codec/schema.ts";
import {
  lengthOfSchema,
  parseSchemaRecord,
  type SchemaSource,
  verifiedSchema,
} from "./schema-record.ts";

/** The limits of the table, in schemas and in characters. The oldest schema goes first. */
const countMax = 16_384;
const lengthTotalMax = 16 * 2 ** 20;
/** A sender chooses its name. */
const nameLengthMax = 256;

export interface KnownSchema {
  readonly schema: SchemaText;
  /** The last sender that has sent the schema with its name. */
  senderName: string | undefined;
  /** True if any sender has had it only in its messages. */
  isUndescribed: boolean;
}

/** The members of a message that carry its schema. */
export interface SchemaMarks {
  readonly schemaId?: string | undefined;
  readonly schemaRecord?: string | undefined;
}

export class KnownSchemas {
  /** Called for each schema that is new to this table. */
  added: ((id: string, schema: SchemaText) => void) | undefined;
  readonly #parent: () => KnownSchemas | undefined;
  readonly #entries = new Map<string, KnownSchema>();
  #lengthTotal = 0;

  /** @param parent Returns the table of the parent plexus. */
  constructor(parent: () => KnownSchemas | undefined) {
    this.#parent = parent;
  }

  get(id: string): KnownSchema | undefined {
    return this.#entries.get(id) ?? this.#parent()?.get(id);
  }

  /** Takes the schema that a message carries. Ignores a record that is malformed or has another id. */
  receive({ schemaId, schemaRecord }: SchemaMarks): SchemaText | undefined {
    if (schemaId === undefined || schemaRecord === undefined) return undefined;
    const given = parseSchemaRecord(schemaRecord);
    const senderName = typeof given?.["sender"] === "string" ? given["sender"] : undefined;
    return this.add(schemaId, given, {
      senderName,
      isUndescribed: given?.["isUndescribed"] === true,
    });
  }

  /**
   * Takes a schema from any source.
   * @returns Undefined if it is malformed or too large, or does not have this id.
   */
  add(id: string, given: unknown, source: SchemaSource = {}): SchemaText | undefined {
    const { senderName, isUndescribed = false } = source;
    const shared = this.#parent()?.add(id, given, source);
    const known = this.#entries.get(id);
    const name = senderName?.slice(0, nameLengthMax) ?? known?.senderName;
    if (known !== undefined) {
      known.senderName = name;
      known.isUndescribed ||= isUndescribed;
      return known.schema;
    }
    const schema = shared ?? verifiedSchema(id, given);
    if (schema === undefined) return undefined;
    this.#entries.set(id, { schema, senderName: name, isUndescribed });
    this.#lengthTotal += lengthOfSchema(schema);
    for (const [oldId, old] of this.#entries) {
      if (this.#entries.size <= countMax && this.#lengthTotal <= lengthTotalMax) break;
      this.#entries.delete(oldId);
      this.#lengthTotal -= lengthOfSchema(old.schema);
    }
    this.added?.(id, schema);
    return schema;
  }
}
