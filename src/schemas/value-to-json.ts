/** Value text: writes what a codec has decoded as JSON, for values that JSON itself lacks, too. */
import { Buffer } from "node:buffer";

/**
 * Integers keep all digits, however many. Dates become text in ISO 8601, bytes text in base64, and numbers
 * that are not finite their names.
 */
export function jsonOfValue(value: unknown): string {
  if (typeof value === "bigint") return String(value);
  if (typeof value === "number") return jsonOfNumber(value);
  if (Array.isArray(value)) return `[${value.map(jsonOfValue).join()}]`;
  if (value instanceof Uint8Array) return `"${Buffer.from(value).toString("base64")}"`;
  if (typeof value !== "object" || value === null || value instanceof Date) {
    return JSON.stringify(value ?? null);
  }
  const members = Object.entries(value).flatMap(([name, member]) =>
    member === undefined ? [] : `${JSON.stringify(name)}:${jsonOfValue(member)}`,
  );
  return `{${members.join()}}`;
}

function jsonOfNumber(value: number): string {
  if (Object.is(value, -0)) return "-0";
  return Number.isFinite(value) ? String(value) : `"${value}"`;
}
