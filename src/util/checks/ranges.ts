/** Range checks for numeric options, which report NaN and wrong signs early. */
import { UsageError } from "../errors.ts";

/** @throws {UsageError} unless `value` is a whole number of at least `min`, or infinite. */
export function checkCount(name: string, value: number, min = 1): number {
  const isWhole = Number.isSafeInteger(value) || value === Number.POSITIVE_INFINITY;
  if (isWhole && value >= min) return value;
  throw new UsageError(`${name} is ${value}; give a whole number of at least ${min}`, {
    details: { [name]: value, min },
  });
}

/** @throws {UsageError} unless `value` is a whole number from `min` to `max`. */
export function checkRange(name: string, value: number, min: number, max: number): number {
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw new UsageError(`${name} is ${value}; give a whole number from ${min} to ${max}`, {
    details: { [name]: value, min, max },
  });
}

/** @throws {UsageError} unless `value` is a duration of at least 0, or infinite. */
export function checkMilliseconds(name: string, value: number): number {
  if (value >= 0) return value;
  throw new UsageError(`${name} is ${value}; give milliseconds, at least 0`, {
    details: { [name]: value },
  });
}
