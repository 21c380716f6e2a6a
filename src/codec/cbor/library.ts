/** Describes CBOR: cbor-x writes it, and plexo's own reader reads it. */
import type { BinaryLibrary } from "../binary/binary-codec.ts";
import type { ByteLayout } from "../binary/large-integers.ts";
import { uintAt } from "../binary/large-integers.ts";
import { CborReader } from "./reader.ts";
import { bignumBytesMax } from "./tags.ts";

/** The part of cbor-x that is used. Its own types would force every user of plexo to install it. */
export interface CborX {
  readonly Encoder: new (
    options: object,
  ) => {
    encode(value: unknown): Uint8Array;
  };
}

export function cborLibrary({ Encoder }: CborX): BinaryLibrary {
  const encoder = new Encoder({
    useRecords: false,
    variableMapSize: true,
    tagUint8Array: false,
  });
  const integerMax = 2n ** BigInt(8 * bignumBytesMax) - 1n;
  return {
    name: "cbor",
    format: "CBOR",
    integerMin: -1n - integerMax,
    integerMax,
    write: (value) => encoder.encode(value),
    byteLayout: cborByteLayout,
    makeReader: (depthMax, int64) => new CborReader(depthMax, int64),
  };
}

const date = 0xc1;

const cborByteLayout: ByteLayout = {
  float: 0xfb,
  integer: (whole) => (whole < 0 ? [0x3b, -1 - whole] : [0x1b, whole]),
  sizeAt,
};

/** The byte layout of cbor-x's output, as far as `patchLargeIntegers` needs it. */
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
