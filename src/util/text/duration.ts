/** Reads durations such as `500ms`, `15min` and `7d`. */

export const dayMs = 86_400_000;
const unitsMs = new Map([
  ["ms", 1],
  ["", 1_000],
  ["s", 1_000],
  ["m", 60_000],
  ["min", 60_000],
  ["h", 3_600_000],
  ["d", dayMs],
  ["w", 7 * dayMs],
]);

/** Reads a number with a unit as milliseconds; undefined if `text` is not a duration. */
export function millisecondsOf(text: string): number | undefined {
  const [, digits, unit = ""] = /^(\d+(?:\.\d+)?)([a-z]*)$/.exec(text) ?? [];
  const unitMs = unitsMs.get(unit);
  return digits === undefined || unitMs === undefined ? undefined : Number(digits) * unitMs;
}
