/** Converts between Cap'n Proto payloads and JSON. */
import type { ElementType, FieldType, StructLayout } from "../../codec/capnp/layout.ts";
import { layoutCodec, layoutIn } from "../../codec/capnp/layout-codec.ts";
import type { SchemaText } from "../../plexus/network/description.ts";
import { transcoderOf } from "./codec-transcoder.ts";
import { parseJsonWithBigints } from "./exact-json.ts";
import { asBigint, asBytes, asFloat, withMembers } from "./json-to-value.ts";
import type { AnnouncedCodec } from "./transcoder.ts";

/** @throws {UsageError} if the schema is invalid. */
export function announcedCapnp({ text }: SchemaText): AnnouncedCodec {
  const layout = layoutIn(text);
  const codec = layoutCodec(layout);
  return {
    codec,
    transcoder: transcoderOf(codec, (json) => capnpValueOf(layout, parseJsonWithBigints(json))),
  };
}

function capnpValueOf({ fields }: StructLayout, json: unknown): unknown {
  return withMembers(json, (key) => fields.find(({ name }) => name === key), capnpPartOf);
}

function capnpPartOf(type: FieldType | ElementType, json: unknown): unknown {
  switch (type.kind) {
    case "number":
      if (type.number.name.startsWith("Float")) return asFloat(json);
      return type.number.bitCount === 64 ? asBigint(json) : json;
    case "data":
      return asBytes(json);
    case "group":
    case "struct":
      return capnpValueOf(type.layout, json);
    case "pointer":
      return capnpPartOf(type.to, json);
    case "list":
      return Array.isArray(json) ? json.map((each) => capnpPartOf(type.of, each)) : json;
    default:
      return json;
  }
}
