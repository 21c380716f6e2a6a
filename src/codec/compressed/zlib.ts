/** The algorithms of Node. */
import * as zlib from "node:zlib";
import { UsageError } from "../../util/errors.ts";
import type { Compression, Method } from "./compressed-codec.ts";

interface UnpackOptions {
  readonly maxOutputLength: number;
  readonly info: true;
}

/** What zlib returns with `info: true`. Node's type declarations lack it. */
interface Unpacked {
  readonly buffer: Uint8Array;
  readonly engine: { readonly bytesWritten: number };
}

/** Missing from Node 20 and its type declarations. */
interface Zstd {
  readonly zstdCompressSync?: (bytes: Uint8Array, options: object) => Uint8Array;
  readonly zstdDecompressSync?: (bytes: Uint8Array, options: object) => unknown;
  readonly constants: { readonly ZSTD_c_compressionLevel?: number };
}

export function zlibMethod(compression: Compression): Method {
  switch (compression) {
    case "brotli":
      return {
        levels: [4, 0, 11],
        compress: (bytes, level) =>
          zlib.brotliCompressSync(bytes, {
            params: {
              [zlib.constants.BROTLI_PARAM_QUALITY]: level,
              [zlib.constants.BROTLI_PARAM_SIZE_HINT]: bytes.length,
            },
          }),
        decompress: limited(zlib.brotliDecompressSync),
      };
    case "gzip":
      return {
        levels: [6, 1, 9],
        compress: (bytes, level) => zlib.gzipSync(bytes, { level }),
        decompress: limited(zlib.gunzipSync),
      };
    case "zstd":
      return zstd();
  }
}

function zstd(): Method {
  const { zstdCompressSync, zstdDecompressSync, constants } = zlib as unknown as Zstd;
  const { ZSTD_c_compressionLevel: levelName } = constants;
  if (!zstdCompressSync || !zstdDecompressSync || levelName === undefined) {
    throw new UsageError(`zstd needs Node 22.15 or later; this is ${process.versions.node}`, {
      details: { node: process.versions.node },
    });
  }
  return {
    levels: [3, 1, 22],
    compress: (bytes, level) => zstdCompressSync(bytes, { params: { [levelName]: level } }),
    decompress: limited(zstdDecompressSync),
  };
}

function limited(
  decompress: (bytes: Uint8Array, options: UnpackOptions) => unknown,
): Method["decompress"] {
  return (bytes, maxOutputLength) => {
    // "as": this is the result with `info`.
    const { buffer, engine } = decompress(bytes, { maxOutputLength, info: true }) as Unpacked;
    if (engine.bytesWritten < bytes.length) throw new Error("more data follows its end");
    return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length);
  };
}
