/**
 * Loads the codecs that need a library through their entry points, which import modules of Node.
 * Only `load-binary-codecs.ts` may import this file.
 */
import { zlibMethod } from "../../codec/compressed/zlib.ts";
import type { LibraryCodecs } from "./load-binary-codecs.ts";

export const libraryCodecs: LibraryCodecs = {
  msgpack: async (options = {}) =>
    (await import("../../codec/msgpack.ts")).msgpackCodec<unknown>(undefined, options),
  cbor: async (options = {}) =>
    (await import("../../codec/cbor.ts")).cborCodec<unknown>(undefined, options),
  avro: async (schema) => (await import("./avro-transcoder.ts")).announcedAvro(schema),
  protobuf: () => import("../../codec/protobuf.ts"),
  compression: async (name) => zlibMethod(name),
};
