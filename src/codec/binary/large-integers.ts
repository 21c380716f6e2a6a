/**
 * Rewrites large integers in an encoded payload. The libraries encode integers of more than 32 bits
 * as floats, which programs in other languages would not accept as integers.
 *
 * Both forms have nine bytes, so the payload is patched in place. Passing bigints to the libraries
 * would need a copy of the whole value, and take four times as long.
 */
import { isWideInteger } from "./value-helpers.ts";

/** The parts of a format's byte layout that patching needs. */
export interface ByteLayout {
  /** The first byte of a float of 64 bits. */
  readonly float: number;
  /**
   * The number of bytes from `at` to the next value, key or element. For an array or map, only its
   * header counts.
   */
  readonly sizeAt: (bytes: Uint8Array, at: number) => number;
  /** The first byte of a 64-bit integer, and the number that follows that byte. */
  readonly integer: (whole: number) => readonly [first: number, rest: number];
}

/** Patches the library's output in place. */
export function patchLargeIntegers(
  bytes: Uint8Array,
  { float, sizeAt, integer }: ByteLayout,
): Uint8Array {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let at = 0;
  while (at < bytes.length) {
    if (bytes[at] !== float) {
      at += sizeAt(bytes, at);
      continue;
    }
    const number = view.getFloat64(at + 1);
    if (isWideInteger(number)) {
      const [first, rest] = integer(number);
      view.setUint8(at, first);
      view.setInt32(at + 1, Math.floor(rest / 2 ** 32));
      // Takes the lowest 32 bits.
      view.setUint32(at + 5, rest);
    }
    at += 9;
  }
  return bytes;
}

/** Reads an unsigned integer of up to 4 bytes. */
export function uintAt(bytes: Uint8Array, at: number, byteCount: number): number {
  let value = 0;
  for (let index = at; index < at + byteCount; index += 1) {
    value = value * 0x100 + (bytes[index] ?? 0);
  }
  return value;
}
