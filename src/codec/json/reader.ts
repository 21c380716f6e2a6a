/** Reads JSON, and refuses numbers that would silently change in a double. */

import { checkJsonValues, endOfString } from "../../util/bounded-json.ts";
import { CodecError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { type ValueBudget } from "../../util/value-budget.ts";
import { validationError } from "../data/validation-error.ts";
import { readUtf8 } from "../utf8.ts";

/** Error messages truncate longer literals; 1.8e308 has 309 digits. */
const literalUnitsMax = 40;

/**
 * Parses `bytes`, which must be strict JSON (RFC 8259) in UTF-8. A leading byte order mark is
 * ignored, as the RFC allows and pyplexo does. The last of duplicate keys wins; `__proto__` is an
 * ordinary key.
 *
 * @throws {CodecError} if they are invalid, over the budget, or nested more than `depthMax`
 *   levels deep, or if a number in it has no double: beyond 1.8e308, or an integer with more digits
 *   than a double keeps. (Fractions are rounded, as everywhere.)
 */
export function readJson(bytes: Uint8Array, depthMax: number, budget: ValueBudget): unknown {
  const text = readUtf8(bytes, "omit");
  checkJsonValues(text, budget.valuesMax);
  const value = parse(text);
  // Walking the value takes a tenth of the time of JSON.parse. Scanning the text is slower, so it
  // happens only if the value has a suspicious number.
  if (isDoubtful(value, depthMax, depthMax, budget)) refuseChangedNumbers(text);
  return value;
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw validationError({
      subject: "payload",
      pointer: "",
      reason: `not JSON: ${reasonOf(cause)}`,
      cause,
    });
  }
}

/**
 * Whether `value` contains a number so large that the text may contain a different one. It also adds
 * the elements and fields to `budget`, which `checkJsonValues` has enforced already.
 * @throws {CodecError} if `value` has more than `levelsLeft` levels. JSON.parse has no limit, but every
 *   recursive function after it has one.
 */
function hasDoubtfulNumber(
  value: object,
  levelsLeft: number,
  depthMax: number,
  budget: ValueBudget,
): boolean {
  if (levelsLeft === 0) {
    const reason = `nested more than ${depthMax} levels (depthMax)`;
    throw validationError({ subject: "payload", pointer: "", reason });
  }
  let doubtful = false;
  if (Array.isArray(value)) {
    budget.spent += value.length;
    for (let index = 0; index < value.length; index += 1) {
      if (isDoubtful(value[index], levelsLeft - 1, depthMax, budget)) doubtful = true;
    }
  } else {
    for (const key in value) {
      budget.spent += 1;
      // `key` was just read from it.
      const field = (value as Record<string, unknown>)[key];
      if (isDoubtful(field, levelsLeft - 1, depthMax, budget)) doubtful = true;
    }
  }
  return doubtful;
}

/** Separate from the recursive function, so that V8 inlines it. */
function isDoubtful(
  value: unknown,
  levelsLeft: number,
  depthMax: number,
  budget: ValueBudget,
): boolean {
  if (typeof value === "number") return Math.abs(value) > Number.MAX_SAFE_INTEGER;
  if (typeof value !== "object" || value === null) return false;
  return hasDoubtfulNumber(value, levelsLeft, depthMax, budget);
}

/**
 * Checks all number literals in `text`, which must be valid JSON. Written by hand, because a regular
 * expression that skips strings overflows V8's stack with several megabytes of them, and one that
 * looks inside them is several times slower.
 */
function refuseChangedNumbers(text: string): void {
  let index = 0;
  while (index < text.length) {
    const character = text.charAt(index);
    if (character === '"') {
      index = endOfString(text, index);
    } else if (character === "-" || isDigit(character)) {
      const end = endOfNumber(text, index);
      refuseChangedNumber(text, index, end);
      index = end;
    } else {
      index += 1;
    }
  }
}

function endOfNumber(text: string, start: number): number {
  let index = start + 1;
  while (index < text.length && "0123456789.eE+-".includes(text.charAt(index))) index += 1;
  return index;
}

function isDigit(character: string): boolean {
  return character >= "0" && character <= "9";
}

/**
 * Accepts an integer if a double holds it exactly, or if JavaScript prints that double this way
 * (2^63 as 9223372036854776000), because then it most likely was a double. A literal with a point
 * or an exponent may be rounded.
 */
function refuseChangedNumber(text: string, start: number, end: number): void {
  const literal = text.slice(start, end);
  const number = Number(literal);
  const shown =
    literal.length > literalUnitsMax ? `${literal.slice(0, literalUnitsMax)}…` : literal;
  if (!Number.isFinite(number)) {
    throw new CodecError(`payload refused: number ${shown} is beyond 1.8e308, the largest double`, {
      details: { subject: "payload", literal: shown, index: start },
    });
  }
  if (!/^-?\d+$/.test(literal) || literal === String(number)) return;
  if (BigInt(literal) !== BigInt(number)) {
    throw new CodecError(
      `payload refused: integer ${shown} does not fit a double, the nearest is ${BigInt(number)}; ` +
        "its sender should write it as a string",
      { details: { subject: "payload", literal: shown, index: start } },
    );
  }
}
