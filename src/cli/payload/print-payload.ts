/** Prints payloads on one line: as decoded by `plexo/schemas`, or else as text or hex digits. */
import { Buffer } from "node:buffer";
import { CodecError, stringCodec } from "plexo";
import { type Decoder, loadDecoder } from "plexo/schemas";
import { textDecoderOf } from "../../inspect/schemas/payload-decoder.ts";
import { payloadFormatOf } from "../../inspect/schemas/payload-format.ts";
import { onOneLine } from "../../util/text/one-line.ts";
import { binaryCodecNames } from "./payload-text.ts";

/**
 * Loads the decoder of a topic whose codec needs no schema. Returns undefined for any other, and if
 * the payloads are printed as bytes.
 * @throws {UsageError} (rejects) if the library of an uncompressed codec is not installed.
 */
export async function loadSchemalessDecoder(topic: string): Promise<Decoder | undefined> {
  const { isDecodable, needsSchema, compression } = payloadFormatOf(topic);
  if (!isDecodable || needsSchema) return undefined;
  // Node 20 has no zstd, which must not prevent a request.
  return await loadDecoder(topic).catch((cause: unknown) => {
    if (compression === undefined) throw cause;
    return undefined;
  });
}

/**
 * Returns the members of a JSON object that show a payload, without line breaks: `"value":…` if it
 * can be decoded, else `"hex":"…"`. If the bytes do not fit the codec, `"error":"…"` precedes that.
 */
export function printPayload(
  codecName: string,
  bytes: Uint8Array,
  decoder: Decoder | undefined = textDecoderOf(codecName),
): string {
  if (decoder === undefined) {
    const value = binaryCodecNames.has(codecName) ? undefined : guessValue(codecName, bytes);
    return value === undefined ? `"hex":"${hexOf(bytes)}"` : `"value":${value}`;
  }
  try {
    return `"value":${jsonLineOf(decoder, bytes)}`;
  } catch (cause) {
    if (!(cause instanceof CodecError)) throw cause;
    return `"error":${quoted(cause.message)},"hex":"${hexOf(bytes)}"`;
  }
}

/**
 * Returns a payload as a line that `PayloadReader` takes for its codec, or hex digits if it has no
 * decoder.
 * @throws {CodecError} if the bytes do not fit the codec.
 */
export function lineOfPayload(
  codecName: string,
  bytes: Uint8Array,
  decoder: Decoder | undefined,
): string {
  if (decoder === undefined) return hexOf(bytes);
  const isText = payloadFormatOf(codecName).codecName === stringCodec.name;
  return isText ? onOneLine(String(decoder.toValue(bytes))) : jsonLineOf(decoder, bytes);
}

/** For an unknown codec, returns the bytes as JSON or as quoted text, if they are either. */
function guessValue(codecName: string, bytes: Uint8Array): string | undefined {
  const json = codecName.toLowerCase().includes("json") ? textDecoderOf("json") : undefined;
  const value = json && unlessMalformed(() => jsonLineOf(json, bytes));
  if (value !== undefined) return value;
  const text = unlessMalformed(() => stringCodec.decode(bytes));
  // Control characters except tabs and line breaks.
  return text === undefined || /(?![\t\n\r])\p{Cc}/u.test(text) ? undefined : quoted(text);
}

function unlessMalformed(read: () => string): string | undefined {
  try {
    return read();
  } catch (cause) {
    if (!(cause instanceof CodecError)) throw cause;
    return undefined;
  }
}

/** In JSON, line breaks and tabs can only be white space between values, which is removed. */
function jsonLineOf({ toJson }: Decoder, bytes: Uint8Array): string {
  const json = toJson(bytes).trim();
  // One simple search spares most payloads both replacements.
  if (!/[^ -~]/.test(json)) return json;
  return onOneLine(json.replace(/[\t\n\r][\t\n\r ]*/g, ""));
}

function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("hex");
}

/** Returns a JSON string that is safe on a terminal. */
export function quoted(text: string): string {
  return /^[\w.-]*$/.test(text) ? `"${text}"` : onOneLine(JSON.stringify(text));
}
