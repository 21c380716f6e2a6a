/** Reads payloads from lines of text. The codec's name, the last part of a topic, decides how. */
import { Buffer } from "node:buffer";
import { bytesCodec, CodecError, stringCodec, UsageError } from "plexo";
import { explainJsonError } from "./json-error-hint.ts";

/** The codec's name in a topic. */
export function codecNameOf(topic: string): string {
  return topic.slice(topic.lastIndexOf(".") + 1);
}

/** Codecs whose bytes are shown as they are, unless there is a decoder, and plain bytes. */
export const binaryCodecNames: ReadonlySet<string> = new Set([
  bytesCodec.name,
  "capnp",
  "pickle",
  "msgpack",
  "cbor",
  "protobuf",
  "avro",
  "structured-clone",
]);

/** Converts an MQTT topic or pattern to plexo's syntax, with dots, `*` and `>`. */
export function topicFromMqtt(topic: string): string {
  const parts = topic.split("/").map((part) => (part === "#" ? ">" : part === "+" ? "*" : part));
  return parts.join(".");
}

/** True for the codecs of plexo, also with the suffix (after `_`) of compression or encryption. */
export function isKnownCodec(codecName: string): boolean {
  const known = ["json", stringCodec.name, ...binaryCodecNames];
  return known.some((each) => `${codecName}_`.startsWith(`${each}_`));
}

/** Turns a line into a payload; returns undefined if the line is to be skipped. */
export type PayloadReader = (line: string) => Uint8Array | undefined;

const readers: ReadonlyMap<string, PayloadReader> = new Map([
  ["json", readJsonLine],
  [stringCodec.name, (line: string) => stringCodec.encode(line)],
  [bytesCodec.name, readHexLine],
]);

/**
 * Returns the reader for the payloads of `topic`: JSON lines for `json`, `msgpack` and `cbor`, text lines
 * for `string_UTF-8`, hex lines for `bytes`. It throws a {CodecError} if a line does not fit.
 * @param others Codecs whose lines are read as JSON, which the caller encodes.
 * @throws {UsageError} (rejects) for any other codec, or if the library of one is not installed.
 */
export async function payloadReaderOf(
  topic: string,
  others: readonly string[] = [],
): Promise<PayloadReader> {
  const codecName = codecNameOf(topic);
  if (others.includes(codecName)) return readJsonLine;
  if (codecName === "msgpack" || codecName === "cbor") return await transcodingReader(topic);
  const reader = readers.get(codecName);
  if (reader !== undefined) return reader;
  const known = [...readers.keys(), "msgpack", "cbor", ...others].join(", ");
  const own = topicFromMqtt(topic);
  const proposal = readers.has(codecNameOf(own)) ? own : `${own}.json`;
  const problem = isKnownCodec(codecName)
    ? `has the codec ${codecName}, which cannot be typed in`
    : `does not end in a codec that can be typed in, such as ${proposal}`;
  throw new UsageError(`topic ${topic} ${problem}; a topic to send to ends in one of: ${known}`, {
    details: { topic, codecName },
  });
}

/** Checks that the text is JSON, but sends it unchanged, so that no number is rounded. */
function readJsonLine(text: string): Uint8Array | undefined {
  if (text.trim() === "") return undefined;
  checkJson(text);
  // `trim` also removes characters that are not white space in JSON, but those have failed the check.
  return stringCodec.encode(text.trim());
}

/** Returns a reader that encodes lines of JSON as MessagePack or CBOR. */
async function transcodingReader(topic: string): Promise<PayloadReader> {
  const { loadTranscoder } = await import("plexo/schemas");
  const { fromJson } = await loadTranscoder(topic);
  return (line) => {
    const json = readJsonLine(line);
    return json && fromJson(stringCodec.decode(json));
  };
}

function readHexLine(line: string): Uint8Array {
  const digits = line.trim();
  const [unfit] = /[^0-9a-f]/i.exec(digits) ?? [];
  if (unfit !== undefined) {
    throw new CodecError(
      `not hex: ${JSON.stringify(unfit)} is not a hex digit; give two for each byte, with nothing between`,
    );
  }
  if (digits.length % 2 === 1) {
    throw new CodecError(`not hex: ${digits.length} digits, and a byte has two`);
  }
  return new Uint8Array(Buffer.from(digits, "hex"));
}

function checkJson(text: string): void {
  try {
    JSON.parse(text);
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new CodecError(`not JSON: ${explainJsonError(text, why)}`, { cause });
  }
}
