/** Makes a stored payload readable. */
import { textDecoderOf } from "../../../inspect/schemas/payload-decoder.ts";
import type { Content } from "../api.ts";
import type { StoredMessage } from "../history/chunk.ts";
import { isTooLargeUnpacked, reasonOf } from "../history/decoding.ts";
import { limits } from "../history/limits.ts";
import type { TypeHistory } from "../history/type-history.ts";

const hexBytesMax = 256;
/** Of one answer. Beyond it, only payloads of at most `limits.startBytes` are shown in full. */
const answerBytesMax = 2 ** 20;

/** Returns a function for the payloads of one answer. */
export function contentReader(type: TypeHistory): (message: StoredMessage) => Content {
  let bytesLeft = answerBytesMax;
  return (message) => {
    const content = contentOf(type, message);
    if (content.kind !== "json" || content.json.length <= limits.startBytes) return content;
    bytesLeft -= content.json.length;
    if (bytesLeft >= 0) return content;
    const { byteCount, json } = content;
    return { kind: "huge", byteCount, start: json.slice(0, limits.startBytes) };
  };
}

export function contentOf({ topic, codec }: TypeHistory, message: StoredMessage): Content {
  const { payload, byteCount, format } = message;
  const asBytes = (why?: string): Content => {
    const hex = Buffer.from(payload.subarray(0, hexBytesMax)).toString("hex");
    return { kind: "bytes", byteCount, hex, ...(why !== undefined && { why }) };
  };
  if (codec.isEncrypted) return asBytes();
  const { decoding } = format;
  if (decoding === undefined) return asBytes("its schema is unavailable");
  if (decoding.decoder === undefined) return asBytes(decoding.failure ?? "its codec is loading");
  if (isHuge(message)) {
    if (textDecoderOf(topic) === undefined) return asBytes("it is too large to decode");
    // With `stream`, a character that is cut in two is left out.
    const start = new TextDecoder().decode(payload.subarray(0, limits.startBytes), {
      stream: true,
    });
    return { kind: "huge", byteCount, start };
  }
  try {
    return { kind: "json", byteCount, json: decoding.decoder.toJson(payload) };
  } catch (error) {
    if (isTooLargeUnpacked(error)) return { kind: "huge", byteCount, start: "" };
    return asBytes(`it cannot be decoded: ${reasonOf(error)}`);
  }
}

export function isHuge({ payload, byteCount }: StoredMessage): boolean {
  return byteCount > limits.decodedBytesMax || payload.length < byteCount;
}
