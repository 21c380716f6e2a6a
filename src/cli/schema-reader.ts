/** Schema reader: what the command can do with the schema that another program announces. */
import { type Codec, CodecError, stringCodec } from "plexo";
import type { SchemaText } from "plexo/network";
import { isDecodable, selfDescribingCodec } from "./decoder.ts";
import { exactJsonOf, jsonWithBigintsOf } from "../schemas/exact-json.ts";
import type { Misfit } from "./json-check.ts";
import { protobufJson } from "../schemas/protobuf-json.ts";

export interface SchemaReader {
  /**
   * Where a payload violates the schema.
   * @throws {Error} if the schema turns out to be unusable.
   */
  readonly misfitsOf: (payload: Uint8Array) => readonly Misfit[];
  /**
   * Makes a payload of JSON in the form that `echo` prints. Absent for codecs that need no schema.
   * @throws {CodecError} if the value does not fit.
   */
  readonly encode?: (json: Uint8Array) => Uint8Array;
}

/** Whether the messages of a codec can be checked against a schema. */
export function isCheckable(codecName: string): boolean {
  return codecName === "json" || isDecodable(codecName);
}

/** @throws {Error} (rejects) if the schema is invalid or not for this codec, or a library is missing. */
export async function readSchema(codecName: string, schema: SchemaText): Promise<SchemaReader> {
  const { notation, text } = schema;
  const codec = await selfDescribingCodec(codecName);
  const expected = codecName === "json" || codec !== undefined ? "json-schema" : codecName;
  if (notation !== expected) throw new Error(`its notation is ${notation}, not ${expected}`);
  if (notation === "json-schema") return await jsonReader(text, codec);
  if (notation === "protobuf") {
    const { decode, encode } = await protobufJson(schema);
    return binaryReader(decode, (json) => encode(exactJsonOf(json, "; put it in quotes")));
  }
  const { avroValueOf, capnpValueOf } = await import("../schemas/json-to-value.ts");
  if (notation === "avro") {
    const definition = JSON.parse(text) as object;
    const avro = (await import("plexo/avro")).avroCodec(definition, { int64: "bigint" });
    const type = (await import("../codec/avro/library.ts")).loadAvsc().Type.forSchema(definition);
    return binaryReader(
      (payload) => avro.decode(payload),
      (json) => avro.encode(avroValueOf(type, jsonWithBigintsOf(json))),
    );
  }
  const capnp = (await import("plexo/capnp")).capnpCodec(text);
  const layout = (await import("../codec/capnp/layout-reader.ts")).readLayout(text);
  return binaryReader(
    (payload) => capnp.decode(payload),
    (json) => capnp.encode(capnpValueOf(layout, jsonWithBigintsOf(json))),
  );
}

/** @param codec Undefined for JSON. */
async function jsonReader(text: string, codec: Codec<unknown> | undefined): Promise<SchemaReader> {
  const { JsonCheck } = await import("./json-check.ts");
  const check = new JsonCheck(text);
  const valueOf = (payload: Uint8Array): unknown =>
    codec === undefined ? JSON.parse(stringCodec.decode(payload)) : codec.decode(payload);
  return { misfitsOf: (payload) => check.misfitsOf(valueOf(payload)) };
}

function binaryReader(
  decode: (payload: Uint8Array) => unknown,
  encode: (json: Uint8Array) => Uint8Array,
): SchemaReader {
  return {
    encode,
    misfitsOf(payload) {
      try {
        decode(payload);
        return [];
      } catch (cause) {
        if (!(cause instanceof CodecError)) throw cause;
        const { pointer, reason } = cause.details;
        return [{ pointer: String(pointer), reason: `cannot be decoded: ${String(reason)}` }];
      }
    },
  };
}
