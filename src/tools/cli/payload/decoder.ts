/** Decides which payloads the command decodes with `plexo/schemas`, and loads that only for them. */
import type { SchemaText } from "plexo/network";
import type { Transcoder } from "plexo/schemas";

/** Returns a payload as JSON text. @throws {CodecError} if the payload does not fit. */
export type Decoder = (bytes: Uint8Array) => string;

/** The codecs whose payloads can be read and written only with a schema. */
export const schemaCodecNames: readonly string[] = ["avro", "capnp", "protobuf"];

/** Whether this is a binary codec whose payloads can be read without a schema. */
export function isSelfDescribing(codecName: string): boolean {
  return codecName === "cbor" || codecName === "msgpack";
}

export function needsSchema(codecName: string): boolean {
  return schemaCodecNames.includes(codecName);
}

/** Whether this is a binary codec that the command can decode. */
export function isDecodable(codecName: string): boolean {
  return needsSchema(codecName) || isSelfDescribing(codecName);
}

/** @throws {UsageError} (rejects) if the library is not installed, or the schema is invalid. */
export async function transcoderOf(codecName: string, schema?: SchemaText): Promise<Transcoder> {
  const { loadTranscoder } = await import("plexo/schemas");
  // Only the last part of the topic matters.
  return await loadTranscoder(codecName, schema);
}

/**
 * Returns undefined if the codec is not decodable, or needs a schema and none is given.
 * @param schema The schema that the sender announces.
 * @throws {UsageError} (rejects) if the library is not installed, or the schema is invalid.
 */
export async function makeDecoder(
  codecName: string,
  schema?: SchemaText,
): Promise<Decoder | undefined> {
  const canDecode = needsSchema(codecName) ? schema !== undefined : isSelfDescribing(codecName);
  return canDecode ? (await transcoderOf(codecName, schema)).toJson : undefined;
}
