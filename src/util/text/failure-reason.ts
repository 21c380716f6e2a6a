/** Turns a thrown value into text for error messages and incidents. */
import { describe } from "./describe-value.ts";

/**
 * Returns the message of an error, or a description of any other thrown value. Never throws,
 * because it runs while a failure of user code is being reported.
 */
export function reasonOf(cause: unknown): string {
  try {
    if (typeof cause === "string") return cause;
    // Not `instanceof`: an error may come from another realm.
    const { message, name, stack, errors } = (cause ?? {}) as Partial<Record<string, unknown>>;
    if (typeof message === "string" && message !== "") return message;
    // Node's AggregateError for a host name with several addresses has no message.
    if (Array.isArray(errors) && errors.length > 0) {
      return [...new Set(errors.map(reasonOf))].join(", ");
    }
    if (typeof stack === "string" && typeof name === "string") return name;
    return `${describe(cause)} was thrown, which is not an Error`;
  } catch {
    return "the thrown value cannot be read";
  }
}

/** Appends the reason for `cause` to `what`, after a colon. */
export function because(what: string, cause: unknown): string {
  return `${what}: ${reasonOf(cause)}`;
}
