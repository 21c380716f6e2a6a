/** Decodes a half-precision (16-bit) float. Source: RFC 8949, appendix D. */
export function floatFromHalf(half: number): number {
  const exponent = (half >> 10) & 0x1f;
  const digits = half & 0x3ff;
  const sign = half & 0x8000 ? -1 : 1;
  if (exponent === 0) return sign * digits * 2 ** -24;
  if (exponent < 31) return sign * (digits + 1_024) * 2 ** (exponent - 25);
  return digits === 0 ? sign * Number.POSITIVE_INFINITY : Number.NaN;
}
