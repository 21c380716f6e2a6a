/** The options of a WebSocket server, and what it knows about a client. */

import { completeQueueOptions, type QueueOptions, queueOptionTable } from "../../core/queue.ts";
import type { TcpAddress } from "../../io/address.ts";
import { checkAddress } from "../../io/check-address.ts";
import type { HttpServer, ServerTls, UpgradeRequest } from "../../io/websocket-listener.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { checkOptions, type OptionTable } from "../../util/checks/options.ts";
import { checkCount, checkMilliseconds, checkRange } from "../../util/checks/ranges.ts";
import { UsageError } from "../../util/errors.ts";
import { type GanglionOptions, ganglionOptionTable } from "../options.ts";
import type { Permissions } from "./permissions.ts";
import { isLoopback } from "./request-filter.ts";

/**
 * Decides what a client may do. It runs for each connection, also when a client reconnects.
 * @param token The client's option `token`.
 * @returns The permissions; undefined, null or false to refuse the client.
 */
export type Authorize<User> = (
  request: UpgradeRequest,
  token: string | undefined,
) => AuthorizeResult<User> | Promise<AuthorizeResult<User>>;

type AuthorizeResult<User> = Permissions<User> | false | null | undefined;

/** Options of a `WebSocketServerGanglion`. Give either `bind` or `server`. */
export interface WebSocketServerOptions<User = unknown> extends GanglionOptions {
  /**
   * The address to listen on. Default host: `127.0.0.1`. Any host beyond loopback needs `token` or
   * `authorize`.
   */
  readonly bind?: { readonly host?: string | undefined; readonly port: number } | undefined;
  /** With `bind`: serves `wss://`. */
  readonly tls?: ServerTls | undefined;
  /** An existing HTTP server. The ganglion handles its upgrades at `path`, and never closes it. */
  readonly server?: HttpServer | undefined;
  /** Default: `/`. */
  readonly path?: string | undefined;
  /**
   * The origins of the pages that may connect, each with its scheme and port:
   * `http://localhost:5173`. Default: only pages of the server's own host and port.
   */
  readonly origins?: readonly string[] | undefined;
  /**
   * The names by which clients may address the server (the header `Host`), with or without a port.
   * Default: `localhost`, IP addresses, and the hosts in `bind` and `origins`. With `token` or
   * `authorize`, `*` allows any.
   */
  readonly hosts?: readonly string[] | undefined;
  /** A secret that every client must present. With `authorize`, both must accept the client. */
  readonly token?: string | undefined;
  /** Without it, every accepted client may send, receive and answer all types. */
  readonly authorize?: Authorize<User> | undefined;
  /**
   * The queue for each client, used while it is slow or disconnected. Default: 10,000 messages,
   * policy `drop-oldest`. With `block`, one slow client holds up the senders.
   */
  readonly queue?: QueueOptions | undefined;
  /** The most payload bytes in the queue for one client. Default: 16 MiB. */
  readonly queueBytesMax?: number | undefined;
  /** How long the server keeps the queue of a disconnected client. Default: 180,000 ms. */
  readonly resumeMs?: number | undefined;
  /** The interval of pings. A connection ends after three without a reply. Default: 5,000 ms. */
  readonly pingMs?: number | undefined;
  /** The largest payload, in either direction. Default: 1 MiB. */
  readonly messageBytesMax?: number | undefined;
  /**
   * How many messages and requests a second one client may send. Control messages have the same
   * limit, but at least 1,000. Default: 10,000, and no limit for a trusted client.
   */
  readonly messagesPerSecondMax?: number | undefined;
  /** Default: 4,096. */
  readonly clientsMax?: number | undefined;
  /**
   * How many topics and patterns one client may subscribe to, and how many it may keep. Default:
   * 1,024, and 65,536 for a trusted client.
   */
  readonly subscriptionsMax?: number | undefined;
}

/** A connected client. */
export interface WebSocketClient<User = unknown> {
  /** From `authorize`. */
  readonly user: User | undefined;
  /** The address of its connection. Behind a proxy, that of the proxy. */
  readonly remote: string;
  /** Ends its session, for example after a logout. The client's status becomes `refused`. */
  refuse(reason?: string): void;
  /** Makes it reconnect with its current token, so that `authorize` decides its permissions again. */
  reauthorize(): void;
}

