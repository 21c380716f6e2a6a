/** Parses JSON from a peer, and counts its values before `JSON.parse` allocates them. */
import { objectCost, tooManyValues, valuesMaxDefault } from "./value-budget.ts";

const quote = 0x22;
const comma = 0x2c;
const colon = 0x3a;
const backslash = 0x5c;
const space = 0x20;
/** This bit turns the code of a bracket into that of a brace. */
const braceBit = 0x20;
const opener = 0x7b;
const closer = 0x7d;

/** `JSON.parse` within the default budget. @throws {SyntaxError | CodecError} */
export function parseBoundedJson(text: string): unknown {
  checkJsonValues(text, valuesMaxDefault);
  return JSON.parse(text);
}

/** @throws {CodecError} if the text has too many values. Its syntax is not checked. */
export function checkJsonValues(text: string, valuesMax: number): void {
  // Empty arrays are the densest values, with two characters each.
  if (text.length * (objectCost / 2) <= valuesMax) return;
  if (!surelyFits(text, valuesMax) && !fits(text, valuesMax)) throw tooManyValues(valuesMax);
}

/**
 * Estimates the count from above, several times faster than `fits`. A container also brings its
 * first key and value, and a comma a further pair. Any other value takes at least two characters.
 */
function surelyFits(text: string, valuesMax: number): boolean {
  let left = valuesMax - 2;
  for (const mark of "[{") {
    for (let at = text.indexOf(mark); at >= 0 && left >= 0; at = text.indexOf(mark, at + 1)) {
      left -= objectCost + 1;
    }
  }
  for (let at = 0; left >= 0; left -= 2) {
    if (text.length - at <= 2 * left) return true;
    at = text.indexOf(",", at) + 1;
    if (at === 0) return true;
  }
  return false;
}

function fits(text: string, valuesMax: number): boolean {
  let left = valuesMax;
  let isInLiteral = false;
  for (let at = 0; at < text.length && left >= 0; at += 1) {
    const code = text.charCodeAt(at);
    const wasInLiteral: boolean = isInLiteral;
    isInLiteral = false;
    if (code === quote) {
      left -= 1;
      at = endOfString(text, at) - 1;
    } else if ((code | braceBit) === opener) {
      left -= objectCost;
    } else if (code > space && code !== comma && code !== colon && (code | braceBit) !== closer) {
      if (!wasInLiteral) left -= 1;
      isInLiteral = true;
    }
  }
  return left >= 0;
}

/** Returns the index after the string that begins at `start`. */
export function endOfString(text: string, start: number): number {
  let at = start + 1;
  while (at < text.length && text.charCodeAt(at) !== quote) {
    at += text.charCodeAt(at) === backslash ? 2 : 1;
  }
  return at + 1;
}
