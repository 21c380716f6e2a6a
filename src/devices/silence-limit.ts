/** The silence limit, after which a device's measurement is stale. It is the same for every way in. */

import { isObject } from "../util/checks/is-object.ts";

/** Twice the interval of the Zigbee probes that report hourly. */
export const silenceLimitMsDefault: number = 2 * 3_600_000;

const depthMax = 8;

interface Reports {
  /** False if the device reports only changes of this value. */
  readonly isMeasurement: boolean;
  /** When the value arrived live. Undefined for a replay, which may be of any age. */
  readonly heardMs: number | undefined;
  /** When its device last reported a measurement. Undefined if it has reported none. */
  readonly measuredMs: number | undefined;
  /** How long the value holds according to its device. */
  readonly periodMs: number | undefined;
}

/**
 * Returns the time at which a value reaches the limit.
 * @param limitMs The user's `staleAfter`. If it is infinite, the default applies.
 */
export function silentMsOf(
  { isMeasurement, heardMs = -Infinity, measuredMs = Infinity, periodMs = 0 }: Reports,
  limitMs: number,
): number {
  if (limitMs < Infinity)
    return (isMeasurement ? heardMs : Math.max(heardMs, measuredMs)) + limitMs;
  return isMeasurement ? heardMs + Math.max(silenceLimitMsDefault, periodMs) : Infinity;
}

/** A value of a program's own type counts as a measurement if it has a number besides its key. */
export function isMeasuredValue(value: unknown, keyField: string | undefined): boolean {
  if (!isObject(value)) return hasNumber(value, 0);
  return Object.entries(value).some(([name, each]) => name !== keyField && hasNumber(each, 1));
}

function hasNumber(value: unknown, depth: number): boolean {
  if (typeof value === "number" || typeof value === "bigint") return true;
  if (typeof value !== "object" || value === null) return false;
  // What is too deep or too opaque to search may be a measurement, and so must not stay fresh.
  if (depth === depthMax || ArrayBuffer.isView(value) || value instanceof Map) return true;
  return Object.values(value).some((each) => hasNumber(each, depth + 1));
}
