/** Recognizes a day of the calendar, such as "2026-12-18". */

const day = /^\d{4}-\d\d-\d\d$/;

export function isDay(value: unknown): boolean {
  if (typeof value !== "string" || !day.test(value)) return false;
  const date = new Date(`${value}T00:00:00Z`);
  // The 30th of February is read as a day in March.
  return !Number.isNaN(date.getTime()) && date.toISOString().startsWith(value);
}
