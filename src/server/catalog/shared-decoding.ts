/**
 * Decodes a message once for all parts of a server, which get it one after the other.
 * They share the value, so none may change it, or pass it to a user's code.
 */
import { Buffer } from "node:buffer";
import type { SchemaText } from "../../codec/schema.ts";
import { idOfSchema } from "../../core/schema-identity.ts";
import { codecNameOf } from "../../core/topic.ts";
import { parseJson } from "../../tools/schemas/exact-json.ts";
import { isBinaryNotation } from "../../tools/schemas/load-binary-codecs.ts";
import { jsonTextOf, transcoderFor } from "../../tools/schemas/load-transcoder.ts";
import {
  type Decoder,
  type DecoderOptions,
  loadDecoderBy,
  textDecoderOf,
} from "../../tools/schemas/payload-decoder.ts";
import { type Transcoder, withChecks } from "../../tools/schemas/transcoder.ts";

interface BinaryMessage {
  /** The id of its schema, or the name of a codec that needs none. */
  readonly formatId: string;
  readonly payload: Uint8Array;
  readonly value: unknown;
  json?: string;
}

/** A longer message is not shared, because its value would stay in memory until the next message. */
const lengthMax = 2 ** 20;

/** Its content identifies a message, because transports reuse their buffers, and replicas copy them. */
let lastText: string | undefined;
let lastValue: unknown;
let lastBinary: BinaryMessage | undefined;

/** @param parse Differs from `JSON.parse` only in its errors. */
export function parseShared(text: string, parse: (text: string) => unknown = parseJson): unknown {
  if (text.length > lengthMax) return parse(text);
  if (text !== lastText) {
    lastValue = parse(text);
    lastText = text;
  }
  return lastValue;
}

/** Like `textDecoderOf`, but `toValue` returns the shared value. */
export function sharedDecoderOf(topic: string): Decoder | undefined {
  const decoder = textDecoderOf(topic);
  if (decoder === undefined || codecNameOf(topic) !== "json") return decoder;
  return { ...decoder, toValue: decodeJson };
}

/** Like `loadDecoder`, but its functions use the shared value. */
export function loadSharedDecoder(
  topic: string,
  schema?: SchemaText,
  options: DecoderOptions = {},
): Promise<Decoder> {
  return loadDecoderBy(loadSharedTranscoder, topic, schema, options);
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
  if (payload.length > lengthMax) return { formatId, payload, value: decode(payload) };
  if (lastBinary?.formatId !== formatId || Buffer.compare(lastBinary.payload, payload) !== 0) {
    // The value may refer to the bytes.
    const copy = new Uint8Array(payload);
    lastBinary = { formatId, payload: copy, value: decode(copy) };
  }
  return lastBinary;
}
