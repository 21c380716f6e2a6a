/**
 * Builds the binary codecs from announced schemas, and loads each at its first use. These codecs
 * import modules of Node, so only `load-binary-codecs.ts` may import this file.
 */
import type { AvroSchema } from "../codec/avro/library.ts";
import type { Codec } from "../codec/codec.ts";
import type { SchemaText } from "../plexus/network/description.ts";
import type { Schema } from "../schema.ts";
import { parseExactJson, parseJsonWithBigints } from "./exact-json.ts";
import { parseSchemaText, protobufDefinitionOf } from "./schema-text.ts";
import type { Transcoder } from "./transcoder.ts";
import type { TypesFileOptions } from "./types-file/types-file.ts";
import { jsonOfValue } from "./value-to-json.ts";

/** The codecs that need a schema. Each has the same name as the notation of its schemas. */
export type BinaryNotation = "avro" | "capnp" | "protobuf";

/** Each method rejects with a `UsageError` if the schema is invalid, or a library is missing. */
export interface BinaryCodecs {
  schemalessTranscoder(codecName: "msgpack" | "cbor"): Promise<Transcoder>;
  transcoder(notation: BinaryNotation, schema: SchemaText): Promise<Transcoder>;
  schema(notation: BinaryNotation, schema: SchemaText): Promise<Schema | undefined>;
  /** Returns `messageSchema` of plexo/protobuf, which loads its library only when it is called. */
  messageSchema(): Promise<TypesFileOptions["messageSchema"]>;
}

export const binaryCodecs: BinaryCodecs = {
  async schemalessTranscoder(codecName) {
    const codec =
      codecName === "cbor"
        ? (await import("../codec/cbor.ts")).cborCodec<unknown>()
        : (await import("../codec/msgpack.ts")).msgpackCodec<unknown>();
    return transcoderOf(codec, (json) => parseExactJson(json));
  },

  async transcoder(notation, schema) {
    if (notation === "protobuf") {
      const { protobufTranscoder } = await import("./protobuf-transcoder.ts");
      return protobufTranscoder(schema);
    }
    const { avroConverter, capnpConverter } = await import("./json-to-value.ts");
    const codec = await codecOf(notation, schema);
    const convert =
      notation === "avro" ? avroConverter(avroSchemaOf(schema)) : capnpConverter(schema.text);
    return transcoderOf(codec, (json) => convert(parseJsonWithBigints(json)));
  },

  async schema(notation, schema) {
    return (await codecOf(notation, schema)).schema;
  },

  async messageSchema() {
    return (await import("../codec/protobuf.ts")).messageSchema;
  },
};

async function codecOf(notation: BinaryNotation, schema: SchemaText): Promise<Codec<unknown>> {
  switch (notation) {
    case "avro": {
      const { avroCodec } = await import("../codec/avro.ts");
      return avroCodec(avroSchemaOf(schema), { int64: "bigint" });
    }
    case "capnp":
      return (await import("../codec/capnp.ts")).capnpCodec(schema.text);
    case "protobuf": {
      const { messageSchema, protobufCodec } = await import("../codec/protobuf.ts");
      return protobufCodec(messageSchema(protobufDefinitionOf(schema)));
    }
  }
}

function avroSchemaOf(schema: SchemaText): AvroSchema {
  // "as": `avroCodec` checks it.
  return parseSchemaText(schema) as AvroSchema;
}

function transcoderOf(codec: Codec<unknown>, valueOf: (json: string) => unknown): Transcoder {
  return {
    decode: (payload) => codec.decode(payload),
    toJson: (payload) => jsonOfValue(codec.decode(payload)),
    fromJson: (json) => codec.encode(valueOf(json)),
  };
}
