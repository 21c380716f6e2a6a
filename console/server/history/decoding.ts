/** Decodes the payloads of one codec and schema, once its library has loaded. */
import { bytesCodec } from "plexo";
import { compressedCodec } from "plexo/compressed";
import type { SchemaText } from "plexo/network";
import { loadTranscoder } from "plexo/schemas";
import type { CodecName } from "./codec-name.ts";
import { limits } from "./limits.ts";
import { memberOf } from "./schema-hints.ts";

/** Both functions throw if the payload is malformed. */
export interface Decoder {
  readonly toJson: (payload: Uint8Array) => string;
  /** Returns a value with the same fields as `toJson`. Its numbers may be rounded. */
  readonly toValue: (payload: Uint8Array) => unknown;
}

/** Thrown for a compressed payload that exceeds `limits.decodedBytesMax` when it is unpacked. */
export class HugePayloadError extends Error {}

const utf8 = new TextDecoder("utf-8", { fatal: true });

/** The text codecs are available at once, so that the first message of a type is plotted at once. */
const textDecoders = new Map<string, Decoder>([
  [
    "json",
    {
      toValue: (payload): unknown => JSON.parse(utf8.decode(payload)),
      toJson(payload) {
        const json = utf8.decode(payload);
        JSON.parse(json);
        return json;
      },
    },
  ],
  [
    "string_UTF-8",
    {
      toValue: (payload) => utf8.decode(payload),
      toJson: (payload) => JSON.stringify(utf8.decode(payload)),
    },
  ],
]);

export class Decoding {
  /** Undefined while it loads, and if loading has failed. */
  decoder: Decoder | undefined;
  /** Why there is no decoder. */
  failure: string | undefined;
  /** Resolves when `decoder` or `failure` is set. */
  readonly settled: Promise<void>;

  constructor(codec: CodecName, schema: SchemaText | undefined) {
    this.settled = this.#load(codec, schema).catch((error: unknown) => {
      this.failure = reasonOf(error);
    });
  }

  async #load(codec: CodecName, schema: SchemaText | undefined): Promise<void> {
    const { inner, compression } = codec;
    if (!/^(?:json|string_UTF-8|msgpack|cbor)$/.test(inner) && !codec.needsSchema) {
      throw new Error(`the console cannot decode the codec ${inner || "of this topic"}`);
    }
    const decoder = textDecoders.get(inner) ?? (await loadDecoder(inner, schema));
    if (compression === undefined) {
      this.decoder = decoder;
      return;
    }
    const packing = compressedCodec(bytesCodec, compression, { bytesMax: limits.decodedBytesMax });
    const unpack = (payload: Uint8Array): Uint8Array => {
      try {
        return packing.decode(payload);
      } catch (error) {
        const isHuge =
          error instanceof Error && memberOf(error.cause, "code") === "ERR_BUFFER_TOO_LARGE";
        throw isHuge ? new HugePayloadError() : error;
      }
    };
    this.decoder = {
      toJson: (payload) => decoder.toJson(unpack(payload)),
      toValue: (payload) => decoder.toValue(unpack(payload)),
    };
  }
}

async function loadDecoder(codec: string, schema: SchemaText | undefined): Promise<Decoder> {
  const { toJson, decode } = await loadTranscoder(`payload.${codec}`, schema);
  // A decoded protobuf message differs from its JSON, in enumerations, times and unions.
  if (codec === "protobuf")
    return { toJson, toValue: (bytes): unknown => JSON.parse(toJson(bytes)) };
  return { toJson, toValue: decode };
}

export function reasonOf(error: unknown): string {
  return (error instanceof Error ? error.message : String(error)).slice(0, 300);
}
