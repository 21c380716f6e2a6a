/** Detects whether only pending connects keep the process alive. */

/**
 * True if the event loop waits only for pending connects, which keep it alive even if their sockets
 * are unreferenced. Work in other threads is invisible here, so the result can be wrong: a caller
 * that aborts an attempt because of it must retry later.
 *
 * @param resources The resources that keep the event loop alive, by Node's names. A referenced
 *   socket that is connecting is also listed as a socket.
 */
export function isKeptAliveByConnecting(
  // Bun and Deno may not have the function.
  resources: readonly string[] = process.getActiveResourcesInfo?.() ?? [],
): boolean {
  return resources.length > 0 && resources.every((name) => /^(?:TCP)?ConnectWrap$/.test(name));
}
