/** Reads and writes JSON as Home Assistant does: `1.0` is not `1`, and 64-bit integers are exact. */
import { compare, invalid, isDict, isList, listed, strOf } from "./python.ts";

const token = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]|[^\s,:[\]{}]+/g;
const depthMax = 1_024;

function fits64Bits(value: bigint): boolean {
  return value >= -(2n ** 63n) && value < 2n ** 64n;
}

/** Returns undefined unless Home Assistant's parser, which is stricter than ours, accepts the text. */
export function readJson(text: string): unknown {
  try {
    JSON.parse(text);
  } catch {
    return undefined;
  }
  const tokens = (text.match(token) ?? []).reverse();
  let isValid = true;
  const read = (depth: number): unknown => {
    const word = tokens.pop() ?? "null";
    if (word === "[" || word === "{") {
      isValid &&= depth < depthMax;
      const items: unknown[] = [];
      while (tokens.at(-1) !== (word === "[" ? "]" : "}")) {
        if (!isValid) return undefined;
        items.push(word === "[" ? read(depth + 1) : [read(depth + 1), read(depth + 1)]);
      }
      tokens.pop();
      // "as": the items of an object are pairs.
      return word === "[" ? items : new Map(items as [unknown, unknown][]);
    }
    if (/^-?\d{1,20}$/.test(word) && fits64Bits(BigInt(word))) return BigInt(word);
    const value: unknown = JSON.parse(word);
    if (typeof value === "number") isValid &&= Number.isFinite(value);
    if (typeof value === "string") isValid &&= !/\p{Cs}/u.test(value);
    return value;
  };
  const json = read(0);
  return isValid ? json : undefined;
}

/** @param isJinja True for Jinja's `tojson`, and false for Home Assistant's compact `to_json`. */
export function writeJson(value: unknown, isJinja: boolean): string {
  const write = (each: unknown): string => writeJson(each, isJinja);
  const gap = isJinja ? " " : "";
  if (isList(value)) return `[${listed(value, write, `,${gap}`)}]`;
  if (isDict(value)) {
    const keys = isJinja ? [...value.keys()].sort(compare) : [...value.keys()];
    const entryOf = (key: unknown): string =>
      `${write(typeof key === "string" ? key : write(key))}:${gap}${write(value.get(key))}`;
    return `{${listed(keys, entryOf, `,${gap}`)}}`;
  }
  if (value === undefined) throw invalid(value, "defined");
  if (typeof value === "bigint") {
    if (isJinja || fits64Bits(value)) return String(value);
    throw invalid(value, "an integer of 64 bits");
  }
  if (typeof value === "number") {
    if (!Number.isFinite(value)) return isJinja ? String(value) : "null";
    if (isJinja) return strOf(value);
    return strOf(value).endsWith("e-05") ? String(value) : strOf(value).replace("e-0", "e-");
  }
  const escaped = (unit: string): string =>
    `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return isJinja ? JSON.stringify(value).replace(/[<>&']|[^ -~]/g, escaped) : JSON.stringify(value);
}
