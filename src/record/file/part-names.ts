/** The names of the parts of a recording: `monday.mcap` has `monday.0001.mcap`, `monday.0002.mcap`, … */

/** @param number From 1. */
export function partPath(path: string, number: number): string {
  return `${path.replace(/\.mcap$/i, "")}.${String(number).padStart(4, "0")}.mcap`;
}

/** The inverse of `partPath`; undefined if `path` does not name a part. */
export function parsePartPath(path: string): { stem: string; number: number } | undefined {
  const [, stem, digits] = /^(.*)\.(\d{4,15})\.mcap$/s.exec(path) ?? [];
  return stem === undefined ? undefined : { stem, number: Number(digits) };
}
