/**
 * Dates in pickles. Source: what CPython 3.11 writes: year (2 bytes, big-endian), month and day; for a
 * datetime also hour, minute, second, microseconds (3 bytes), and the time zone.
 */
import { Instance } from "./python-values.ts";

const dayBytes = 4;
const datetimeBytes = 10;
const yearMax = 9_999;
const msPerDay = 86_400_000;
const firstMs = utc([1, 1, 1, 0, 0, 0, 0]);
const endMs = utc([yearMax + 1, 1, 1, 0, 0, 0, 0]);

type Parts = readonly [
  year: number,
  month: number,
  day: number,
  hour: number,
  minute: number,
  second: number,
  ms: number,
];

/**
 * The instant of a `datetime.datetime` without its microseconds, or the reason why there is none.
 * Without a time zone, the instant is unknown.
 */
export function instantFrom([bytes, zone]: readonly unknown[]): Date | string {
  if (!(bytes instanceof Uint8Array) || bytes.length !== datetimeBytes) {
    return "an invalid datetime";
  }
  if (zone === undefined) {
    return "a datetime without a time zone, which names no instant: send datetime.now(timezone.utc)";
  }
  const offsetMs = offsetOf(zone);
  if (offsetMs === undefined) {
    return "a datetime with a time zone that is not a datetime.timezone: send it by astimezone(timezone.utc)";
  }
  const [high = 0, low = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0, ...rest] = bytes;
  const [first = 0, middle = 0, last = 0] = rest;
  const ms = Math.floor((first * 65_536 + middle * 256 + last) / 1_000);
  // The highest bit of the month distinguishes the two equal hours when clocks are put back.
  const local = new Date(utc([high * 256 + low, month & 0x7f, day, hour, minute, second, ms]));
  // An invalid month 13 has become a January.
  const isSame = bytesOfInstant(local)?.every(
    (byte, index) => index > 6 || byte === (index === 2 ? month & 0x7f : bytes[index]),
  );
  return isSame === true ? new Date(local.getTime() - offsetMs) : "an invalid datetime";
}

/** Formats a `datetime.date` as "2026-12-18"; undefined if it is malformed. */
export function dayFrom([bytes]: readonly unknown[]): string | undefined {
  if (!(bytes instanceof Uint8Array) || bytes.length !== dayBytes) return undefined;
  const [high = 0, low = 0, month = 0, day = 0] = bytes;
  return [
    String(high * 256 + low).padStart(4, "0"),
    String(month).padStart(2, "0"),
    String(day).padStart(2, "0"),
  ].join("-");
}

/** Undefined outside Python's years, 1 to 9999. */
export function bytesOfInstant(date: Date): Uint8Array | undefined {
  const ms = date.getTime();
  if (!(ms >= firstMs && ms < endMs)) return undefined;
  const year = date.getUTCFullYear();
  const microseconds = date.getUTCMilliseconds() * 1_000;
  return Uint8Array.of(
    year >> 8,
    year,
    date.getUTCMonth() + 1,
    date.getUTCDate(),
    date.getUTCHours(),
    date.getUTCMinutes(),
    date.getUTCSeconds(),
    microseconds >> 16,
    microseconds >> 8,
    microseconds,
  );
}

/** Encodes a day such as "2026-12-18". */
export function bytesOfDay(day: string): Uint8Array {
  const [year = 0, month = 0, date = 0] = day.split("-").map(Number);
  return Uint8Array.of(year >> 8, year, month, date);
}

/** Reads the offset of a `datetime.timezone`, which contains a `datetime.timedelta`. */
function offsetOf(zone: unknown): number | undefined {
  if (!(zone instanceof Instance) || zone.name !== "datetime:timezone") return undefined;
  const [delta] = zone.parameters;
  if (!(delta instanceof Instance) || delta.name !== "datetime:timedelta") return undefined;
  const [days, seconds, microseconds] = delta.parameters;
  if (typeof days !== "number" || typeof seconds !== "number" || typeof microseconds !== "number") {
    return undefined;
  }
  const offsetMs = days * msPerDay + seconds * 1_000 + microseconds / 1_000;
  // Python has no offset of a day or more.
  return Math.abs(offsetMs) < msPerDay ? offsetMs : undefined;
}

/** Avoids Date.UTC, which reads the year 99 as 1999. */
function utc([year, month, day, hour, minute, second, ms]: Parts): number {
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  return date.setUTCHours(hour, minute, second, ms);
}