const serverLimitTable: OptionTable<Omit<WebSocketServerOptions, "bind" | "server" | "path">> = {
  ...ganglionOptionTable,
  tls: { cert: "a string", key: "a secret" },
  origins: "an array",
  hosts: "an array",
  token: "a secret",
  authorize: "a function",
  queue: queueOptionTable,
  queueBytesMax: "a number",
  resumeMs: "a number",
  pingMs: "a number",
  messageBytesMax: "a number",
  messagesPerSecondMax: "a number",
  clientsMax: "a number",
  subscriptionsMax: "a number",
};

const optionTable: OptionTable<WebSocketServerOptions> = {
  ...serverLimitTable,
  bind: { host: "a string", port: "a number" },
  server: "an object",
  path: "a string",
};

/** The options with their defaults. */
export interface ServerSettings {
  readonly bind: TcpAddress | undefined;
  readonly path: string;
  readonly queue: QueueOptions;
  /** True if the queue drops, although the user has not asked for that. */
  readonly dropsByDefault: boolean;
  readonly queueBytesMax: number;
  readonly resumeMs: number;
  readonly pingMs: number;
  readonly messageBytesMax: number;
  readonly messagesPerSecondMax: number | undefined;
  readonly clientsMax: number;
  readonly subscriptionsMax: number | undefined;
}

const mebibyte = 1024 * 1024;

/** @throws {UsageError} if an option is invalid, or the options would expose an open server. */
export function settingsOf(options: WebSocketServerOptions): ServerSettings {
  checkOptions("WebSocketServerGanglion", options, optionTable);
  const {
    server,
    path = "/",
    token,
    queue,
    messagesPerSecondMax: rate,
    subscriptionsMax,
  } = options ?? {};
  const bind = options?.bind && { host: options.bind.host ?? "127.0.0.1", port: options.bind.port };
  if ((bind === undefined) === (server === undefined) || (server && options.tls)) {
    throw new UsageError(
      "WebSocketServerGanglion needs either bind, with or without tls, or server",
    );
  }
  if (server !== undefined && typeof server.address !== "function") {
    const expected =
      "a server of node:http, such as app.listen() in Express or app.server in Fastify";
    throw wrongArgument("the option server", server, expected);
  }
  if (!/^\/[^?#\s]*$/.test(path))
    throw wrongArgument("the option path", path, "a path like /plexo");
  if (token === "") throw new UsageError("the option token is empty");
  if (bind !== undefined) checkAddress(bind);
  if (bind !== undefined && !isLoopback(bind.host) && (token ?? options.authorize) === undefined) {
    throw new UsageError(
      `other machines can reach ${bind.host}, so the server needs a token or an authorize function; ` +
        "in a URL, write ?bind&tokenFile=FILE",
      { details: { host: bind.host } },
    );
  }
  return {
    bind,
    path,
    queue: completeQueueOptions({
      limit: queue?.limit ?? 10_000,
      policy: queue?.policy ?? "drop-oldest",
    }),
    dropsByDefault: queue?.policy === undefined,
    queueBytesMax: checkCount("queueBytesMax", options.queueBytesMax ?? 16 * mebibyte),
    resumeMs: checkMilliseconds("resumeMs", options.resumeMs ?? 180_000),
    pingMs: checkRange("pingMs", options.pingMs ?? 5_000, 250, 3_600_000),
    messageBytesMax: checkRange(
      "messageBytesMax",
      options.messageBytesMax ?? mebibyte,
      1,
      1024 * mebibyte,
    ),
    messagesPerSecondMax: rate === undefined ? rate : checkCount("messagesPerSecondMax", rate, 10),
    clientsMax: checkCount("clientsMax", options.clientsMax ?? 4_096),
    subscriptionsMax:
      subscriptionsMax === undefined ? undefined : checkCount("subscriptionsMax", subscriptionsMax),
  };
}
