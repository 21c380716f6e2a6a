/**
 * Writes varints: integers from 0 to 2^53-1 in as few bytes as possible, 7 bits each, lowest first.
 */

/** From here on, shifts would lose bits. */
const shiftableMax = 2 ** 31;

export function varintByteCount(value: number): number {
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  if (value < 0x20_0000) return 3;
  let byteCount = 4;
  for (let rest = value / 0x1000_0000; rest >= 1; rest /= 0x80) byteCount += 1;
  return byteCount;
}

/**
 * Writes `value` at `offset`. The caller makes sure that there is room.
 * @returns The offset after it.
 */
export function writeVarint(target: Uint8Array, offset: number, value: number): number {
  let at = offset;
  let rest = value;
  for (; rest >= shiftableMax; rest = Math.floor(rest / 0x80)) target[at++] = (rest % 0x80) | 0x80;
  for (; rest >= 0x80; rest >>>= 7) target[at++] = (rest & 0x7f) | 0x80;
  target[at++] = rest;
  return at;
}
