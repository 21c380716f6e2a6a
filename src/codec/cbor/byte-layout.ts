/** The byte layout of cbor-x's output, as far as `patchLargeIntegers` needs it. */
import { type ByteLayout, uintAt } from "../binary/large-integers.ts";

const date = 0xc1;

export const cborByteLayout: ByteLayout = {
  float: 0xfb,
  integer: (whole) => (whole < 0 ? [0x3b, -1 - whole] : [0x1b, whole]),
  sizeAt,
};

function sizeAt(bytes: Uint8Array, at: number): number {
  const first = bytes[at] ?? 0;
  // The seconds of a date stay a float, which every decoder accepts.
  if (first === date) return 1 + sizeAt(bytes, at + 1);
  const info = first & 0x1f;
  const argumentBytes = info < 24 ? 0 : 1 << (info - 24);
  const major = first >> 5;
  if (major !== 2 && major !== 3) return 1 + argumentBytes;
  return 1 + argumentBytes + (info < 24 ? info : uintAt(bytes, at + 1, argumentBytes));
}
