/** gzip by fflate. The `DecompressionStream` of browsers is asynchronous, and codecs are not. */
import type * as fflate from "fflate";
import { UsageError } from "../../util/errors.ts";
import { type Compression, type Method, tooLongCode } from "./compressed-codec.ts";

type Fflate = Pick<typeof fflate, "Gunzip" | "gzipSync">;

/** Input is inflated in steps, so that little is allocated beyond the limit: a step yields 1 MiB at most. */
const stepBytes = 1024;
/** The checksum and the length of the content. */
const trailerBytes = 8;

/** @throws {UsageError} for an algorithm that browsers lack. */
export function checkPortable(compression: Compression): void {
  if (compression === "gzip") return;
  throw new UsageError(
    `${compression} does not work in a browser: use compressedCodec(codec, "gzip") in all programs`,
    { details: { compression } },
  );
}

export function portableGzip({ Gunzip, gzipSync }: Fflate): Method {
  return {
    levels: [6, 1, 9],
    // "as": the level was checked against `levels`.
    compress: (bytes, level) => gzipSync(bytes, { level, mtime: 0 } as fflate.GzipOptions),
    decompress(bytes, bytesMax) {
      const content = inflate(Gunzip, bytes, bytesMax);
      // fflate ignores the trailer.
      const trailer = new DataView(bytes.buffer, bytes.byteOffset + bytes.length - trailerBytes);
      if (
        trailer.getInt32(0, true) !== crc32(content) ||
        trailer.getUint32(4, true) !== content.length
      ) {
        throw new Error("it does not end with the checksum and length of its content");
      }
      return content;
    },
  };
}

function inflate(Gunzip: Fflate["Gunzip"], bytes: Uint8Array, bytesMax: number): Uint8Array {
  if (bytes.length <= trailerBytes) throw new Error("unexpected end of file");
  const parts: Uint8Array[] = [];
  let length = 0;
  const stream = new Gunzip((part) => {
    length += part.length;
    if (length > bytesMax) throw Object.assign(new RangeError("too long"), { code: tooLongCode });
    parts.push(part);
  });
  for (let at = 0; at < bytes.length; at += stepBytes) {
    stream.push(bytes.subarray(at, at + stepBytes), at + stepBytes >= bytes.length);
  }
  const content = new Uint8Array(length);
  let filled = 0;
  for (const part of parts) {
    content.set(part, filled);
    filled += part.length;
  }
  return content;
}

/** RFC 1952, section 8. */
const crcTable = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb8_8320 : 0);
  return crc;
});

function crc32(bytes: Uint8Array): number {
  let crc = -1;
  for (const byte of bytes) crc = (crc >>> 8) ^ (crcTable[(crc ^ byte) & 0xff] ?? 0);
  return ~crc;
}
