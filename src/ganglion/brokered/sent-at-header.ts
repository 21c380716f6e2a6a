/** The header with the send time: `Plexo-Sent-At: 2026-05-04T11:22:33.444Z` (RFC 3339). */

export const sentAtHeaderName = "Plexo-Sent-At";

// `Date.parse` alone accepts many other formats, and reads times without a zone as local. Years
// after 9999 have six digits in `toISOString`.
const timePattern = /^(\d{4}|\+\d{6})-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/;

/** @param sentAtMs Milliseconds since 1970. */
export function sentAtText(sentAtMs: number): string {
  return new Date(sentAtMs).toISOString();
}

/** Undefined if the text is not a time, or is before 1970, which other transports cannot carry. */
export function sentAtFrom(text: string): number | undefined {
  const sentAtMs = timePattern.test(text) ? Date.parse(text) : Number.NaN;
  return sentAtMs >= 0 ? sentAtMs : undefined;
}
