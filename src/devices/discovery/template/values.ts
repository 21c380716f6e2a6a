/** Reads the scalars of configs and payloads as Home Assistant does. */
import { CodecError } from "../../../util/errors.ts";
import { stateBytesMax, templateWorkMax } from "../limits.ts";

const decimal = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i;

/** A payload does not fit its entity or its template. */
export function mismatch(reason: string): CodecError {
  return new CodecError(reason);
}

/** A state that cannot be read. The value becomes null, and the message its `problem`. */
export class UnknownStateError extends CodecError {}

/** The same for a state that is usual for a device, such as `nan`, and so is no incident. */
export class NoValueError extends UnknownStateError {}

/** Quotes the beginning of a device's text, for an error message. */
export function quoted(text: string): string {
  return JSON.stringify(text.length > 100 ? `${text.slice(0, 100)}…` : text);
}

/** @throws {CodecError} if a template makes text grow beyond the size of a payload. */
export function checkLength(length: number): void {
  if (length > stateBytesMax) throw new UnknownStateError("the template's result is too long");
}

/** The work of the current rendering. Renderings are synchronous, and each starts at 0. */
export const work = { amount: 0 };

export function spend(amount: number): void {
  work.amount += amount;
  if (work.amount > templateWorkMax) throw new UnknownStateError("the template takes too long");
}

export function joined(left: string, right: string): string {
  checkLength(left.length + right.length);
  return left + right;
}

/** Python's `str` for a scalar of `JSON.parse`, which does not tell `1.0` from `1`. */
export function textOf(value: unknown): string {
  if (typeof value === "string") return value;
  if (value === undefined) return "";
  if (value === null) return "None";
  if (typeof value === "boolean") return value ? "True" : "False";
  return typeof value === "number" || typeof value === "bigint"
    ? String(value)
    : JSON.stringify(value);
}

/** Python's `float` of a number, a boolean or a text; undefined where that fails. */
export function numberOf(value: unknown): number | undefined {
  if (["number", "bigint", "boolean"].includes(typeof value)) return Number(value);
  if (typeof value !== "string") return undefined;
  const text = stripped(value, /\p{White_Space}/u).replace(/(?<=\d)_(?=\d)/g, "");
  if (/^[+-]?nan$/i.test(text)) return Number.NaN;
  if (/^[+-]?inf(inity)?$/i.test(text)) return Number(text.replace(/i.*/i, "Infinity"));
  return decimal.test(text) ? Number(text) : undefined;
}

/** Python's white space, which is not that of `trim`. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: they are white space in Python.
export const space: RegExp = /[\p{White_Space}\x1c-\x1f]/u; // oxlint-disable-line no-control-regex

/** Removes the characters that match, from both ends. */
export function stripped(text: string, removed: Pick<RegExp, "test"> = space): string {
  const characters = Array.from(text);
  const start = characters.findIndex((each) => !removed.test(each));
  let end = characters.length;
  while (end > start + 1 && removed.test(characters[end - 1] ?? "")) end -= 1;
  return start < 0 ? "" : characters.slice(start, end).join("");
}
