/** Reads what the last part of a topic says about its payloads. */
import type { Compression } from "../../codec/compressed/compressed-codec.ts";
import { stringCodec } from "../../codec/string.ts";
import { codecNameOf } from "../../core/topic.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { isBinaryNotation } from "./load-binary-codecs.ts";

/** How the payloads of a topic are encoded. */
export interface PayloadFormat {
  /** The codec without its compression: `json` for `json_gzip`. */
  readonly codecName: string;
  readonly compression: Compression | undefined;
  readonly isEncrypted: boolean;
  /** True if `loadDecoder` knows the codec. */
  readonly isDecodable: boolean;
  /** True if `loadDecoder` needs the schema of the sender. */
  readonly needsSchema: boolean;
}

const compressions = ["brotli", "gzip", "zstd"] as const;
const selfDescribing = ["json", stringCodec.name, "msgpack", "cbor"];

/** Returns the format of a topic's payloads. The last part of the topic names the codec. */
export function payloadFormatOf(topic: string): PayloadFormat {
  if (typeof topic !== "string") throw wrongArgument("the topic", topic, "a string");
  const name = codecNameOf(topic);
  const compression = compressions.find((each) => name.endsWith(`_${each}`));
  const codecName = compression === undefined ? name : name.slice(0, -compression.length - 1);
  const needsSchema = isBinaryNotation(codecName);
  return {
    codecName,
    compression,
    isEncrypted: /_xchacha20-poly1305(?:_|$)/.test(name),
    isDecodable: needsSchema || selfDescribing.includes(codecName),
    needsSchema,
  };
}
