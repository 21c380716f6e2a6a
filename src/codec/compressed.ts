/**
 * "plexo/compressed": compresses the bytes of any codec. The topic shows it: `json` becomes
 * `json_brotli`, `json_gzip` or `json_zstd`.
 *
 * The first byte says whether the rest is compressed. Small messages are not, because they would
 * grow. The size of incoming data is limited before it is decompressed.
 */
import * as zlib from "node:zlib";
import { checkChoice } from "../checks/choice.ts";
import { checkOptions, type OptionTable } from "../checks/options.ts";
import { checkRange } from "../checks/ranges.ts";
import { UsageError } from "../errors.ts";
import { reasonOf } from "../text/failure-reason.ts";
import { checkCodec } from "./check-codec.ts";
import type { Codec } from "./codec.ts";
import { validationError } from "./data/validation-error.ts";

/** The algorithm. `zstd` needs Node 22.15 or later. */
export type Compression = "brotli" | "gzip" | "zstd";

/** Options of `compressedCodec`. */
export interface CompressedOptions {
  /** Messages with fewer bytes are sent uncompressed. Default: 512. */
  readonly thresholdBytes?: number | undefined;
  /**
   * Maximum uncompressed size of a message, on encode and decode. A few compressed bytes can reach
   * this size, and the decoded value can take 20 to 160 times as much memory. Default: 1 MiB.
   */
  readonly bytesMax?: number | undefined;
  /**
   * Effort: higher is slower and smaller. Default: 4 for brotli (0 to 11), 6 for gzip (1 to 9), 3
   * for zstd (1 to 22).
   */
  readonly level?: number | undefined;
}

const optionTable: OptionTable<CompressedOptions> = {
  thresholdBytes: "a number",
  bytesMax: "a number",
  level: "a number",
};
const thresholdBytesDefault = 512;
/**
 * Small enough that the decoded value of a short message fits into the heap of a small machine: 160 MiB
 * for a pickle.
 */
const bytesMaxDefault = 2 ** 20;
const bytesMaxLimit = 2 ** 31 - 1;

/** The first byte of a message. */
const forms = { asItIs: 0, compressed: 1 } as const;

interface Method {
  readonly levels: readonly [byDefault: number, min: number, max: number];
  readonly compress: (bytes: Uint8Array, level: number) => Uint8Array;
  /** Also returns how many bytes it consumed, so that trailing data is detected. */
  readonly decompress: (bytes: Uint8Array, options: UnpackOptions) => unknown;
}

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

/**
 * Wraps `codec` so that its bytes are compressed. The default is brotli, which compresses text best
 * at the speed of gzip.
 *
 * @throws {UsageError} if the argument is not a codec, an option is out of range, or this Node has
 *   no zstd.
 */
export function compressedCodec<T>(
  codec: Codec<T>,
  compression: Compression = "brotli",
  options: CompressedOptions = {},
): Codec<T> {
  checkCodec("compressedCodec", codec);
  checkOptions("compressedCodec", options, optionTable);
  const { compress, decompress, levels } = methodOf(compression);
  const [levelDefault, levelMin, levelMax] = levels;
  const { thresholdBytes = thresholdBytesDefault, bytesMax = bytesMaxDefault } = options;
  const { level = levelDefault } = options;
  checkRange("thresholdBytes", thresholdBytes, 0, bytesMaxLimit);
  checkRange("bytesMax", bytesMax, 1, bytesMaxLimit);
  checkRange("level", level, levelMin, levelMax);
  const limit = `at most ${bytesMax} are accepted (bytesMax)`;

  const unpack = (bytes: Uint8Array): Uint8Array => {
    // "as": this is the result with `info`.
    const { buffer, engine } = decompress(bytes, {
      maxOutputLength: bytesMax,
      info: true,
    }) as Unpacked;
    if (engine.bytesWritten < bytes.length) throw new Error("more data follows its end");
    return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length);
  };

  /** Returns the payload of the inner codec. Throws if the message is invalid. */
  const unwrap = (bytes: Uint8Array): Uint8Array => {
    const body = bytes.subarray(1);
    if (bytes[0] === forms.compressed) return unpack(body);
    if (bytes[0] !== forms.asItIs)
      throw new Error("its first byte is not that of a compressed message");
    if (body.length > bytesMax) throw new Error(`${body.length} bytes, ${limit}`);
    return body;
  };

  return {
    name: `${codec.name}_${compression}`,

    encode(value) {
      const bytes = codec.encode(value);
      if (bytes.length > bytesMax) {
        const reason = `${bytes.length} bytes, ${limit}`;
        throw validationError({ subject: "value", pointer: "", reason });
      }
      if (bytes.length >= thresholdBytes) {
        const packed = compress(bytes, level);
        if (packed.length < bytes.length) return withForm(forms.compressed, packed);
      }
      return withForm(forms.asItIs, bytes);
    },

    decode(bytes) {
      let unwrapped: Uint8Array;
      try {
        unwrapped = unwrap(bytes);
      } catch (cause) {
        const reason = isTooLong(cause)
          ? `too many bytes when unpacked, ${limit}`
          : reasonOf(cause);
        throw validationError({ subject: "payload", pointer: "", reason, cause });
      }
      return codec.decode(unwrapped);
    },

    get schema() {
      return codec.schema;
    },

    isSecret: codec.isSecret,
  };
}

/** Whether zlib's output exceeded `maxOutputLength`. */
function isTooLong(cause: unknown): boolean {
  return (cause as NodeJS.ErrnoException).code === "ERR_BUFFER_TOO_LARGE";
}

function withForm(form: number, bytes: Uint8Array): Uint8Array {
  const whole = new Uint8Array(1 + bytes.length);
  whole[0] = form;
  whole.set(bytes, 1);
  return whole;
}

function methodOf(compression: Compression): Method {
  switch (checkChoice("compression", compression, ["brotli", "gzip", "zstd"])) {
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
        decompress: (bytes, options) => zlib.brotliDecompressSync(bytes, options),
      };
    case "gzip":
      return {
        levels: [6, 1, 9],
        compress: (bytes, level) => zlib.gzipSync(bytes, { level }),
        decompress: (bytes, options) => zlib.gunzipSync(bytes, options),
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
    decompress: zstdDecompressSync,
  };
}
