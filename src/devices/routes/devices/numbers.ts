/** Finds the numbers in a device's JSON, whatever its sensors are. */
import { isObject } from "../../../util/checks/is-object.ts";

const depthMax = 4;

/**
 * Lists each number with its path. Array elements count from 1. A boolean becomes 0 or 1, and
 * `null`, which a failed sensor sends, becomes NaN.
 */
export function numbersIn(
  value: unknown,
  path: readonly string[] = [],
): readonly (readonly [path: readonly string[], value: number])[] {
  if (typeof value === "number" || typeof value === "boolean") return [[path, Number(value)]];
  if (value === null) return [[path, Number.NaN]];
  if (path.length === depthMax) return [];
  if (Array.isArray(value)) {
    return value.flatMap((each, index) => numbersIn(each, [...path, String(index + 1)]));
  }
  if (!isObject(value)) return [];
  return Object.entries(value).flatMap(([name, each]) => numbersIn(each, [...path, name]));
}

/** Returns the unit of the first pattern that matches, as a field to spread. */
export function unitOf(
  quantity: string,
  units: readonly (readonly [RegExp, string | undefined])[],
): { readonly unit?: string } {
  const unit = units.find(([pattern]) => pattern.test(quantity))?.[1];
  return unit === undefined ? {} : { unit };
}
