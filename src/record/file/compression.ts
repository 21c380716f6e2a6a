/** zstd and CRC-32, for chunks and for plexo's attachments. */
import { crc32 } from "node:zlib";
import { bytesOfJson, jsonOfBytes, viewOf } from "./bytes.ts";
import { recordBytesMax } from "./layout.ts";

export type Zstd = Pick<typeof import("@foxglove/wasm-zstd"), "compress" | "decompress">;

/** zstd's own default, 3, saves little more on small messages, and is slower. */
export const compressionLevel = 1;
/** The first level that finds the short matches in times and readings: a third smaller than level 1. */
export const denseLevel = 17;
/** That level is slow. A chunk of this size blocks the event loop for up to 0.1 s. */
export const denseChunkBytes: number = 120 * 1024;

export async function loadZstd(): Promise<Zstd> {
  const { default: zstd } = await import("@foxglove/wasm-zstd");
  await zstd.isLoaded;
  return zstd;
}

/** Continues `crc`. Some versions of Node return 0 for an empty array. */
export function addToCrc(crc: number, bytes: Uint8Array): number {
  return bytes.length === 0 ? crc : crc32(bytes, crc);
}

/** @throws {Error} if the bytes are damaged. */
export function decompress(
  zstd: Zstd,
  compressed: Uint8Array,
  { byteCount, crc }: { byteCount: number; crc: number },
): Uint8Array {
  // A block of zstd takes at least 4 bytes, and gives at most 128 KiB.
  if (byteCount > Math.min(recordBytesMax, compressed.length * 32_768)) {
    throw new RangeError("the uncompressed size is too large");
  }
  const { buffer, byteOffset, length } = zstd.decompress(compressed, byteCount);
  // Not a Buffer, whose slice() does not copy.
  const bytes = new Uint8Array(buffer, byteOffset, length);
  if (length !== byteCount || addToCrc(0, bytes) !== crc) throw new Error("the CRC is wrong");
  return bytes;
}

/** The data of an attachment: the size and the CRC of a JSON text, and the compressed text. */
export function pack(zstd: Zstd, value: unknown, isDense = false): Uint8Array {
  const text = bytesOfJson(value);
  const level = isDense && text.length <= denseChunkBytes ? denseLevel : compressionLevel;
  const compressed = zstd.compress(text, level);
  const bytes = new Uint8Array(8 + compressed.length);
  viewOf(bytes).setUint32(0, text.length, true);
  viewOf(bytes).setUint32(4, addToCrc(0, text), true);
  bytes.set(compressed, 8);
  return bytes;
}

/** @throws {Error} if the bytes are damaged. */
export function unpack(zstd: Zstd, bytes: Uint8Array): unknown {
  const view = viewOf(bytes);
  const expected = { byteCount: view.getUint32(0, true), crc: view.getUint32(4, true) };
  return jsonOfBytes(decompress(zstd, bytes.subarray(8), expected));
}
