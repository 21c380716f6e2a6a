/** Chooses the transcoder for a topic by the name of its codec. */

import { readFields } from "../../codec/json-schema/fields.ts";
import { stringCodec } from "../../codec/string.ts";
import { readUtf8 } from "../../codec/utf8.ts";
import { codecNameOf } from "../../core/topic.ts";
import type { SchemaText } from "../../plexus/network/description.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { UsageError } from "../../util/errors.ts";
import { transcoderOf } from "./codec-transcoder.ts";
import { parseExactJson, parseJson, parseJsonWithBigints } from "./exact-json.ts";
import { isBinaryNotation, loadAnnouncedCodec, loadLibraryCodecs } from "./load-binary-codecs.ts";
import { packedValueOf } from "./packed-value.ts";
import { checkSchemaText } from "./schema-text.ts";
import { type Transcoder, withChecks } from "./transcoder.ts";

/**
 * Returns a transcoder for the payloads of a topic. The last part of the topic names the codec.
 *
 * ```ts
 * const [sender] = network.type(topic)?.senders ?? [];
 * const { toJson } = await loadTranscoder(topic, sender?.schema);
 * console.log(toJson(payload));
 * ```
 *
 * `json`, `string_UTF-8` and `capnp` need no library. `msgpack`, `cbor`, `protobuf` and `avro` load
 * the library of their codec, and `avro` does not work in browsers.
 *
 * @param schema Required for `avro`, `capnp` and `protobuf`; `msgpack` and `cbor` find their dates,
 *   bytes and bigints by it, and validate nothing.
 *   To decode, pass the schema of the payload's sender: another version of the schema may
 *   yield a wrong value without an error.
 * @throws {UsageError} (rejects) for any other codec, if a required schema is missing or invalid, or
 *   if the codec or its library is not available.
 */
export async function loadTranscoder(topic: string, schema?: SchemaText): Promise<Transcoder> {
  if (typeof topic !== "string") {
    throw wrongArgument("the topic given to loadTranscoder", topic, "a string");
  }
  return withChecks(await transcoderFor(topic, schema));
}

/** Like `loadTranscoder`, without the checks of arguments. */
export async function transcoderFor(
  topic: string,
  schema: SchemaText | undefined,
): Promise<Transcoder> {
  const codecName = codecNameOf(topic);
  const details = { topic, codecName };
  const text = textTranscoders.get(codecName);
  if (text !== undefined) return text;
  if (codecName === "msgpack" || codecName === "cbor") {
    const codecs = await loadLibraryCodecs();
    const plain = transcoderOf(await codecs[codecName](), (json) => parseExactJson(json));
    const fields = readFields(schema);
    if (fields === undefined) return plain;
    // Only with this option does the codec write small bigints.
    const writer = await codecs[codecName]({ int64: "bigint" });
    return {
      ...plain,
      fromJson: (json) => writer.encode(packedValueOf(fields, parseJsonWithBigints(json))),
    };
  }
  if (!isBinaryNotation(codecName)) {
    const known = `json, ${stringCodec.name}, msgpack, cbor, avro, capnp, protobuf`;
    const message = `there is no transcoder for ${topic}; the topic has to end in one of: ${known}`;
    throw new UsageError(message, { details });
  }
  if (schema === undefined) {
    const message = `the codec of ${topic} needs a schema; give the one that its sender announces`;
    throw new UsageError(message, { details });
  }
  checkSchemaText("the schema given to loadTranscoder", schema);
  if (schema.notation !== codecName) {
    const message = `the schema for ${topic} has the notation ${schema.notation}, not ${codecName}`;
    throw new UsageError(message, { details });
  }
  return (await loadAnnouncedCodec(codecName, schema)).transcoder;
}

/** Passes the text on unchanged, so that no number is rounded. */
const jsonTranscoder: Transcoder = {
  decode: (payload) => parseJson(jsonTextOf(payload)),
  toJson: (payload) => checkedJson(jsonTextOf(payload)),
  fromJson: (json) => stringCodec.encode(checkedJson(json)),
};

const stringTranscoder: Transcoder = {
  decode: (payload) => stringCodec.decode(payload),
  toJson: (payload) => JSON.stringify(stringCodec.decode(payload)),
  // "as": the codec rejects anything but a string.
  fromJson: (json) => stringCodec.encode(parseJson(json) as string),
};

/** The transcoders that need nothing loaded, by the name of their codec. */
export const textTranscoders: ReadonlyMap<string, Transcoder> = new Map([
  ["json", jsonTranscoder],
  [stringCodec.name, stringTranscoder],
]);

/** Removes a byte order mark, which `JSON.parse` rejects. */
export function jsonTextOf(payload: Uint8Array): string {
  return readUtf8(payload, "omit");
}

function checkedJson(text: string): string {
  parseJson(text);
  return text;
}
