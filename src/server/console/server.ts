/** The console's server: it keeps the history of a network or a recording, and serves the page and its API. */
import { randomBytes } from "node:crypto";
import type { RequestListener, Server } from "node:http";
import type { AddressInfo } from "node:net";
import { hostname } from "node:os";
import { isLoopback, RequestFilter } from "../../ganglion/websocket/request-filter.ts";
import { formatAddress } from "../../io/address.ts";
import { TransportError } from "../../util/errors.ts";
import { listenHttp } from "../http/listen.ts";
import { type BackendOptions, createBackend } from "./backend.ts";
import { createHandler, idleMsMax, type Tokens } from "./http-server.ts";
import { readPageFiles } from "./page-files.ts";

export interface ServerOptions extends BackendOptions {
  /** Default: a random one. */
  readonly token: string | undefined;
  readonly host: string;
  /** 0 lets the system choose. */
  readonly port: number;
  /** How many consecutive ports to try. */
  readonly portCount: number;
}

export interface RunningConsole {
  /** With the token. */
  readonly url: string;
  readonly isLoopback: boolean;
  readonly readOnlyReason: string | undefined;
  close(): Promise<void>;
}

export interface MountedConsole {
  /** Whether a request for this path is for the console. */
  serves(path: string): boolean;
  readonly handle: RequestListener;
  /** Close the connections first. */
  close(): Promise<void>;
}

const connectionsMax = 256;

/** Serves the console on a port of its own. @throws {TransportError} if the address cannot be bound. */
export async function startConsole(options: ServerOptions): Promise<RunningConsole> {
  const { host: bindHost, token = randomBytes(24).toString("base64url") } = options;
  const files = await readPageFiles();
  const filter = new RequestFilter({ bindHost, aliases: [hostname()], isProtected: true });
  const server = await listenOnFreePort(options);
  server.maxConnections = connectionsMax;
  server.timeout = idleMsMax;
  // "as": it listens on TCP.
  const { address, port } = server.address() as AddressInfo;
  const isLocal = isLoopback(address);
  const backend = createBackend(options, isLocal);
  server.on("request", createHandler({ filter, tokens: { token }, files, backend }));
  const host = address === "0.0.0.0" || address === "::" ? "127.0.0.1" : address;
  const view = options.log === undefined ? "" : "&span=all";
  return {
    url: `http://${formatAddress({ host, port })}/#token=${encodeURIComponent(token)}${view}`,
    isLoopback: isLocal,
    readOnlyReason: backend.readOnlyReason,
    async close() {
      server.close();
      server.closeAllConnections();
      await backend.close();
    },
  };
}

async function listenOnFreePort({ host, port, portCount }: ServerOptions): Promise<Server> {
  for (let each = port; each < port + portCount; each++) {
    try {
      return (await listenHttp({ host, port: each, cert: undefined, key: undefined })).server;
    } catch (error) {
      // "as": without TLS, the cause is a system error.
      const { cause } = error as { cause?: NodeJS.ErrnoException };
      if (cause?.code !== "EADDRINUSE") throw error;
    }
  }
  throw new TransportError(
    `the console cannot listen on port ${port} of ${host}: the port is in use; choose another with --port`,
  );
}

/** Makes the console a part of another server, under any host name. */
export async function mountConsole(options: BackendOptions & Tokens): Promise<MountedConsole> {
  const files = await readPageFiles();
  const filter = new RequestFilter({ hosts: ["*"], bindHost: undefined, isProtected: true });
  const backend = createBackend(options, true);
  return {
    serves: (path) => files.has(path) || path === "/api" || path === "/download",
    handle: createHandler({ filter, tokens: options, files, backend }),
    close: () => backend.close(),
  };
}
