/**
 * Values with the meaning that Python gives them. An int is a bigint, a float a number, a dict a
 * Map, and undefined is Jinja's. Source: the Python Language Reference, "Expressions".
 */
import { CodecError } from "../../../util/errors.ts";
import { checkLength, mismatch, quoted, spend, textOf } from "./values.ts";

export type Dict = ReadonlyMap<unknown, unknown>;
export type Numeric = bigint | number;

/** Jinja's UndefinedError. No filter replaces it by a default. */
export class UndefinedError extends CodecError {}

/** Python's TypeError, ValueError or OverflowError. A numeric filter replaces it by its default. */
export class InvalidError extends CodecError {}

export function invalid(value: unknown, expected: string): CodecError {
  return new InvalidError(`${quoted(strOf(value))} is not ${expected}`);
}

export function checkDefined(...values: readonly unknown[]): void {
  if (values.includes(undefined)) throw new UndefinedError("a field of the template is missing");
}

export function isDict(value: unknown): value is Dict {
  return value instanceof Map;
}

export function isList(value: unknown): value is readonly unknown[] {
  return Array.isArray(value);
}

export function isNumeric(value: unknown): value is Numeric | boolean {
  return typeof value === "bigint" || typeof value === "number" || typeof value === "boolean";
}

export function numericOf(value: unknown): Numeric {
  if (!isNumeric(value)) throw invalid(value, "a number");
  return typeof value === "boolean" ? BigInt(value) : value;
}

export function indexOf(value: unknown): number {
  const index = numericOf(value);
  if (typeof index === "bigint" && index === BigInt.asIntN(64, index)) return Number(index);
  throw invalid(value, "an index");
}

export function stringOf(value: unknown): string {
  if (typeof value !== "string") throw invalid(value, "text");
  return value;
}

/** What a loop over the value would give. */
export function itemsOf(value: unknown): readonly unknown[] {
  if (isList(value)) return value;
  return isDict(value) ? [...value.keys()] : Array.from(stringOf(value === undefined ? "" : value));
}

export function isTruthy(value: unknown): boolean {
  if (isList(value)) return value.length > 0;
  return isDict(value) ? value.size > 0 : Boolean(value) || Number.isNaN(value);
}

export function areEqual(left: unknown, right: unknown): boolean {
  if (isNumeric(left) && isNumeric(right)) return left <= right && !(left < right);
  if (isList(left) && isList(right)) {
    spend(left.length);
    return left.length === right.length && left.every((each, at) => areEqual(each, right[at]));
  }
  if (!isDict(left) || !isDict(right)) return left === right;
  const isInRight = ([key, each]: readonly unknown[]): boolean =>
    contains(right, key) && areEqual(each, right.get(keyIn(right, key)));
  return left.size === right.size && [...left].every(isInRight);
}

/** Negative if `left` is less, and NaN if neither is less and they are not equal. */
export function compare(left: unknown, right: unknown): number {
  checkDefined(left, right);
  if (typeof left === "string" && typeof right === "string") {
    const pointsOf = (text: string): unknown[] => Array.from(text, (each) => each.codePointAt(0));
    return compare(pointsOf(left), pointsOf(right));
  }
  if (isList(left) && isList(right)) {
    const at = left.slice(0, right.length).findIndex((each, i) => !areEqual(each, right[i]));
    return at < 0 ? left.length - right.length : compare(left[at], right[at]);
  }
  if (numericOf(left) < numericOf(right)) return -1;
  if (numericOf(left) > numericOf(right)) return 1;
  return areEqual(left, right) ? 0 : Number.NaN;
}

/** The key under which a dict has, or would get, an entry: `1`, `1.0` and `true` are one key. */
export function keyIn(dict: Dict, key: unknown): unknown {
  if (isList(key) || isDict(key)) throw invalid(key, "a key");
  return isNumeric(key) ? ([...dict.keys()].find((each) => areEqual(each, key)) ?? key) : key;
}

export function contains(whole: unknown, part: unknown): boolean {
  if (typeof whole === "string") return whole.includes(stringOf(part));
  if (isDict(whole)) return whole.has(keyIn(whole, part));
  return itemsOf(whole).some((each) => areEqual(each, part));
}

/** Jinja finds these methods of a dict before its fields, or in place of missing ones. */
export const dictMethods: RegExp =
  /^(clear|copy|fromkeys|get|items|keys|pop|popitem|setdefault|update|values)$/;

/** Reads only data, never a prototype or a method. */
export function memberOf(parent: unknown, key: unknown): unknown {
  if (parent === undefined) throw new UndefinedError(`the payload has no ${quoted(strOf(key))}`);
  if (isDict(parent))
    return isList(key) || isDict(key) ? undefined : parent.get(keyIn(parent, key));
  const isIndex = typeof key === "bigint" || typeof key === "boolean";
  const isSequence = typeof parent === "string" || isList(parent);
  return isIndex && isSequence ? itemsOf(parent).at(Number(key)) : undefined;
}

/** Python's `str`. */
export function strOf(value: unknown): string {
  return value === undefined || typeof value === "string" ? (value ?? "") : reprOf(value);
}

function reprOf(value: unknown): string {
  if (value === undefined) return "Undefined";
  if (typeof value === "bigint") return String(value);
  if (typeof value === "number") return floatText(value);
  if (typeof value === "string") return literalOf(value);
  if (isList(value)) return `[${listed(value, reprOf, ", ")}]`;
  if (!isDict(value)) return textOf(value);
  return `{${listed([...value], ([key, each]) => `${reprOf(key)}: ${reprOf(each)}`, ", ")}}`;
}

/** Joins the texts of the items, and stops as soon as they are too long. */
export function listed<T>(items: readonly T[], write: (item: T) => string, comma: string): string {
  let text = "";
  for (const [index, item] of items.entries()) {
    const part = write(item);
    spend(part.length + 1);
    text += (index === 0 ? "" : comma) + part;
    checkLength(text.length);
  }
  return text;
}

/** @throws {CodecError} if a list or a dict, with all that it contains, is too large. */
export function sized<T>(value: T): T {
  reprOf(value);
  return value;
}

function floatText(value: number): string {
  if (!Number.isFinite(value)) return String(value).toLowerCase().replace("inity", "");
  if (value !== 0 && (Math.abs(value) < 1e-4 || Math.abs(value) >= 1e16)) {
    return value.toExponential().replace(/(?<=e.)\d$/, "0$&");
  }
  if (Object.is(value, -0)) return "-0.0";
  return Number.isInteger(value) ? `${value}.0` : String(value);
}

function literalOf(text: string): string {
  const quote = text.includes("'") && !text.includes('"') ? '"' : "'";
  const escaped = text.replace(/[\\'\p{C}]|(?! )\p{Z}/gu, (each) => {
    if (each === "'") return quote === each ? "\\'" : each;
    if ("\\\n\r\t".includes(each)) return JSON.stringify(each).slice(1, -1);
    const hex = (each.codePointAt(0) ?? 0).toString(16);
    if (hex.length <= 2) return `\\x${hex.padStart(2, "0")}`;
    return hex.length <= 4 ? `\\u${hex.padStart(4, "0")}` : `\\U${hex.padStart(8, "0")}`;
  });
  return quote + escaped + quote;
}

/** @throws {CodecError} if Python could not write the int, which has more than 4,300 digits. */
export function bounded(value: bigint): bigint {
  if (value >= intLimit || value <= -intLimit) throw mismatch("a number is too long");
  return value;
}

const intLimit = 10n ** 4_300n;
