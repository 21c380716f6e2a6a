/**
 * Decodes a message once for all parts of a server.
 * They share the value, so none may change it, or pass it to a user's code.
 */
import { Buffer } from "node:buffer";
import type { Codec } from "../../codec/codec.ts";
import { bytesMaxDefault } from "../../codec/compressed/compressed-codec.ts";
import type { SchemaText } from "../../codec/schema.ts";
import { idOfSchema } from "../../core/schema-identity.ts";
import { codecNameOf } from "../../core/topic.ts";
import { parseJson } from "../../inspect/schemas/exact-json.ts";
import { isBinaryNotation } from "../../inspect/schemas/load-binary-codecs.ts";
import { jsonTextOf, transcoderFor } from "../../inspect/schemas/load-transcoder.ts";
import {
  type Decoder,
  type DecoderOptions,
  loadDecoderBy,
  textDecoderOf,
} from "../../inspect/schemas/payload-decoder.ts";
import { type Transcoder, withChecks } from "../../inspect/schemas/transcoder.ts";
import { BurstCache, cachedBytesMax } from "./burst-cache.ts";

interface BinaryMessage {
  readonly value: unknown;
  json?: string;
}

/** Its content identifies a message, because transports reuse their buffers, and replicas copy them. */
const parsed = new BurstCache<unknown>();
const decoded = new BurstCache<BinaryMessage>();
const unpacked = new BurstCache<Uint8Array>();

/** @param parse Differs from `parseJson` only in its errors. */
export function parseShared(text: string, parse: (text: string) => unknown = parseJson): unknown {
  return parsed.get(text) ?? parsed.add(text, parse(text));
}

/** Like `textDecoderOf`, but `toValue` returns the shared value. */
export function sharedDecoderOf(topic: string): Decoder | undefined {
  const decoder = textDecoderOf(topic);
  if (decoder === undefined || codecNameOf(topic) !== "json") return decoder;
  return { ...decoder, decode: decodeJson, toValue: decodeJson };
}

/** Like `loadDecoder`, but its functions use the shared value. */
export function loadSharedDecoder(
  topic: string,
  schema?: SchemaText,
  options: DecoderOptions = {},
): Promise<Decoder> {
  return loadDecoderBy(loadSharedTranscoder, topic, schema, options, (codec, payload) =>
    unpackShared(codec, payload, options.bytesMax),
  );
}

/** @param bytesMax That of the codec. Another part may have decompressed the payload with a higher one. */
export function unpackShared(
  codec: Codec<Uint8Array>,
  payload: Uint8Array,
  bytesMax: number = bytesMaxDefault,
): Uint8Array {
  if (payload.length > cachedBytesMax) return codec.decode(payload);
  const key = keyOf(codec.name, payload);
  const known = unpacked.get(key);
  if (known !== undefined && known.length <= bytesMax) return known;
  // The result may refer to the payload, or to a much larger buffer of zlib.
  const bytes = new Uint8Array(codec.decode(payload));
  return unpacked.add(key, bytes, key.length + bytes.length);
}

/** Like `loadTranscoder`, but `decode` returns the shared value. */
export async function loadSharedTranscoder(
  topic: string,
  schema?: SchemaText,
): Promise<Transcoder> {
  const codecName = codecNameOf(topic);
  const transcoder = await transcoderFor(topic, schema);
  const { decode, jsonOf, fromJson } = transcoder;
  if (codecName === "json")
    return withChecks({ ...transcoder, decode: decodeJson, toJson: checkedJsonOf });
  if (jsonOf === undefined) return withChecks(transcoder);
  const formatId = schema && isBinaryNotation(codecName) ? idOfSchema(schema) : codecName;
  return withChecks({
    decode: (payload) => decodeBinary(payload, formatId, decode).value,
    toJson(payload) {
      const message = decodeBinary(payload, formatId, decode);
      message.json ??= jsonOf(message.value);
      return message.json;
    },
    fromJson,
  });
}

function decodeJson(payload: Uint8Array): unknown {
  return parseShared(jsonTextOf(payload));
}

function checkedJsonOf(payload: Uint8Array): string {
  const text = jsonTextOf(payload);
  parseShared(text);
  return text;
}

function decodeBinary(
  payload: Uint8Array,
  formatId: string,
  decode: Transcoder["decode"],
): BinaryMessage {
  if (payload.length > cachedBytesMax) return { value: decode(payload) };
  const key = keyOf(formatId, payload);
  // The value may refer to the bytes.
  return decoded.get(key) ?? decoded.add(key, { value: decode(new Uint8Array(payload)) });
}

/** @param formatId The id of the payload's schema, or the name of a codec that needs none. */
function keyOf(formatId: string, { buffer, byteOffset, length }: Uint8Array): string {
  return `${formatId} ${Buffer.from(buffer, byteOffset, length).toString("latin1")}`;
}
