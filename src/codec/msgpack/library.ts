/** Describes MessagePack: msgpackr writes it, and plexo's own reader reads it. */
import type { BinaryLibrary } from "../binary/binary-codec.ts";
import type { ByteLayout } from "../binary/large-integers.ts";
import { uintAt } from "../binary/large-integers.ts";
import { MessagePackReader } from "./reader.ts";

/**
 * The part of msgpackr that is used. Its own types would force every user of plexo to install it.
 */
export interface Msgpackr {
  readonly Packr: new (
    options: object,
  ) => {
    pack(value: unknown): Uint8Array;
  };
}

export function messagePackLibrary({ Packr }: Msgpackr): BinaryLibrary {
  const packr = new Packr({ useRecords: false, variableMapSize: true });
  return {
    name: "msgpack",
    format: "MessagePack",
    integerMin: -(2n ** 63n),
    integerMax: 2n ** 64n - 1n,
    write: (value) => packr.pack(value),
    byteLayout: messagePackByteLayout,
    makeReader: (depthMax, int64) => new MessagePackReader(depthMax, int64),
  };
}

// The byte layout of msgpackr's output, as far as `patchLargeIntegers` needs it.

/** For the first bytes 0xc0 to 0xdf: the fixed number of bytes that follow. */
const rest = [
  0, 0, 0, 0, 1, 2, 4, 2, 3, 5, 4, 8, 1, 2, 4, 8, 1, 2, 4, 8, 2, 3, 5, 9, 17, 1, 2, 4, 2, 4, 2, 4,
];
/** How many of those bytes are a length prefix for further bytes. */
const lengths = [
  0, 0, 0, 0, 1, 2, 4, 1, 2, 4, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 4, 0, 0, 0, 0,
];

const messagePackByteLayout: ByteLayout = {
  float: 0xcb,
  integer: (whole) => [0xd3, whole],
  sizeAt(bytes, at) {
    const first = bytes[at] ?? 0;
    if (first < 0xa0 || first >= 0xe0) return 1;
    if (first < 0xc0) return 1 + (first & 0x1f);
    const size = 1 + (rest[first - 0xc0] ?? 0);
    const lengthBytes = lengths[first - 0xc0] ?? 0;
    return lengthBytes === 0 ? size : size + uintAt(bytes, at + 1, lengthBytes);
  },
};
