/** Adds a validator's issues to the details of an error. */
import type { ErrorDetails } from "./errors.ts";

/** `issues` is not enumerable, because an issue can contain the refused value, and programs log `details`. */
export function withIssues(details: ErrorDetails, issues: unknown): ErrorDetails {
  return issues ? Object.defineProperty(details, "issues", { value: issues }) : details;
}
