/** The binary codecs that the command can encode. It loads `plexo/schemas` only for them. */
import type { SchemaText } from "plexo/network";
import type { Transcoder } from "plexo/schemas";

/** The codecs whose payloads can be written only with a schema. */
export const schemaCodecNames: readonly string[] = ["avro", "capnp", "protobuf"];

/** Whether this is a binary codec whose payloads can be written without a schema. */
export function isSelfDescribing(codecName: string): boolean {
  return codecName === "cbor" || codecName === "msgpack";
}

export function needsSchema(codecName: string): boolean {
  return schemaCodecNames.includes(codecName);
}

/** @throws {UsageError} (rejects) if the library is not installed, or the schema is invalid. */
export async function transcoderOf(codecName: string, schema?: SchemaText): Promise<Transcoder> {
  const { loadTranscoder } = await import("plexo/schemas");
  // Only the last part of the topic matters.
  return await loadTranscoder(codecName, schema);
}
