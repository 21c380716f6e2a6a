/**
 * Whether a 32-bit float can hold `number`, apart from rounding. A larger number would become
 * Infinity.
 */
export function fitsFloat32(number: number): boolean {
  return Number.isFinite(Math.fround(number)) || !Number.isFinite(number);
}
