/** The schemas of a store's values. Each is written once, before the first value that has its id. */
import type { SchemaText } from "../codec/schema.ts";
import { decodeSchemaRecord, encodeSchemaRecord } from "../core/schema-record.ts";
import { ownPrefix } from "./server-sync.ts";
import type { LoggedValue, ValueLog } from "./value-log.ts";

/** The key of each record is the id of a schema. */
const topic = `${ownPrefix}schema`;
const fields = new Uint8Array(0);

export class SchemaRecords {
  readonly #log: ValueLog;
  readonly #write: (record: LoggedValue) => void;

  constructor(log: ValueLog, write: (record: LoggedValue) => void) {
    this.#log = log;
    this.#write = write;
  }

  has(id: string): boolean {
    return this.#log.topics.get(topic)?.has(id) === true;
  }

  get(id: string): SchemaText | undefined {
    const record = this.#log.topics.get(topic)?.get(id);
    return record && decodeSchemaRecord(id, record.payload);
  }

  /** @param schema Undefined if it is too large, and has only an id. */
  put(id: string, schema: SchemaText | undefined): void {
    if (schema === undefined || this.has(id)) return;
    this.#write({ topic, key: id, fields, payload: encodeSchemaRecord(schema) });
  }
}
