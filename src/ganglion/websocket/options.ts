/** The options and the status of a WebSocket client. */

import { type QueueOptions, queueOptionTable } from "../../core/queue.ts";
import type { BackOffOptions } from "../../io/back-off.ts";
import type { NodeSocketOptions } from "../../io/websocket.ts";
import { checkOptions, type OptionTable } from "../../util/checks/options.ts";
import type { PlexoError } from "../../util/errors.ts";
import { type GanglionOptions, ganglionOptionTable } from "../options.ts";
import { checkedSocketUrl } from "./socket-url.ts";

/** Options of a `WebSocketGanglion`. */
export interface WebSocketOptions extends GanglionOptions, BackOffOptions, NodeSocketOptions {
  /** `ws://HOST:PORT/PATH` or `wss://…`. In a page, also a path on the page's own server. */
  readonly url: string;
  /** The server's token, or one for its `authorize`. A function is called for each connection. */
  readonly token?: string | (() => string | Promise<string>) | undefined;
  /**
   * The send queue, used while the server is slow or unreachable. It holds at most 16 MiB. Default:
   * 10,000 messages, policy `block`.
   */
  readonly queue?: QueueOptions | undefined;
}

/** The state of a client's connection. */
export interface ConnectionStatus {
  /**
   * `connecting` until the first connection, `reconnecting` after it has ended. With `refused`, the
   * client waits for `reconnect()`. If the login has expired and `token` is a function, it also
   * retries by itself, and stays `refused` meanwhile.
   */
  readonly state: "connecting" | "connected" | "reconnecting" | "refused" | "closed";
  /** When `state` last changed, in milliseconds since 1970. */
  readonly since: number;
  /** Why the last connection or attempt failed. Absent while connected. */
  readonly error?: PlexoError;
  /** Increases whenever messages for this client were, or may have been, lost. */
  readonly gaps: number;
}

const optionTable: OptionTable<Omit<WebSocketOptions, "token"> & { token?: string | undefined }> = {
  ...ganglionOptionTable,
  url: "a string",
  token: "a secret",
  queue: queueOptionTable,
  retryMinMs: "a number",
  retryMaxMs: "a number",
  headers: "an object",
  ca: "a string",
};

/**
 * @returns The absolute URL.
 * @throws {UsageError} if an option is invalid.
 */
export function checkWebSocketOptions(options: WebSocketOptions): URL {
  const { token } = options ?? {};
  // "as": a token that is a function has been removed.
  const checkable = typeof token === "function" ? { ...options, token: "" } : options;
  checkOptions("WebSocketGanglion", checkable as { url: string }, optionTable);
  return checkedSocketUrl("the option url of WebSocketGanglion", options?.url);
}
