/** Lets a snapshot carry the schemas of its values, because no message may follow it. */

import {
  decodeFields,
  encodeFields,
  schemaIdIn,
  withSchemaField,
} from "../../protocol/compact/fields.ts";
import type { KeptMessage, KeptValue, Snapshot } from "../../protocol/kept/control-messages.ts";
import { PeerError } from "../../util/errors.ts";
import type { CallHost } from "../calls/call-host.ts";
import { schemaRecordOf } from "./schemas-ahead.ts";

/** Adds each schema to the first value with its id. Other control messages stay as they are. */
export function withSchemas(host: CallHost, message: KeptMessage): KeptMessage {
  if (message.kind !== "told") return message;
  const { topic, from } = message;
  const values = [...message.values];
  for (const { index, value, schemaId } of firstOfEachSchema(message)) {
    if (recordIn(value) !== undefined) continue;
    const source = { topic, schemaId, sentNeuron: undefined };
    const record = schemaRecordOf(host, source, from === host.origin.text);
    if (record !== undefined)
      values[index] = { ...value, fields: withSchemaField(value.fields, record) };
  }
  return { ...message, values };
}

/** Takes the schemas of a snapshot, before its values are read. */
export function receiveSchemas(host: CallHost, snapshot: Snapshot): void {
  for (const { value, schemaId } of firstOfEachSchema(snapshot))
    host.schemas.receive({ schemaId, schemaRecord: recordIn(value) });
}

/** The value without its schema; undefined if it carries none. */
export function withoutSchema(value: KeptValue): KeptValue | undefined {
  if (recordIn(value) === undefined) return undefined;
  return {
    ...value,
    fields: encodeFields({ ...decodeFields(value.fields), schemaRecord: undefined }),
  };
}

function* firstOfEachSchema({
  values,
}: Snapshot): Generator<{ index: number; value: KeptValue; schemaId: string }> {
  const seen = new Set<string>();
  for (const [index, value] of values.entries()) {
    const schemaId = schemaIdIn(value.fields);
    if (schemaId === undefined || seen.has(schemaId)) continue;
    seen.add(schemaId);
    yield { index, value, schemaId };
  }
}

function recordIn({ fields }: KeptValue): string | undefined {
  try {
    return fields.length === 0 ? undefined : decodeFields(fields).schemaRecord;
  } catch (cause) {
    // The subscriber reports malformed fields when it reads the value.
    if (cause instanceof PeerError) return undefined;
    throw cause;
  }
}
