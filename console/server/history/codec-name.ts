/** Splits a topic into its parts, and reads what the name of its codec says. */
import type { Compression } from "plexo/compressed";

export interface TopicParts {
  readonly namespace: string;
  readonly name: string;
  readonly codec: string;
}

export interface CodecName {
  /** The codec inside compression. */
  readonly inner: string;
  readonly compression: Compression | undefined;
  readonly isEncrypted: boolean;
  readonly needsSchema: boolean;
  /** True if a payload is UTF-8 text as it is. */
  readonly isText: boolean;
}

export function partsOf(topic: string): TopicParts {
  const parts = topic.split(".");
  // A non-plexo client may use a topic that has no codec.
  const codec = parts.length > 1 ? (parts.pop() ?? "") : "";
  const name = parts.pop() ?? "";
  return { namespace: parts.join("."), name, codec };
}

export function readCodecName(codec: string): CodecName {
  const compression = (["brotli", "gzip", "zstd"] as const).find((each) =>
    codec.endsWith(`_${each}`),
  );
  const inner = compression === undefined ? codec : codec.slice(0, -compression.length - 1);
  return {
    inner,
    compression,
    isEncrypted: /_xchacha20-poly1305(?:_|$)/.test(codec),
    needsSchema: ["avro", "capnp", "protobuf"].includes(inner),
    isText: codec === "json" || codec === "string_UTF-8",
  };
}
