/** Checks the `format`s that pydantic and zod write for common types. Times follow RFC 3339. */

const time =
  /^(?:[01]\d|2[0-3]):[0-5]\d:(?:[0-5]\d|60)(?:\.\d+)?(Z|[+-](?:[01]\d|2[0-3]):[0-5]\d)?$/i;

function isDate(text: string): boolean {
  // `Date` turns 30 February into a day in March.
  return /^\d{4}-\d\d-\d\d$/.test(text) && new Date(text).getUTCDate() === Number(text.slice(8));
}

function isDateTime(text: string): boolean {
  const offset = time.exec(text.slice(11))?.[1];
  return isDate(text.slice(0, 10)) && /t/i.test(text.charAt(10)) && offset !== undefined;
}

export const stringFormats: Readonly<Record<string, RegExp | ((text: string) => boolean)>> = {
  "date-time": isDateTime,
  date: isDate,
  // pydantic writes a time of day without an offset, and a duration with a sign and a fraction.
  time,
  duration:
    /^-?P(?!$)(?:\d+Y)?(?:\d+M)?(?:\d+W)?(?:\d+D)?(?:T(?!$)(?:\d+H)?(?:\d+M)?(?:\d+(?:\.\d+)?S)?)?$/,
  uuid: /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i,
};
