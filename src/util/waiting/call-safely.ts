import { isThenable } from "./thenable.ts";

/**
 * Calls a listener whose failure must not interrupt the caller.
 * @param failed Called with the error if the listener throws or rejects.
 */
export function callSafely(listener: () => unknown, failed: (cause: unknown) => void): void {
  try {
    // The listener may be asynchronous, whatever its type says.
    const outcome = listener();
    if (isThenable(outcome)) Promise.resolve(outcome).catch(failed);
  } catch (cause) {
    failed(cause);
  }
}
