/**
 * Parses a JSON message once for all parts of a server, which get it one after the other.
 * They share the value, so none may change it, or pass it to a user's code.
 */
import { codecNameOf } from "../../core/topic.ts";
import { parseJson } from "../../tools/schemas/exact-json.ts";
import { jsonTextOf } from "../../tools/schemas/load-transcoder.ts";
import { type Decoder, textDecoderOf } from "../../tools/schemas/payload-decoder.ts";

/** A longer text is not shared, because its value would stay in memory until the next message. */
const lengthMax = 2 ** 20;

/** The text identifies the message, because transports reuse their buffers, and replicas copy them. */
let lastText: string | undefined;
let lastValue: unknown;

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
  return { ...decoder, toValue: (payload) => parseShared(jsonTextOf(payload)) };
}
