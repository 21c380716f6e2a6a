/**
 * The names of parts: `log.mcap` has `log.part-000001.mcap`, `log.part-000002.mcap` and so on. A plain
 * number would also match a user's `log.20260301.mcap`.
 */

/** @param number From 1. */
export function partPath(path: string, number: number): string {
  return `${path.replace(/\.mcap$/i, "")}.part-${String(number).padStart(6, "0")}.mcap`;
}

/** The inverse of `partPath`; undefined if `path` does not name a part. */
export function parsePartPath(path: string): { stem: string; number: number } | undefined {
  const [, stem, digits] = /^(.*)\.part-(\d{6,15})\.mcap$/is.exec(path) ?? [];
  return stem === undefined ? undefined : { stem, number: Number(digits) };
}
