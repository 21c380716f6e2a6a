/** Loads each binary codec at its first use, in the way that Node or a browser needs. */
import type { Codec } from "../../codec/codec.ts";
import type { Compression, Method } from "../../codec/compressed/compressed-codec.ts";
import type { messageCodec, messageSchemaOf } from "../../codec/protobuf/message-codec.ts";
import type { SchemaText } from "../../plexus/network/description.ts";
import type { AnnouncedCodec } from "./transcoder.ts";

/** The codecs that need a schema. Each has the same name as the notation of its schemas. */
export type BinaryNotation = "avro" | "capnp" | "protobuf";

/** The functions of plexo/protobuf. */
export interface ProtobufFunctions {
  readonly protobufCodec: typeof messageCodec;
  readonly messageSchema: typeof messageSchemaOf;
}

export interface IntegerOptions {
  readonly int64?: "bigint";
}

/** The codecs that need a library. A missing library results in a `UsageError`. */
export interface LibraryCodecs {
  msgpack(options?: IntegerOptions): Promise<Codec<unknown>>;
  cbor(options?: IntegerOptions): Promise<Codec<unknown>>;
  avro(schema: SchemaText): Promise<AnnouncedCodec>;
  protobuf(): Promise<ProtobufFunctions>;
  compression(name: Compression): Promise<Method>;
}

export function isBinaryNotation(name: string): name is BinaryNotation {
  return name === "avro" || name === "capnp" || name === "protobuf";
}

export async function loadLibraryCodecs(): Promise<LibraryCodecs> {
  // The `browser` field of package.json replaces this module with browser-codecs.ts. The import is
  // dynamic, so that the module has a file of its own in dist.
  return (await import("./node-codecs.ts")).libraryCodecs;
}

/** @throws {UsageError} (rejects) if the schema is invalid, or the codec is not available. */
export async function loadAnnouncedCodec(
  notation: BinaryNotation,
  schema: SchemaText,
): Promise<AnnouncedCodec> {
  if (notation === "capnp") return (await import("./capnp-transcoder.ts")).announcedCapnp(schema);
  const codecs = await loadLibraryCodecs();
  if (notation === "avro") return await codecs.avro(schema);
  const { announcedProtobuf } = await import("./protobuf-transcoder.ts");
  return announcedProtobuf(await codecs.protobuf(), schema);
}
