/** Python's arithmetic and conversions, where they are not those of JavaScript. */
import { bounded, checkDefined, indexOf, invalid, type Numeric, numericOf } from "./python.ts";
import { mismatch, numberOf, quoted, stripped, UnknownStateError } from "./values.ts";

/** Python's `float`. */
export function floatOf(value: unknown): number {
  checkDefined(value);
  const number = numberOf(value);
  if (number !== undefined && (typeof value !== "bigint" || Number.isFinite(number))) return number;
  // Python reads the digits of all scripts, so a filter's default would be another value.
  if (typeof value === "string" && /(?!\d)\p{Nd}/u.test(value)) {
    throw new UnknownStateError(`${quoted(value)} has digits other than 0 to 9`);
  }
  throw invalid(value, "a number");
}

/** Jinja's `int`: an integer in that base, or else a float without its fraction. */
export function intOf(value: unknown, base: unknown = 10n): bigint {
  const exact = typeof value === "string" ? parseInteger(value, base) : value;
  if (typeof exact === "bigint") return exact;
  const number = floatOf(value);
  if (Number.isFinite(number)) return BigInt(Math.trunc(number));
  throw invalid(value, "a finite number");
}

function parseInteger(text: string, base: unknown): bigint | undefined {
  const plain = stripped(text, /\p{White_Space}/u);
  const [, sign, body = ""] = /^([+-]?)(\w+)$/.exec(plain) ?? [];
  if (typeof base !== "bigint" || base < 0n || base === 1n || base > 36n) return undefined;
  const prefixed = { "0b": 2n, "0o": 8n, "0x": 16n }[body.slice(0, 2).toLowerCase()];
  const radix = base === 0n ? (prefixed ?? 10n) : base;
  const digits = prefixed === radix ? body.slice(2).replace(/^_/, "") : body;
  if (!/^[^_]+(_[^_]+)*$/.test(digits)) return undefined;
  let result = 0n;
  for (const each of digits.replaceAll("_", "")) {
    const digit = BigInt(Number.parseInt(each, 36));
    if (digit >= radix) return undefined;
    result = bounded(result * radix + digit);
  }
  return sign === "-" ? -result : result;
}

/** Home Assistant's `round`. */
export function round(value: unknown, precision: unknown, method: unknown): Numeric {
  checkDefined(precision);
  const digits = Number(numericOf(precision));
  const scale = Number.isInteger(digits) ? Number(`1e${Math.max(digits, -400)}`) : 10 ** digits;
  if (digits > 308) throw invalid(precision, "a precision");
  const number = floatOf(value);
  let result: number;
  if (method === "half") result = Number(intOf(rounded(number * 2, 0))) / 2;
  else if (method !== "ceil" && method !== "floor") result = rounded(number, indexOf(precision));
  else result = Number(intOf(Math[method](number * scale))) / divisor(scale);
  return digits === 0 ? intOf(result) : result;
}

/** Rounds the exact binary fraction, and a tie to the even digit. */
function rounded(value: number, precision: number): number {
  if (!Number.isFinite(value)) return value;
  const digits = Math.max(precision, -400);
  let [whole, denominator] = [Math.abs(value), 10n ** BigInt(Math.max(0, -digits))];
  while (!Number.isInteger(whole)) [whole, denominator] = [whole * 2, denominator * 2n];
  const numerator = BigInt(whole) * 10n ** BigInt(Math.max(0, digits));
  const [quotient, rest] = [numerator / denominator, numerator % denominator];
  const isUp = 2n * rest + (quotient % 2n) > denominator;
  return Math.sign(value) * Number(`${quotient + BigInt(isUp)}e${-digits}`);
}

/** An operator that keeps two ints exact, and otherwise works on floats. */
function arithmetic(
  onInts: (left: bigint, right: bigint) => Numeric,
  onFloats: (left: number, right: number) => number,
): (left: unknown, right: unknown) => Numeric {
  return (left, right) => {
    checkDefined(left, right);
    const [a, b] = [numericOf(left), numericOf(right)];
    const areInts = typeof a === "bigint" && typeof b === "bigint";
    return areInts ? onInts(a, b) : onFloats(floatOf(a), floatOf(b));
  };
}

function divisor<T extends Numeric>(value: T): T {
  if (value === 0 || value === 0n) throw mismatch("the template divides by zero");
  return value;
}

type Operator = ReturnType<typeof arithmetic>;

export const add: Operator = arithmetic(
  (a, b) => a + b,
  (a, b) => a + b,
);
export const subtract: Operator = arithmetic(
  (a, b) => a - b,
  (a, b) => a - b,
);
export const multiply: Operator = arithmetic(
  (a, b) => bounded(a * b),
  (a, b) => a * b,
);
export const divide: Operator = arithmetic(
  // Through decimal digits, so that long integers are rounded only once.
  (a, b) =>
    a === 0n ? Number(a) / Number(divisor(b)) : Number(`${(a * 10n ** 400n) / divisor(b)}e-400`),
  (a, b) => a / divisor(b),
);
export const floorDivide: Operator = arithmetic(
  (a, b) => a / divisor(b) - BigInt((a % b) * b < 0n),
  (a, b) => {
    const rest = a % divisor(b);
    const quotient = (a - rest) / b - Number(rest !== 0 && rest < 0 !== b < 0);
    if (quotient === 0) return a / b < 0 || Object.is(a / b, -0) ? -0 : 0;
    return Math.floor(quotient) + Number(quotient - Math.floor(quotient) > 0.5);
  },
);
