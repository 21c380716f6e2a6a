/** Chooses the WebSocket of a client. Bundlers for browsers replace it by `browser-socket-loader.ts`. */
import {
  type NodeSocketOptions,
  needsNode,
  type OpenSocket,
  standardOpenSocket,
} from "../io/websocket.ts";

/**
 * Node prefers the package `ws`, which can let the process exit and explains its failures.
 * @throws {UsageError} (rejects) if the runtime has no WebSocket, or does not support the options.
 */
export async function loadOpenSocket(options: NodeSocketOptions): Promise<OpenSocket> {
  const { node, bun, deno } = globalThis.process?.versions ?? {};
  if (node !== undefined && bun === undefined && deno === undefined) {
    try {
      const { openSocketInNode } = await import("./websocket/node-client.ts");
      return openSocketInNode(options);
    } catch (cause) {
      if (globalThis.WebSocket === undefined || needsNode(options)) throw cause;
    }
  }
  return standardOpenSocket(options);
}
