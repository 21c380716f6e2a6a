/** Writes and reads a schema as stores and messages hold it, and checks one that comes from outside. */

import type { SchemaText } from "../codec/schema.ts";
import { decodeUtf8, encodeUtf8 } from "../protocol/utf8.ts";
import { isObject } from "../util/checks/is-object.ts";
import { descriptorSetLengthMax, idOfSchema, schemaTextLengthMax } from "./schema-identity.ts";

const nameLengthMax = 1_024;
/** JSON takes at most six bytes for a character. */
const recordBytesMax = 6 * (schemaTextLengthMax + 3 * nameLengthMax) + descriptorSetLengthMax + 100;

export function encodeSchemaRecord({
  notation,
  text,
  typeName,
  descriptorSet,
}: SchemaText): Uint8Array {
  return encodeUtf8(JSON.stringify({ notation, text, typeName, descriptorSet }));
}

/** What the record in a message says about the sender. */
export interface SchemaSource {
  readonly senderName?: string | undefined;
  /** True if the sender's descriptions lack the schema, so that a reader cannot fetch it. */
  readonly isUndescribed?: boolean | undefined;
}

/** The record that a message carries, in printable ASCII. */
export function messageRecordOf(schema: SchemaText, source: SchemaSource = {}): string {
  const { notation, text, typeName, descriptorSet } = schema;
  const ofSender = { sender: source.senderName, isUndescribed: source.isUndescribed || undefined };
  return JSON.stringify({ notation, text, typeName, descriptorSet, ...ofSender }).replace(
    /[^ -~]/g,
    (each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** Undefined unless the bytes are the record of the schema with this id. */
export function decodeSchemaRecord(id: string, bytes: Uint8Array): SchemaText | undefined {
  try {
    if (bytes.length > recordBytesMax) return undefined;
    return verifiedSchema(id, JSON.parse(decodeUtf8(bytes)));
  } catch {
    return undefined;
  }
}

/** The unverified members of the record in a message; undefined if it is too long or no JSON object. */
export function parseSchemaRecord(record: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const given: unknown = record.length > recordBytesMax ? undefined : JSON.parse(record);
    return isObject(given) ? given : undefined;
  } catch {
    return undefined;
  }
}

/** Returns only the members of a schema; undefined if it is malformed or too large, or has another id. */
export function verifiedSchema(id: string, given: unknown): SchemaText | undefined {
  if (!isObject(given)) return undefined;
  const { notation, text, typeName, descriptorSet } = given;
  if (!isText(notation, nameLengthMax) || !isText(text, schemaTextLengthMax)) return undefined;
  const hasDescriptors =
    isText(typeName, nameLengthMax) && isText(descriptorSet, descriptorSetLengthMax);
  const schema = hasDescriptors ? { notation, text, typeName, descriptorSet } : { notation, text };
  return idOfSchema(schema) === id ? schema : undefined;
}

/** In characters. */
export function lengthOfSchema({ text, descriptorSet = "" }: SchemaText): number {
  return text.length + descriptorSet.length;
}

function isText(given: unknown, lengthMax: number): given is string {
  return typeof given === "string" && given.length <= lengthMax;
}
