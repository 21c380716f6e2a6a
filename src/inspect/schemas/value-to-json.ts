/** Writes a decoded value as JSON text, including the types that JSON lacks. */
import { base64Of } from "../../util/text/base64.ts";

/**
 * Integers keep all their digits. Dates become ISO 8601, bytes become base64, and numbers that are
 * not finite become strings such as `"NaN"`.
 */
export function jsonOfValue(value: unknown): string {
  if (typeof value === "bigint") return String(value);
  if (typeof value === "number") return jsonOfNumber(value);
  if (Array.isArray(value)) return `[${value.map(jsonOfValue).join()}]`;
  if (value instanceof Uint8Array) return `"${base64Of(value)}"`;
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
