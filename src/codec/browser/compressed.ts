/** "plexo/compressed" for browsers. */
import { UsageError } from "../../util/errors.ts";
import type { Codec } from "../codec.ts";
import {
  type CompressedOptions,
  type Compression,
  type Method,
  makeCompressedCodec,
} from "../compressed/compressed-codec.ts";
import { portableGzip } from "../compressed/portable-gzip.ts";

export function compressedCodec<T>(
  codec: Codec<T>,
  compression: Compression = "brotli",
  options: CompressedOptions = {},
): Codec<T> {
  return makeCompressedCodec(codec, compression, options, methodOf);
}

function methodOf(compression: Compression): Method {
  if (compression === "gzip") return portableGzip;
  throw new UsageError(
    `${compression} does not work in a browser: use compressedCodec(codec, "gzip") in all programs`,
    { details: { compression } },
  );
}
