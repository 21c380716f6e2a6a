/**
 * Replaces `node-codecs.ts` in bundles for browsers, and loads the libraries with `import()`.
 *
 * Each `import()` of a library has a literal name and is awaited directly in a `try`. Only then do
 * esbuild and webpack accept that the package is not installed.
 *
 * plexo's own modules are imported statically. For a module that is imported both ways, rolldown adds
 * a helper file to dist, and that file imports `node:module`.
 */
import { type BinaryLibrary, makeBinaryCodec } from "../../codec/binary/binary-codec.ts";
import { type CborX, cborLibrary } from "../../codec/cbor/library.ts";
import type { Codec } from "../../codec/codec.ts";
import { checkPortable, portableGzip } from "../../codec/compressed/portable-gzip.ts";
import { noSteps } from "../../codec/data/validation-steps.ts";
import { type Msgpackr, messagePackLibrary } from "../../codec/msgpack/library.ts";
import { setProtobufLoader } from "../../codec/protobuf/library.ts";
import { messageCodec, messageSchemaOf } from "../../codec/protobuf/message-codec.ts";
import { UsageError } from "../../util/errors.ts";
import type { IntegerOptions, LibraryCodecs } from "./load-binary-codecs.ts";

/** A CommonJS module, as `import()` returns it. */
interface CommonJs<Exports> {
  readonly default: Exports;
}

export const libraryCodecs: LibraryCodecs = {
  async msgpack(options) {
    try {
      // @ts-expect-error This build of the package has no types.
      const loaded = (await import("msgpackr/index-no-eval")) as CommonJs<Msgpackr>;
      return codecOf(messagePackLibrary(loaded.default), options);
    } catch (cause) {
      throw notLoaded("msgpack", "msgpackr", "2", cause);
    }
  },

  async cbor(options) {
    try {
      // "as": the package's types describe its ES module.
      const loaded = (await import("cbor-x/index-no-eval")) as unknown as CommonJs<CborX>;
      return codecOf(cborLibrary(loaded.default), options);
    } catch (cause) {
      throw notLoaded("cbor", "cbor-x", "1", cause);
    }
  },

  avro() {
    const message =
      "the codec avro needs the package avsc, which needs modules of Node that a browser lacks; " +
      "use it on a server, and send JSON to the page";
    return Promise.reject(new UsageError(message, { details: { codecName: "avro" } }));
  },

  async protobuf() {
    try {
      const library = {
        ...(await import("@bufbuild/protobuf")),
        ...(await import("@bufbuild/protobuf/wkt")),
      };
      // Vite may replace a missing package with an empty module.
      if (!Object.hasOwn(library, "fromBinary")) throw new TypeError("the module is empty");
      setProtobufLoader(() => library);
    } catch (cause) {
      throw notLoaded("protobuf", "@bufbuild/protobuf", "2", cause);
    }
    return { protobufCodec: messageCodec, messageSchema: messageSchemaOf };
  },

  async compression(name) {
    checkPortable(name);
    try {
      const { Gunzip, gzipSync } = await import("fflate");
      // Vite may replace a missing package with an empty module.
      if (typeof gzipSync !== "function") throw new TypeError("the module is empty");
      return portableGzip({ Gunzip, gzipSync });
    } catch (cause) {
      throw notLoaded("gzip", "fflate", "0.8", cause);
    }
  },
};

function codecOf(library: BinaryLibrary, options: IntegerOptions = {}): Codec<unknown> {
  return makeBinaryCodec(library, noSteps, options);
}

/** Browsers report a missing package and a failed download alike, so the message covers both. */
function notLoaded(codecName: string, name: string, version: string, cause: unknown): UsageError {
  const message =
    `the codec ${codecName} needs the package ${name}, which could not be loaded; ` +
    `if it is missing, run npm install ${name}@${version} and bundle the page again`;
  return new UsageError(message, { cause, details: { codecName, package: name } });
}
