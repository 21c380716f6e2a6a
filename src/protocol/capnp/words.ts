/** Helpers for Cap'n Proto words: reads little-endian 32-bit halves, and counts 64-bit words. */

/** Reads the unsigned 32 bits at `offset`, which must be inside `bytes`. */
export function uint32At(bytes: Uint8Array, offset: number): number {
  // Byte by byte: creating a DataView per message would cost more than reading the message.
  // "!": inside `bytes`, as the caller has checked.
  const low = bytes[offset]! | (bytes[offset + 1]! << 8);
  const high = bytes[offset + 2]! | (bytes[offset + 3]! << 8);
  return (low | (high << 16)) >>> 0;
}

/** The number of 8-byte words that hold `byteCount` bytes, which must be below 2^32-7. */
export function wordCountOf(byteCount: number): number {
  return (byteCount + 7) >>> 3;
}
