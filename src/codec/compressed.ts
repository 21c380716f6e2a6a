/**
 * "plexo/compressed": compresses the bytes of any codec. The topic shows it: `json` becomes
 * `json_brotli`, `json_gzip` or `json_zstd`.
 *
 * The first byte says whether the rest is compressed. Small messages are not, because they would
 * grow. The size of incoming data is limited before it is decompressed.
 */
import type { Codec } from "./codec.ts";
import {
  type CompressedOptions,
  type Compression,
  makeCompressedCodec,
} from "./compressed/compressed-codec.ts";
import { zlibMethod } from "./compressed/zlib.ts";

export type { CompressedOptions, Compression };

/**
 * Wraps `codec` so that its bytes are compressed. The default is brotli, which compresses text best
 * at the speed of gzip.
 *
 * @throws {UsageError} if the argument is not a codec, an option is out of range, or this Node has
 *   no zstd. In a browser, also for every algorithm but `gzip`, which needs the package `fflate` there.
 */
export function compressedCodec<T>(
  codec: Codec<T>,
  compression: Compression = "brotli",
  options: CompressedOptions = {},
): Codec<T> {
  return makeCompressedCodec(codec, compression, options, zlibMethod);
}
