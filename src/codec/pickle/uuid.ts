/** Converts UUIDs between a string and the 128-bit integer that Python's `UUID` holds. */
import { reversedBytes } from "./integer.ts";

const digitCount = 32;
const digitsOnly = /^[0-9a-f]{32}$/;

/** Undefined if the value is not a 128-bit integer. */
export function uuidFrom(integer: unknown): string | undefined {
  if (typeof integer !== "bigint" && typeof integer !== "number") return undefined;
  const digits = integer.toString(16).padStart(digitCount, "0");
  if (!digitsOnly.test(digits)) return undefined;
  return (
    `${digits.slice(0, 8)}-${digits.slice(8, 12)}-${digits.slice(12, 16)}-` +
    `${digits.slice(16, 20)}-${digits.slice(20)}`
  );
}

/** The UUID as a pickle integer; the last byte holds the sign. */
export function integerBytesOf(uuid: string): Uint8Array {
  return reversedBytes(uuid.replaceAll("-", ""), digitCount / 2 + 1);
}
