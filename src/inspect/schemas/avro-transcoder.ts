/** Converts between Avro payloads and JSON. Browsers cannot load this file: avsc needs Node. */
import {
  type AvroSchema,
  type AvroType,
  isWrapped,
  kindOf,
  loadAvsc,
} from "../../codec/avro/library.ts";
import { avroCodec } from "../../codec/avro.ts";
import type { SchemaText } from "../../plexus/network/description.ts";
import { transcoderOf } from "./codec-transcoder.ts";
import { parseJsonWithBigints } from "./exact-json.ts";
import { asBigint, asBytes, asFloat, withMembers } from "./json-to-value.ts";
import { parseSchemaText } from "./schema-text.ts";
import type { AnnouncedCodec } from "./transcoder.ts";

/** @throws {UsageError} if avsc is not installed, or the schema is invalid. */
export function announcedAvro(schema: SchemaText): AnnouncedCodec {
  // "as": `avroCodec` checks it.
  const definition = parseSchemaText(schema) as AvroSchema;
  const codec = avroCodec(definition, { int64: "bigint" });
  const type = loadAvsc().Type.forSchema(definition);
  return {
    codec,
    transcoder: transcoderOf(codec, (json) => avroValueOf(type, parseJsonWithBigints(json))),
  };
}

function avroValueOf(type: AvroType, json: unknown): unknown {
  switch (kindOf(type)) {
    case "long":
      return asBigint(json);
    case "float":
    case "double":
      return asFloat(json);
    case "bytes":
    case "fixed":
      return asBytes(json);
    case "array":
      return Array.isArray(json) ? json.map((each) => avroValueOf(type.itemsType, each)) : json;
    case "map":
      return withMembers(json, () => type.valuesType, avroValueOf);
    case "record": {
      const typeOf = (key: string): AvroType | undefined =>
        type.fields.find(({ name }) => name === key)?.type;
      return withMembers(json, typeOf, avroValueOf);
    }
    case "union":
      return unionValueOf(type, json);
    default:
      return json;
  }
}

function unionValueOf(union: AvroType, json: unknown): unknown {
  const { types } = union;
  if (isWrapped(union)) {
    const typeOf = (key: string): AvroType | undefined =>
      types.find(({ branchName }) => branchName === key);
    return withMembers(json, typeOf, avroValueOf);
  }
  const isText = (type: AvroType): boolean => ["string", "enum"].includes(kindOf(type));
  if (typeof json === "string" && types.some(isText)) return json;
  // The branches of an unwrapped union have different JSON forms, so at most one changes the value.
  return types.reduce((value, type) => (value === json ? avroValueOf(type, json) : value), json);
}
