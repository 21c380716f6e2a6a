/** Describes CBOR: cbor-x writes it, and plexo's own reader reads it. */
import type { BinaryLibrary } from "../binary/binary-codec.ts";
import { cborByteLayout } from "./byte-layout.ts";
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
