/** Finds the values of a writer that a reader refuses, by its JSON Schema and the hints in it. */
import { isObject } from "../../util/checks/is-object.ts";
import type { Obstacle, Schema } from "../schema.ts";
import { Comparison } from "./compatibility.ts";
import { addHint, hasDefault, hints, isSameVersion } from "./hints.ts";
import { isLenient } from "./meaning.ts";
import { type Keywords, partsIn, without } from "./subschema.ts";

/** A pattern of this length helps nobody who reads a finding. */
const longPattern = /^the reader has pattern ".{60,}", which/;

export function refusalsOf(reader: Schema, writer: Schema): readonly Obstacle[] {
  if (isSameVersion(reader.text, writer.text)) return [];
  const patterns = new Set<string>();
  const hasBigints = reader.text.includes(hints.bigints);
  const int64 = hasBigints ? "bigint" : "auto";
  const changedInt64 = hasBigints === writer.text.includes(hints.bigints) ? undefined : int64;
  const relaxed = parseWith(reader.text, (part) => {
    const branches = changedInt64 === "bigint" ? partsIn(part, "anyOf") : undefined;
    // Another branch takes the numbers that become bigints.
    if (branches?.some((each) => isObject(each) && each["instanceOf"] === "BigInt"))
      for (const each of branches) if (isObject(each)) addHint(each, "bigints");
    if (typeof part["pattern"] === "string") patterns.add(part["pattern"]);
    // An enum with a fallback reads new values too.
    if (!isLenient(part) || !hasDefault(part)) return part;
    const anyOf = partsIn(part, "anyOf")?.map((each) =>
      isObject(each) ? withoutEnum(each) : each,
    );
    return { ...withoutEnum(part), ...(anyOf && { anyOf }) };
  });
  const explicit = parseWith(writer.text, (part) => {
    const { pattern } = part;
    if (typeof pattern !== "string") return part;
    const implied = [...patterns].flatMap((each) =>
      widens(each, pattern) ? { pattern: each } : [],
    );
    if (implied.length === 0) return part;
    return { ...part, allOf: [...(partsIn(part, "allOf") ?? []), ...implied] };
  });
  return new Comparison(relaxed, explicit, changedInt64).obstacles().map((each) => ({
    ...each,
    reason: each.reason.replace(longPattern, "the reader has a pattern that"),
  }));
}

function withoutEnum(part: Keywords): Keywords {
  return "type" in part ? without(part, "enum") : part;
}

function parseWith(text: string, change: (part: Keywords) => Keywords): Keywords {
  return JSON.parse(text, (_, value: unknown) =>
    isObject(value) ? change(value) : value,
  ) as Keywords;
}

/** Whether `wide` is `narrow` with further alternatives in one place, so that it matches more. */
function widens(wide: string, narrow: string): boolean {
  // In a negative assertion an alternative matches less, and a group shifts back references.
  if (wide.length <= narrow.length || /\(\?<?!|\\[1-9k]/.test(wide)) return false;
  const [long, short] = [tokensOf(wide), tokensOf(narrow)];
  const differing = short.findIndex((token, index) => token !== long[index]);
  const start = differing < 0 ? short.length : differing;
  const end = start + long.length - short.length;
  const rest = short.slice(start);
  if (long[start] !== "|" || long.slice(end).join("") !== rest.join("")) return false;
  let depth = 0;
  for (const token of long.slice(start, end)) {
    if (token === "(") depth += 1;
    if (token === ")") depth -= 1;
    if (depth < 0) return false;
  }
  return depth === 0 && (rest[0] ?? ")") === ")";
}

/** An escape and a character class are one token each. */
function tokensOf(pattern: string): readonly string[] {
  return pattern.match(/\\.|\[(?:\\.|[^\\\]])*\]|./gs) ?? [];
}
