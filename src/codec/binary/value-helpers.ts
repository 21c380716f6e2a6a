/**
 * Helpers for values that msgpackr and cbor-x would encode in unexpected ways: large integers and
 * `undefined`.
 */

/**
 * Whether `value` is an integer that the libraries would write as a float, as they do with all numbers
 * of more than 32 bits. Programs in other languages would not accept that as an integer.
 */
export function isWideInteger(value: unknown): value is number {
  // The cheap check comes first, because this is called for every number.
  return (
    typeof value === "number" &&
    (value > 0xffff_ffff || value < -0x8000_0000) &&
    Number.isSafeInteger(value)
  );
}

/** Whether a number can represent this integer unambiguously. */
export function isSafeBigint(bigint: bigint): boolean {
  return bigint >= Number.MIN_SAFE_INTEGER && bigint <= Number.MAX_SAFE_INTEGER;
}

/** Returns a deep copy of `value` without undefined properties. */
export function withoutUndefined(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutUndefined);
  if (!isFields(value)) return value;
  const kept = Object.entries(value).filter(([, field]) => field !== undefined);
  return Object.fromEntries(kept.map(([key, field]) => [key, withoutUndefined(field)]));
}

/** Whether `value` is a plain object. Assumes a value that was validated or just decoded. */
function isFields(value: unknown): value is Record<string, unknown> {
  return (
    typeof value === "object" &&
    value !== null &&
    !(value instanceof Date) &&
    !(value instanceof Uint8Array)
  );
}
