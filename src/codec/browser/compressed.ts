/** "plexo/compressed" for browsers. */
import { Gunzip, gzipSync } from "fflate";
import type { Codec } from "../codec.ts";
import {
  type CompressedOptions,
  type Compression,
  type Method,
  makeCompressedCodec,
} from "../compressed/compressed-codec.ts";
import { checkPortable, portableGzip } from "../compressed/portable-gzip.ts";

export function compressedCodec<T>(
  codec: Codec<T>,
  compression: Compression = "brotli",
  options: CompressedOptions = {},
): Codec<T> {
  return makeCompressedCodec(codec, compression, options, methodOf);
}

function methodOf(compression: Compression): Method {
  checkPortable(compression);
  return portableGzip({ Gunzip, gzipSync });
}
