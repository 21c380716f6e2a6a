/** Prints and reads payloads. The codec's name, the last part of a topic, decides how. */
import { Buffer } from "node:buffer";
import { bytesCodec, CodecError, stringCodec, UsageError } from "plexo";
import { onOneLine } from "../../../util/text/one-line.ts";
import { type Decoder, isSelfDescribing, transcoderOf } from "./decoder.ts";
import { explainJsonError } from "./json-error-hint.ts";

/** The codec's name in a topic. */
export function codecNameOf(topic: string): string {
  return topic.slice(topic.lastIndexOf(".") + 1);
}

// Printing.

/** Codecs whose bytes are shown as they are, unless there is a decoder, and plain bytes. */
const binaryCodecNames: ReadonlySet<string> = new Set([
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

/**
 * Returns the members of a JSON object that show a payload, without line breaks: `"value":…` for JSON
 * (the original text, so that no number changes), text, and what `decode` can read, else `"hex":"…"`.
 * If the bytes do not fit the codec, `"error":"…"` precedes that.
 */
export function printPayload(codecName: string, bytes: Uint8Array, decode?: Decoder): string {
  if (decode !== undefined) return valueOrError(bytes, (given) => onOneLine(decode(given)));
  if (codecName === "json") return valueOrError(bytes, jsonOf);
  if (codecName === stringCodec.name) return valueOrError(bytes, quotedTextOf);
  if (binaryCodecNames.has(codecName)) return hexMember(bytes);
  return printUnknown(codecName, bytes);
}

function valueOrError(bytes: Uint8Array, read: (bytes: Uint8Array) => string): string {
  try {
    return `"value":${read(bytes)}`;
  } catch (cause) {
    if (!(cause instanceof CodecError)) throw cause;
    return `"error":${quoted(cause.message)},${hexMember(bytes)}`;
  }
}

/** For an unknown codec, shows the bytes in the best possible form. */
function printUnknown(codecName: string, bytes: Uint8Array): string {
  const reads = codecName.toLowerCase().includes("json")
    ? [jsonOf, printableTextOf]
    : [printableTextOf];
  for (const read of reads) {
    try {
      return `"value":${read(bytes)}`;
    } catch (cause) {
      if (!(cause instanceof CodecError)) throw cause;
    }
  }
  return hexMember(bytes);
}

/**
 * Returns JSON text on one line. Line breaks and tabs can only be white space between values, which is
 * removed.
 */
function jsonOf(bytes: Uint8Array): string {
  const text = stringCodec.decode(bytes).replace(/^\ufeff/, "");
  checkJson(text);
  return onOneLine(text.trim().replace(/[\t\n\r][\t\n\r ]*/g, ""));
}

function quotedTextOf(bytes: Uint8Array): string {
  return quoted(stringCodec.decode(bytes));
}

function printableTextOf(bytes: Uint8Array): string {
  const text = stringCodec.decode(bytes);
  // Control characters except tabs and line breaks.
  if (/(?![\t\n\r])\p{Cc}/u.test(text)) throw new CodecError("payload is not printable text");
  return quoted(text);
}

function hexMember(bytes: Uint8Array): string {
  return `"hex":"${hexOf(bytes)}"`;
}

function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("hex");
}

function quoted(text: string): string {
  return onOneLine(JSON.stringify(text));
}

/**
 * Returns a payload as a line that `PayloadReader` takes for its codec, or hex digits if it has none.
 * @throws {CodecError} if the bytes do not fit the codec.
 */
export function lineOfPayload(codecName: string, bytes: Uint8Array, decode?: Decoder): string {
  if (decode !== undefined) return onOneLine(decode(bytes));
  if (codecName === "json") return jsonOf(bytes);
  if (codecName === stringCodec.name) return onOneLine(stringCodec.decode(bytes));
  return hexOf(bytes);
}

// Reading.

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
  if (isSelfDescribing(codecName)) return await transcodingReader(codecName);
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
function readJsonLine(line: string): Uint8Array | undefined {
  // Concatenated files have byte order marks in the middle.
  const text = line.replace(/^\ufeff/, "");
  if (text.trim() === "") return undefined;
  checkJson(text, explainJsonError);
  // `trim` also removes characters that are not white space in JSON, but those have failed the check.
  return stringCodec.encode(text.trim());
}

/** Returns a reader that encodes lines of JSON as MessagePack or CBOR. */
async function transcodingReader(codecName: string): Promise<PayloadReader> {
  const { fromJson } = await transcoderOf(codecName);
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

/** @param explain Adds a remedy to the parser's message. */
function checkJson(
  text: string,
  explain = (_text: string, parserError: string): string => parserError,
): void {
  try {
    JSON.parse(text);
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new CodecError(`not JSON: ${explain(text, why)}`, { cause });
  }
}
