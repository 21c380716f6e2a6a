/** Decoders: turn the payloads of binary codecs into JSON. Each loads its library when it is made. */
import type { Codec } from "plexo";
import type { SchemaText } from "plexo/network";
import { protobufJson } from "../schemas/protobuf-json.ts";
import { jsonOfValue } from "../schemas/value-to-json.ts";

/** Returns JSON text. @throws {CodecError} if the payload does not fit. */
export type Decoder = (bytes: Uint8Array) => string;

/** Codecs whose bytes say by themselves what they are. */
const selfDescribing: ReadonlyMap<string, () => Promise<Codec<unknown>>> = new Map([
  ["cbor", async () => (await import("plexo/cbor")).cborCodec<unknown>()],
  ["msgpack", async () => (await import("plexo/msgpack")).msgpackCodec<unknown>()],
]);

/**
 * A codec that needs no schema; undefined if it has another name.
 * @throws {UsageError} (rejects) if its library is not installed.
 */
export async function selfDescribingCodec(name: string): Promise<Codec<unknown> | undefined> {
  return await selfDescribing.get(name)?.();
}

/** By the codec's name, which is the notation of its schemas, too. */
const makers: ReadonlyMap<string, (schema: SchemaText) => Promise<Decoder>> = new Map([
  [
    "avro",
    async ({ text }) => {
      const { avroCodec } = await import("plexo/avro");
      return decoderOf(avroCodec(JSON.parse(text) as object, { int64: "bigint" }));
    },
  ],
  ["capnp", async ({ text }) => decoderOf((await import("plexo/capnp")).capnpCodec(text))],
  ["protobuf", async (schema) => (await protobufJson(schema)).print],
]);

/** The codecs whose payloads can be read and written only with a schema. */
export const schemaCodecNames: readonly string[] = [...makers.keys()];

/** Whether payloads of this codec can be decoded here. */
export function isDecodable(codecName: string): boolean {
  return makers.has(codecName) || selfDescribing.has(codecName);
}

export function needsSchema(codecName: string): boolean {
  return makers.has(codecName);
}

/**
 * @param schema As a sender provides it, if the codec needs one.
 * @throws {UsageError} (rejects) if the library is not installed. @throws {Error} if it is not a
 *   schema.
 */
export async function makeDecoder(
  codecName: string,
  schema?: SchemaText,
): Promise<Decoder | undefined> {
  const codec = await selfDescribingCodec(codecName);
  if (codec !== undefined) return decoderOf(codec);
  return schema && (await makers.get(codecName)?.(schema));
}

function decoderOf(codec: Codec<unknown>): Decoder {
  return (bytes) => jsonOfValue(codec.decode(bytes));
}
