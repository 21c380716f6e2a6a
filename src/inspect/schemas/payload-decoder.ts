/** Decodes payloads for display. The command, the console and the export all use this decoder. */
import { bytesCodec } from "../../codec/bytes.ts";
import type { Codec } from "../../codec/codec.ts";
import { makeCompressedCodec } from "../../codec/compressed/compressed-codec.ts";
import { codecNameOf } from "../../core/topic.ts";
import type { SchemaText } from "../../plexus/network/description.ts";
import { checkOptions, type OptionTable } from "../../util/checks/options.ts";
import { parseJson, parseJsonWithBigints } from "./exact-json.ts";
import { loadLibraryCodecs } from "./load-binary-codecs.ts";
import { jsonTextOf, loadTranscoder, textTranscoders } from "./load-transcoder.ts";
import { payloadFormatOf } from "./payload-format.ts";
import { checkedPayload, type Transcoder } from "./transcoder.ts";

/** Decodes the payloads of one topic. Each function throws a `CodecError` for a malformed payload. */
export interface Decoder {
  /** Returns JSON text, as `Transcoder.toJson` does. */
  readonly toJson: (payload: Uint8Array) => string;
  /**
   * Returns a value with the same fields as `toJson`, in the fastest way. Large integers may be
   * rounded, and bytes, dates and bigints may keep their types.
   */
  readonly toValue: (payload: Uint8Array) => unknown;
  /** Returns the parsed JSON of `toJson`, with bigints instead of rounded or quoted integers. */
  readonly toExactValue: (payload: Uint8Array) => unknown;
  /** @internal Returns the value that a program's codec reads, and takes its key from. */
  readonly decode: (payload: Uint8Array) => unknown;
}

/** Options of `loadDecoder`. */
export interface DecoderOptions {
  /** The maximum size of a compressed payload after decompression. Default: 1 MiB. */
  readonly bytesMax?: number | undefined;
}

const optionTable: OptionTable<DecoderOptions> = { bytesMax: "a number" };

/**
 * Returns a decoder for the payloads of a topic. It decodes what `loadTranscoder` does, and also
 * the compressed forms of those codecs.
 *
 * ```ts
 * const { toJson } = await loadDecoder("dev.brewery.Stock.json_gzip");
 * console.log(toJson(payload));
 * ```
 *
 * @param schema The schema that the payload's sender announces, if the codec needs one.
 * @throws {UsageError} (rejects) as `loadTranscoder` does, or if the compression is not available.
 *   Browsers have only gzip, which needs the package `fflate`.
 */
export async function loadDecoder(
  topic: string,
  schema?: SchemaText,
  options: DecoderOptions = {},
): Promise<Decoder> {
  checkOptions("loadDecoder", options, optionTable);
  return await loadDecoderBy(loadTranscoder, topic, schema, options);
}

/** @internal @param load Loads the transcoder for the uncompressed payloads. */
export async function loadDecoderBy(
  load: typeof loadTranscoder,
  topic: string,
  schema: SchemaText | undefined,
  options: DecoderOptions,
  decompress: (codec: Codec<Uint8Array>, payload: Uint8Array) => Uint8Array = (codec, payload) =>
    codec.decode(payload),
): Promise<Decoder> {
  const { codecName, compression } = payloadFormatOf(topic);
  const innerTopic = topic.slice(0, topic.lastIndexOf(".") + 1) + codecName;
  const decoder = decoderOf(codecName, await load(innerTopic, schema));
  if (compression === undefined) return decoder;
  const method = await (await loadLibraryCodecs()).compression(compression);
  const codec = makeCompressedCodec(bytesCodec, compression, options, () => method);
  const unpack = (payload: Uint8Array): Uint8Array =>
    decompress(codec, checkedPayload("a decoder", payload));
  return {
    toJson: (payload) => decoder.toJson(unpack(payload)),
    toValue: (payload) => decoder.toValue(unpack(payload)),
    toExactValue: (payload) => decoder.toExactValue(unpack(payload)),
    decode: (payload) => decoder.decode(unpack(payload)),
  };
}

/**
 * Like `loadDecoder`, but synchronous. Returns undefined unless the topic's codec is `json` or
 * `string_UTF-8` without compression, which need nothing loaded.
 */
export function textDecoderOf(topic: string): Decoder | undefined {
  const codecName = codecNameOf(topic);
  const transcoder = textTranscoders.get(codecName);
  return transcoder && decoderOf(codecName, transcoder);
}

function decoderOf(codecName: string, { toJson, decode }: Transcoder): Decoder {
  if (codecName !== "protobuf") {
    // For JSON, `toJson` would parse each message once more.
    const textOf = codecName === "json" ? jsonTextOf : toJson;
    return {
      toJson,
      decode,
      toValue: decode,
      toExactValue: (payload) => parseExactly(textOf(payload)),
    };
  }
  return {
    toJson,
    decode,
    // A decoded message differs from its JSON, in enumerations, times and unions.
    toValue: (payload) => parseJson(toJson(payload)),
    toExactValue(payload) {
      const json = toJson(payload);
      if (!/"-?\d+"/.test(json)) return parseExactly(json);
      // ProtoJSON quotes 64-bit integers. The decoded message tells them from strings of digits.
      const integers = bigintsIn(decode(payload), new Set());
      return JSON.parse(json, (_, value: unknown) =>
        typeof value === "string" && integers.has(value) ? BigInt(value) : value,
      ) as unknown;
    },
  };
}

/** @internal @param parse For a text without large integers. */
export function parseExactly(json: string, parse: (json: string) => unknown = parseJson): unknown {
  return /(?<![.\d])\d{16}/.test(json) ? parseJsonWithBigints(json) : parse(json);
}

function bigintsIn(value: unknown, found: Set<string>): Set<string> {
  if (typeof value === "bigint") found.add(String(value));
  else if (typeof value === "object" && value !== null && !ArrayBuffer.isView(value)) {
    for (const each of Object.values(value)) bigintsIn(each, found);
  }
  return found;
}
