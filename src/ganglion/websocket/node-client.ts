/** Loads the optional package `ws`. Bundlers for browsers leave this file out. */
import { loadOptional } from "../../codec/optional-package.ts";
import { openSocketOf, type WsLibrary } from "../../io/node-websocket.ts";
import type { NodeSocketOptions, OpenSocket } from "../../io/websocket.ts";

/** @throws {UsageError} if the package is not installed. */
export function openSocketInNode(options: NodeSocketOptions): OpenSocket {
  const library = loadOptional({ name: "ws", version: "8", neededBy: "WebSocketGanglion in Node" });
  // "as": the package's own types declare this shape.
  return openSocketOf(library as WsLibrary, options);
}
