/** Reads the opcodes of a pickle that represent a value by themselves: numbers, text, bytes. */
import type { Cursor } from "./cursor.ts";
import { integerFrom, smallest } from "./integer.ts";
import { Dict, PythonSet, Tuple } from "./python-values.ts";

/** Longer integers are refused, because the time for them grows faster than their length. */
const integerBytesMax = 2_048;
/** 4,300 digits is Python's own limit for decimal integers. */
const decimalInteger = /^([+-]?\d{1,4300})L?$/;
const decimalFloat = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i;
const floats: ReadonlyMap<string, number> = new Map([
  ["nan", Number.NaN],
  ["inf", Number.POSITIVE_INFINITY],
  ["-inf", Number.NEGATIVE_INFINITY],
]);

type Read = (cursor: Cursor) => unknown;

/**
 * By opcode. Source: the pickletools of CPython 3.11, which describe each opcode of protocols 0 to 5.
 */
export const literals: ReadonlyMap<string, Read> = new Map<string, Read>([
  ["N", () => null],
  ["\x88", () => true],
  ["\x89", () => false],
  ["I", (cursor) => readInt(cursor)],
  ["L", (cursor) => readDecimal(cursor, cursor.line())],
  ["J", (cursor) => cursor.int32()],
  ["K", (cursor) => cursor.uint8()],
  ["M", (cursor) => cursor.uint16()],
  ["\x8a", (cursor) => integerFrom(cursor.bytes(cursor.uint8()))],
  ["\x8b", (cursor) => readLong(cursor, cursor.uint32())],
  ["F", (cursor) => readFloat(cursor, cursor.line())],
  ["G", (cursor) => cursor.double()],
  ["S", (cursor) => readQuoted(cursor, cursor.line())],
  ["T", (cursor) => asciiOnly(cursor, cursor.latin1(cursor.uint32()))],
  ["U", (cursor) => asciiOnly(cursor, cursor.latin1(cursor.uint8()))],
  ["V", (cursor) => cursor.line().replace(unicodeEscape, (escape) => unescape(cursor, escape))],
  ["X", (cursor) => cursor.utf8(cursor.uint32())],
  ["\x8c", (cursor) => cursor.utf8(cursor.uint8())],
  ["\x8d", (cursor) => cursor.utf8(cursor.uint64())],
  ["B", (cursor) => cursor.bytes(cursor.uint32())],
  ["C", (cursor) => cursor.bytes(cursor.uint8())],
  ["\x8e", (cursor) => cursor.bytes(cursor.uint64())],
  ["\x96", (cursor) => cursor.bytes(cursor.uint64())],
  ["]", () => []],
  [")", () => new Tuple([])],
  ["}", () => new Dict()],
  ["\x8f", () => new PythonSet([])],
]);

/** The case of the letter tells how many digits follow. */
const unicodeEscape = /\\u[0-9a-fA-F]{4}|\\U[0-9a-fA-F]{8}/g;
const stringEscape = /\\(x[0-9a-fA-F]{2}|.|$)/gs;
const plainEscapes: Readonly<Record<string, string>> = {
  n: "\n",
  r: "\r",
  t: "\t",
  "\\": "\\",
  "'": "'",
  '"': '"',
};

/** Protocols 0 and 1 write True and False as these. */
function readInt(cursor: Cursor): unknown {
  const line = cursor.line();
  if (line === "01") return true;
  return line === "00" ? false : readDecimal(cursor, line);
}

function readDecimal(cursor: Cursor, line: string): number | bigint {
  const digits = decimalInteger.exec(line)?.[1];
  if (digits === undefined) throw cursor.refusal("an integer that is invalid or too long");
  return smallest(BigInt(digits.replace("+", "")));
}

function readLong(cursor: Cursor, byteCount: number): number | bigint {
  if (byteCount > integerBytesMax) {
    throw cursor.refusal(
      `an integer of ${byteCount} bytes, at most ${integerBytesMax} are accepted`,
    );
  }
  return integerFrom(cursor.bytes(byteCount));
}

function readFloat(cursor: Cursor, line: string): number {
  const float = floats.get(line) ?? (decimalFloat.test(line) ? Number(line) : undefined);
  if (float === undefined) throw cursor.refusal("an invalid float");
  return float;
}

/** The str of Python 2, as its repr() writes it. */
function readQuoted(cursor: Cursor, line: string): string {
  const quote = line.charAt(0);
  if (line.length < 2 || !line.endsWith(quote) || (quote !== "'" && quote !== '"')) {
    throw cursor.refusal("text without its quotes");
  }
  const text = line.slice(1, -1).replace(stringEscape, (escape, what: string) => {
    if (what.length === 3) return String.fromCharCode(Number.parseInt(what.slice(1), 16));
    const plain = plainEscapes[what];
    if (plain === undefined) throw cursor.refusal(`text with the invalid escape ${escape}`);
    return plain;
  });
  return asciiOnly(cursor, text);
}

/** Python 2 strings have no known encoding, so accept only ASCII, as Python 3 does. */
function asciiOnly(cursor: Cursor, text: string): string {
  for (let index = 0; index < text.length; index += 1) {
    if (text.charCodeAt(index) > 0x7f) throw cursor.refusal("a str of Python 2 that is not ASCII");
  }
  return text;
}

function unescape(cursor: Cursor, escape: string): string {
  const point = Number.parseInt(escape.slice(2), 16);
  if (point > 0x10_ffff) throw cursor.refusal(`text with ${escape}, which is not a character`);
  return String.fromCodePoint(point);
}
