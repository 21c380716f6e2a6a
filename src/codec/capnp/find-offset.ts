/**
 * Finds the offset of a field, by writing test patterns into a struct's data and calling the
 * field's getter.
 */
import { type NumberKind, numberKinds } from "./number.ts";

export interface NumberPosition {
  readonly number: NumberKind;
  /** Index of its first byte in the data section. */
  readonly start: number;
}

/**
 * Across these patterns, no two offsets have the same bytes, and each bit is 0 in one pattern and 1
 * in another. So only one number type at one offset explains all results.
 */
const patterns: readonly ((index: number) => number)[] = [
  (index) => index,
  (index) => index >>> 8,
  (index) => ~index,
  (index) => ~(index >>> 8),
];

/**
 * @param data The data section that `read` reads. Its bytes are changed.
 * @returns undefined if `read` does not return a number from it.
 */
export function findNumber(data: Uint8Array, read: () => unknown): NumberPosition | undefined {
  const seen = patterns.map((pattern) => {
    const bytes = data.map((_, index) => pattern(index));
    data.set(bytes);
    return { view: new DataView(bytes.buffer), value: read() };
  });
  for (const number of Object.values<NumberKind>(numberKinds)) {
    for (let start = 0; start < data.length; start += number.bitCount / 8) {
      if (seen.every(({ view, value }) => Object.is(number.read(view, start), value))) {
        return { number, start };
      }
    }
  }
  return undefined;
}

/** @returns The index of the first bit in which two data sections differ. */
export function findBit(data: Uint8Array, other: Uint8Array): number {
  const byteIndex = data.findIndex((byte, index) => byte !== other[index]);
  const difference = (data[byteIndex] ?? 0) ^ (other[byteIndex] ?? 0);
  return byteIndex * 8 + Math.log2(difference);
}
