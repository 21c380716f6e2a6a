/** Decodes payloads into JSON values in which no integer is rounded. */
import { bytesCodec } from "../../../codec/bytes.ts";
import { compressedCodec } from "../../../codec/compressed.ts";
import { stringCodec } from "../../../codec/string.ts";
import { codecNameOf } from "../../../core/topic.ts";
import type { SchemaText } from "../../../plexus/network/description.ts";
import { reasonOf } from "../../../util/text/failure-reason.ts";
import { parseJson, parseJsonWithBigints } from "../../schemas/exact-json.ts";
import { loadTranscoder } from "../../schemas/load-transcoder.ts";

/** Throws if the payload is malformed. */
type Decode = (payload: Uint8Array) => unknown;

/** Returns a function, or the reason why no message of this topic and schema can be decoded. */
export async function loadDecoder(
  topic: string,
  schema: SchemaText | undefined,
): Promise<Decode | string> {
  const codec = codecNameOf(topic);
  if (/_xchacha20-poly1305(?:_|$)/.test(codec)) return "the type is encrypted";
  const compression = (["brotli", "gzip", "zstd"] as const).find((each) =>
    codec.endsWith(`_${each}`),
  );
  const inner = compression === undefined ? codec : codec.slice(0, -compression.length - 1);
  if (["avro", "capnp", "protobuf"].includes(inner)) {
    if (schema === undefined) return "the sender's schema was not recorded";
  } else if (!["json", stringCodec.name, "msgpack", "cbor"].includes(inner)) {
    return `the codec ${inner} cannot be exported`;
  }
  try {
    const decode = await loadPlainDecoder(inner, schema);
    if (compression === undefined) return decode;
    const packing = compressedCodec(bytesCodec, compression);
    return (payload) => decode(packing.decode(payload));
  } catch (cause) {
    return reasonOf(cause);
  }
}

async function loadPlainDecoder(codec: string, schema: SchemaText | undefined): Promise<Decode> {
  // Its transcoder would parse each message twice.
  if (codec === "json")
    return (payload) => parse(stringCodec.decode(payload).replace(/^\ufeff/, ""));
  const { toJson, decode } = await loadTranscoder(`payload.${codec}`, schema);
  if (codec !== "protobuf") return (payload) => parse(toJson(payload));
  // ProtoJSON quotes 64-bit integers. The decoded message tells them from strings of digits.
  return (payload) => {
    const json = toJson(payload);
    if (!/"-?\d+"/.test(json)) return parse(json);
    const integers = bigintsIn(decode(payload), new Set());
    return JSON.parse(json, (_, value: unknown) =>
      typeof value === "string" && integers.has(value) ? BigInt(value) : value,
    ) as unknown;
  };
}

function parse(json: string): unknown {
  return /(?<![.\d])\d{16}/.test(json) ? parseJsonWithBigints(json) : parseJson(json);
}

function bigintsIn(value: unknown, found: Set<string>): Set<string> {
  if (typeof value === "bigint") found.add(String(value));
  else if (typeof value === "object" && value !== null && !ArrayBuffer.isView(value)) {
    for (const each of Object.values(value)) bigintsIn(each, found);
  }
  return found;
}
