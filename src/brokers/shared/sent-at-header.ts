/** The header with the send time: `Plexo-Sent-At: 2026-05-04T11:22:33.444Z` (RFC 3339). */

export const sentAtHeaderName = "Plexo-Sent-At";

// `Date.parse` alone accepts many other formats, and reads times without a zone as local. Years
// after 9999 have six digits in `toISOString`.
const timePattern = /^(\d{4}|\+\d{6})-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/;

// Both conversions are slow, and the messages of a burst share their millisecond.
let lastWritten = { sentAtMs: Number.NaN, text: "" };
let lastRead = lastWritten;

/** @param sentAtMs Milliseconds since 1970. */
export function sentAtText(sentAtMs: number): string {
  if (lastWritten.sentAtMs !== sentAtMs) {
    lastWritten = { sentAtMs, text: new Date(sentAtMs).toISOString() };
  }
  return lastWritten.text;
}

/** Undefined if the text is not a time, or is before 1970, which other transports cannot carry. */
export function sentAtFrom(text: string): number | undefined {
  if (lastRead.text !== text) {
    lastRead = { sentAtMs: timePattern.test(text) ? Date.parse(text) : Number.NaN, text };
  }
  return lastRead.sentAtMs >= 0 ? lastRead.sentAtMs : undefined;
}
