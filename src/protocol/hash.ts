/** Two non-cryptographic hash functions: 32-bit FNV-1a, and MurmurHash3's finalizer. */

/** The initial value of FNV-1a with 32 bits. */
const offsetBasis = 0x811c9dc5;
const prime = 0x01000193;

/**
 * Hashes bytes with FNV-1a.
 * @param from An earlier hash to continue.
 * @returns A number from 0 to 2^32-1.
 */
export function fnv1a(bytes: Uint8Array, from: number = offsetBasis): number {
  let hash = from;
  // Use an indexed loop, and always the same array type: this hashes payloads, and an iterator
  // takes twice as long.
  for (let index = 0; index < bytes.length; index++) {
    hash = Math.imul(hash ^ (bytes[index] as number), prime);
  }
  return hash >>> 0;
}

/** Like `fnv1a`, for the four bytes of `word`, the most significant first. */
export function fnv1aOfWord(word: number, from: number): number {
  let hash = from;
  for (let shift = 24; shift >= 0; shift -= 8) {
    hash = Math.imul(hash ^ ((word >>> shift) & 0xff), prime);
  }
  return hash >>> 0;
}

/**
 * Spreads differences in a few bits over all 32.
 * @returns A number from 0 to 2^32-1.
 */
export function mix(hash: number): number {
  let mixed = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}
