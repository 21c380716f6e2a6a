/** Reads and writes 16-bit and 32-bit integers in network byte order, for ZMTP and PGM. */

/** Writes the low 16 bits of the integer `word` at `offset`. The caller makes sure that there is room. */
export function writeUint16(target: Uint8Array, offset: number, word: number): void {
  target[offset] = word >>> 8;
  target[offset + 1] = word;
}

/** Reads the unsigned 16 bits at `offset`, which must be inside `source`. */
export function readUint16(source: Uint8Array, offset: number): number {
  return ((source[offset] ?? 0) << 8) | (source[offset + 1] ?? 0);
}

/** Writes the low 32 bits of the integer `word` at `offset`. The caller makes sure that there is room. */
export function writeUint32(target: Uint8Array, offset: number, word: number): void {
  target[offset] = word >>> 24;
  target[offset + 1] = word >>> 16;
  target[offset + 2] = word >>> 8;
  target[offset + 3] = word;
}

/** Reads the unsigned 32 bits at `offset`, which must be inside `source`. */
export function readUint32(source: Uint8Array, offset: number): number {
  const high = ((source[offset] ?? 0) << 8) | (source[offset + 1] ?? 0);
  const low = ((source[offset + 2] ?? 0) << 8) | (source[offset + 3] ?? 0);
  return high * 0x1_0000 + low;
}
