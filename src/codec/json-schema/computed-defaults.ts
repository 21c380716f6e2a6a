/** Replaces defaults such as a random id or the current time by a hint, so that a schema has one text. */
import { isMembers } from "../../util/collections/is-same.ts";
import { addHint, type Draft } from "./hints.ts";

/** A shorter text cannot hold a time in milliseconds. */
const timeLengthMin = 10;
/** Ends the wait for the next millisecond if the clock is simulated. */
const clockReadsMax = 200_000;

/**
 * Libraries export one result of a default's function, and zod hides whether there is a function.
 * So a default counts as computed if a second conversion, at a later time, has another result.
 */
export function omitComputedDefaults(schema: Draft, convert: () => Draft): void {
  const defaults = partsWithDefault(schema, schema).map(([part]) => textOfDefault(part));
  if (defaults.length === 0) return;
  if (defaults.some(({ length }) => length >= timeLengthMin)) {
    const startMs = Date.now();
    let readCount = 0;
    while (Date.now() === startMs && readCount < clockReadsMax) readCount += 1;
  }
  for (const [part, later] of partsWithDefault(schema, convert())) {
    if (textOfDefault(part) !== textOfDefault(later)) markComputed(part);
  }
}

export function markComputed(part: Draft): void {
  delete part["default"];
  addHint(part, "computed");
}

/**
 * Pairs each subschema that has a default with the one at the same place in `other`.
 * @param keyword The keyword whose value `part` is, if any.
 */
export function partsWithDefault(part: unknown, other: unknown, keyword = ""): [Draft, Draft][] {
  if (!isMembers(part) || !isMembers(other) || keyword === "default") return [];
  // Here, `default` would be the name of a field.
  const hasNames = keyword === "properties" || keyword === "$defs";
  const inner = Object.keys(part).flatMap((key) =>
    partsWithDefault(part[key], other[key], hasNames ? "" : key),
  );
  return hasNames || part["default"] === undefined ? inner : [[part, other], ...inner];
}

function textOfDefault(part: Draft): string {
  return JSON.stringify(part["default"]) ?? "";
}
