/** JSON values with the meaning that Python gives them in a template. Undefined is Jinja's. */
import { isObject } from "../../../util/checks/is-object.ts";
import { CodecError } from "../../../util/errors.ts";
import { stateBytesMax } from "../limits.ts";

const decimal = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i;

/** A payload does not fit its entity or its template. */
export function mismatch(reason: string): CodecError {
  return new CodecError(reason);
}

/** Quotes the beginning of a device's text, for an error message. */
export function quoted(text: string): string {
  return JSON.stringify(text.length > 100 ? `${text.slice(0, 100)}…` : text);
}

/** @throws {CodecError} if a template makes text grow beyond the size of a payload. */
export function checkLength(length: number): void {
  if (length > stateBytesMax) throw mismatch("the template's result is too long");
}

export function joined(left: string, right: string): string {
  checkLength(left.length + right.length);
  return left + right;
}

/** Like Python's `str`, except that lists and objects are JSON, and `1.0` is `1`. */
export function textOf(value: unknown): string {
  if (typeof value === "string") return value;
  if (value === undefined) return "";
  if (value === null) return "None";
  if (typeof value === "boolean") return value ? "True" : "False";
  return typeof value === "number" ? String(value) : JSON.stringify(value);
}

export function isTruthy(value: unknown): boolean {
  if (Array.isArray(value)) return value.length > 0;
  return isObject(value) ? Object.keys(value).length > 0 : Boolean(value);
}

/** Like Python's `float`; undefined where that fails. */
export function numberOf(value: unknown): number | undefined {
  if (typeof value === "number" || typeof value === "boolean") return Number(value);
  if (typeof value !== "string") return undefined;
  const text = value.trim();
  if (/^[+-]?nan$/i.test(text)) return Number.NaN;
  return decimal.test(text) ? Number(text) : undefined;
}

/** The operand of arithmetic, which may not be text. @throws {CodecError} */
export function operandOf(value: unknown): number {
  if (typeof value === "number" || typeof value === "boolean") return Number(value);
  throw mismatch(`${quoted(textOf(value))} is not a number`);
}

export function areEqual(left: unknown, right: unknown): boolean {
  const plain = (value: unknown): unknown => (typeof value === "boolean" ? Number(value) : value);
  return plain(left) === plain(right);
}

/** Reads only own data, never a prototype or a method. @throws {CodecError} */
export function memberOf(parent: unknown, key: unknown): unknown {
  if (parent === undefined) throw mismatch(`the payload has no ${quoted(textOf(key))}`);
  if (typeof key === "number") {
    return Array.isArray(parent) || typeof parent === "string" ? parent.at(key) : undefined;
  }
  const isOwn = typeof key === "string" && isObject(parent) && Object.hasOwn(parent, key);
  return isOwn ? parent[key] : undefined;
}

export function contains(whole: unknown, part: unknown): boolean {
  if (Array.isArray(whole)) return whole.some((each) => areEqual(each, part));
  if (typeof part !== "string") return false;
  if (typeof whole === "string") return whole.includes(part);
  return isObject(whole) && Object.hasOwn(whole, part);
}

/** Rounds a tie to the even digit, as Python does. */
export function rounded(value: number, digits: number): number {
  const scale = 10 ** digits;
  // Only such a binary fraction lies exactly between two decimal ones.
  const isTie = Math.abs(value * 2 ** (digits + 1)) % 2 === 1;
  if (digits < 0) return Math.round(value * scale) * 10 ** -digits;
  if (isTie) return (2 * Math.round((value * scale) / 2)) / scale;
  return Number(value.toFixed(digits));
}
