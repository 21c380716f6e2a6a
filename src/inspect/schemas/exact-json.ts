/** Parses JSON without silently rounding an integer. */
import { parseBoundedJson } from "../../util/bounded-json.ts";
import { CodecError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";

/** Strings and numbers. Strings are matched so that digits in them are skipped. */
const tokens = /"(?:\\.|[^"\\])*"|[-+.\deE]+/g;

/** Like `JSON.parse`, which rounds. @throws {CodecError} if the text is not JSON, or over the budget. */
export function parseJson(text: string): unknown {
  try {
    return parseBoundedJson(text);
  } catch (cause) {
    if (cause instanceof CodecError) throw cause;
    throw new CodecError(because("not JSON", cause), { cause });
  }
}

/**
 * @param advice Appended to the error about rounding.
 * @throws {CodecError} if the text is not JSON, or the parser would round an integer.
 */
export function parseExactJson(text: string, advice = ""): unknown {
  const value = parseJson(text);
  for (const [token] of text.matchAll(tokens)) {
    if (!isRounded(token)) continue;
    throw new CodecError(
      `${token} would be rounded, because no JavaScript number holds it${advice}`,
    );
  }
  return value;
}

/**
 * Returns bigints for the integers that no number holds exactly.
 * @throws {CodecError} if the text is not JSON.
 */
export function parseJsonWithBigints(text: string): unknown {
  const rounded = parseJson(text);
  // Before Node 22, a reviver does not get the digits. So a second parse reads them as strings.
  const quoted = text.replace(tokens, (token) => (isRounded(token) ? `"${token}"` : token));
  return quoted === text ? rounded : withBigints(rounded, JSON.parse(quoted));
}

/** Merges both parses: a number in `rounded` that is a string in `quoted` becomes a bigint. */
function withBigints(rounded: unknown, quoted: unknown): unknown {
  if (typeof rounded === "number" && typeof quoted === "string") return BigInt(quoted);
  if (typeof rounded !== "object" || rounded === null) return rounded;
  // "as": both parses have the same structure.
  const other = quoted as Readonly<Record<string, unknown>>;
  if (Array.isArray(rounded)) return rounded.map((each, at) => withBigints(each, other[at]));
  return Object.fromEntries(
    Object.entries(rounded).map(([key, each]) => [key, withBigints(each, other[key])]),
  );
}

function isRounded(token: string): boolean {
  if (!/^-?\d{16,}$/.test(token)) return false;
  const number = Number(token);
  return !Number.isFinite(number) || BigInt(number) !== BigInt(token);
}
