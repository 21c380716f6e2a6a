/** Checks that the runtime has sockets. */
import { UsageError } from "../util/errors.ts";

/**
 * Rejects a URL that needs sockets in a runtime that has none.
 * @param scheme The URL's scheme.
 * @throws {UsageError} in a browser.
 */
export function checkSockets(scheme: string): void {
  // Deno and Bun also report a Node version.
  if (globalThis.process?.versions?.node !== undefined) return;
  throw new UsageError(
    `${scheme}:// needs sockets, which a browser does not have; connect to a ws:// server there, with WebSocketGanglion`,
    { details: { scheme } },
  );
}
