/**
 * The supported CBOR tags: those that represent a number, bytes, a string or a date.
 *
 * Source: RFC 8949, section 3.4; the IANA registry for 37 (UUID), RFC 8746 for 64, and RFC 8943 for
 * 100 and 1004.
 */

import { isDay } from "../data/day.ts";
import { uuidFrom } from "../pickle/uuid.ts";

/** Returns undefined if the content does not fit the tag. */
type TagDecoder = (content: unknown) => unknown;

/** Decoding time grows with the square of an integer's length. */
export const bignumBytesMax = 128;
/**
 * The smallest exponent of a decimal fraction. Even with the most digits, the value is then below
 * 1e-700.
 */
const decimalsMin = -1_000;
const uuidBytes = 16;
const msPerDay = 86_400_000;
/** Source: RFC 3339, section 5.6. */
const dateText = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/i;

const identity: TagDecoder = (content) => content;
const bytes: TagDecoder = (content) => (content instanceof Uint8Array ? content : undefined);
const text: TagDecoder = (content) => (typeof content === "string" ? content : undefined);

export const tagDecoders: ReadonlyMap<number, TagDecoder> = new Map<number, TagDecoder>([
  [
    0,
    (content) =>
      typeof content === "string" && dateText.test(content) ? new Date(content) : undefined,
  ],
  [1, (content) => (isNumeric(content) ? dateFrom(Number(content)) : undefined)],
  [2, bignumFrom],
  [
    3,
    (content) => {
      const bignum = bignumFrom(content);
      return bignum === undefined ? undefined : -1n - bignum;
    },
  ],
  [4, decimalFrom],
  // Hints for converting bytes to JSON.
  [21, identity],
  [22, identity],
  [23, identity],
  // CBOR within bytes.
  [24, bytes],
  // A URI, base64url, base64, a MIME message.
  [32, text],
  [33, text],
  [34, text],
  [36, text],
  [
    37,
    (content) =>
      content instanceof Uint8Array && content.length === uuidBytes
        ? uuidFrom(bignumFrom(content))
        : undefined,
  ],
  [64, bytes],
  [100, (content) => (isNumeric(content) ? dayAfter1970(Number(content)) : undefined)],
  [1_004, (content) => (isDay(content) ? content : undefined)],
  // Marks the data as CBOR.
  [55_799, identity],
]);

function isNumeric(content: unknown): content is number | bigint {
  return typeof content === "number" || typeof content === "bigint";
}

/**
 * Converts seconds since 1970 to a Date. Truncates to milliseconds, so that the last moment of a
 * day stays in that day. A whole number of milliseconds is preserved even if its seconds are not an
 * exact float.
 */
function dateFrom(seconds: number): Date {
  const whole = Math.trunc(seconds);
  // Multiply the parts separately: 140,000 years from 1970, a single product is half a millisecond
  // off.
  const nearest = whole * 1_000 + Math.round((seconds - whole) * 1_000);
  return new Date(nearest / 1_000 > seconds ? nearest - 1 : nearest);
}

function bignumFrom(content: unknown): bigint | undefined {
  if (!(content instanceof Uint8Array) || content.length > bignumBytesMax) return undefined;
  let digits = "0x0";
  for (const byte of content) digits += byte.toString(16).padStart(2, "0");
  return BigInt(digits);
}

/**
 * Decodes a decimal fraction as the nearest number, or as a bigint if it is an integer beyond the
 * safe range. A value just below an integer stays below it, because Java encodes times this way, in
 * seconds.
 */
function decimalFrom(content: unknown): number | bigint | undefined {
  if (!Array.isArray(content) || content.length !== 2) return undefined;
  const [exponent, digits] = content as readonly unknown[];
  if (!isInteger(exponent) || !isInteger(digits)) return undefined;
  const number = Number(`${digits}e${exponent}`);
  if (!Number.isFinite(number)) return undefined;
  if (exponent < decimalsMin) return undefined;
  if (!Number.isSafeInteger(number)) {
    return exponent < 0 ? number : BigInt(digits) * 10n ** BigInt(exponent);
  }
  const isAbove =
    exponent < 0 && BigInt(number) * 10n ** BigInt(-Number(exponent)) > BigInt(digits);
  return isAbove ? number - (Math.abs(number) * Number.EPSILON) / 2 : number;
}

function isInteger(content: unknown): content is number | bigint {
  return typeof content === "bigint" || Number.isSafeInteger(content);
}

function dayAfter1970(days: number): string | undefined {
  const date = new Date(days * msPerDay);
  const day = Number.isNaN(date.getTime()) ? "" : date.toISOString().slice(0, 10);
  return isDay(day) ? day : undefined;
}
