/** Validates that a limit or timeout in the options of a protocol is positive. */
import { UsageError } from "../util/errors.ts";

/** @throws {UsageError} if `value` is neither undefined nor above 0. */
export function checkPositive(name: string, value: number | undefined): void {
  if (value === undefined || value > 0) return;
  throw new UsageError(`${name} is ${value}; it must be above 0`, { details: { [name]: value } });
}
