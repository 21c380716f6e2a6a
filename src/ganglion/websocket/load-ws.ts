/** Loads the package `ws` in Node, on first use. */
import { createRequire } from "node:module";
import { isBundledWithBuiltins, loadUnbundled } from "../../codec/optional-package.ts";
import type { WsLibrary } from "../../io/node-websocket.ts";

/** @throws {UsageError} if a bundle has left it out, and runs where it is not installed. */
export function loadWs(neededBy: string): WsLibrary {
  try {
    return (
      isBundledWithBuiltins() ? require("ws") : createRequire(import.meta.url)("ws")
    ) as WsLibrary;
  } catch (cause) {
    const wanted = { name: "ws", version: "8", neededBy };
    return loadUnbundled(wanted, ["ws"], cause) as WsLibrary;
  }
}
