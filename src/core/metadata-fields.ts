/**
 * Converts the metadata of an impulse (trace, timestamp, call mark, key) to and from optional wire
 * fields.
 */

import { encodeFields, type MessageFields, withSchemaField } from "../protocol/compact/fields.ts";
import { changeOf } from "../protocol/kept/change-id.ts";
import { IdOnlyFields, idFieldsOf } from "../protocol/schema-id.ts";
import type { ArrivalMetadata, Impulse } from "./impulse.ts";
import { traceContextOf } from "./trace-context.ts";

/** The largest timestamp that a Date can hold. */
const dateMsMax = 8.64e15;

/** Returns undefined if there is no metadata. */
export function fieldsOf(impulse: Impulse): Uint8Array | undefined {
  const { schemaId } = impulse;
  if (!impulse.hasMarks) return schemaId === undefined ? undefined : idFieldsOf(schemaId).encoded;
  const { trace, sentAtMs, call, key, staleAfterMs, version, changeId, unknownFields } = impulse;
  return (
    impulse.encodedFields ??
    encodeFields({
      ...trace,
      sentAtMs,
      call,
      key,
      staleAfterMs,
      version,
      changeId,
      schemaId,
      unknownFields,
    })
  );
}

/**
 * Adds the schema that a message carries to its encoded fields.
 * @param roomBytes The most that the fields may then take. Readers fetch a schema that does not fit.
 */
export function withSchemaOf(
  { schemaRecord }: Impulse,
  fields: Uint8Array | undefined,
  roomBytes: number,
): Uint8Array | undefined {
  if (schemaRecord === undefined || fields === undefined) return fields;
  const all = withSchemaField(fields, schemaRecord);
  return all.length <= roomBytes ? all : fields;
}

export function metadataOf(fields: MessageFields): ArrivalMetadata {
  if (fields instanceof IdOnlyFields) return fields;
  const { traceparent, tracestate, sentAtMs, call, key, staleAfterMs, version } = fields;
  const isDate = sentAtMs !== undefined && sentAtMs <= dateMsMax;
  return {
    trace: traceContextOf(traceparent, tracestate, fields.baggage),
    sentAtMs: isDate ? sentAtMs : undefined,
    call,
    key,
    staleAfterMs,
    version,
    changeId: changeOf(fields.changeId) && fields.changeId,
    schemaId: fields.schemaId,
    schemaRecord: fields.schemaRecord,
    unknownFields: fields.unknownFields,
  };
}
