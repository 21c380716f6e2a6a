/** The byte layout of msgpackr's output, as far as `patchLargeIntegers` needs it. */
import { type ByteLayout, uintAt } from "../binary/large-integers.ts";

/** For the first bytes 0xc0 to 0xdf: the fixed number of bytes that follow. */
const rest = [
  0, 0, 0, 0, 1, 2, 4, 2, 3, 5, 4, 8, 1, 2, 4, 8, 1, 2, 4, 8, 2, 3, 5, 9, 17, 1, 2, 4, 2, 4, 2, 4,
];
/** How many of those bytes are a length prefix for further bytes. */
const lengths = [
  0, 0, 0, 0, 1, 2, 4, 1, 2, 4, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 4, 0, 0, 0, 0,
];

export const messagePackByteLayout: ByteLayout = {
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
