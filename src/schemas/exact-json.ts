/** Exact JSON: parses JSON without rounding an integer. */
import { randomUUID } from "node:crypto";
import { CodecError, stringCodec } from "plexo";

/** Strings and numbers. Strings are matched so that digits in them are skipped. */
const tokens = /"(?:\\.|[^"\\])*"|[-+.\deE]+/g;

/**
 * @param json Valid JSON.
 * @param advice Added to the error.
 * @throws {CodecError} if the parser would round an integer.
 */
export function exactJsonOf(json: Uint8Array, advice = ""): unknown {
  const text = stringCodec.decode(json);
  for (const [token] of text.matchAll(tokens)) {
    if (!isRounded(token)) continue;
    throw new CodecError(
      `${token} would be rounded, because no JavaScript number holds it${advice}`,
    );
  }
  return JSON.parse(text);
}

/** Returns bigints for the integers that no number holds. @param json Valid JSON. */
export function jsonWithBigintsOf(json: Uint8Array): unknown {
  let mark: string | undefined;
  // Before Node 22, a reviver does not get the digits. So they pass as a string with a unique prefix.
  const text = stringCodec.decode(json).replace(tokens, (token) => {
    return isRounded(token) ? `"${(mark ??= randomUUID())}${token}"` : token;
  });
  const prefix = mark;
  if (prefix === undefined) return JSON.parse(text);
  return JSON.parse(text, (_key, value: unknown) =>
    typeof value === "string" && value.startsWith(prefix)
      ? BigInt(value.slice(prefix.length))
      : value,
  );
}

function isRounded(token: string): boolean {
  if (!/^-?\d{16,}$/.test(token)) return false;
  const number = Number(token);
  return !Number.isFinite(number) || BigInt(number) !== BigInt(token);
}
