/** Loads the package `ws`. Bundlers for browsers leave this file out. */

import { openSocketOf } from "../../io/node-websocket.ts";
import type { NodeSocketOptions, OpenSocket } from "../../io/websocket.ts";
import { loadWs } from "./load-ws.ts";

/** @throws {UsageError} as `loadWs` does. */
export function openSocketInNode(options: NodeSocketOptions): OpenSocket {
  return openSocketOf(loadWs("a WebSocket client in Node"), options);
}
