/** The console's server: it keeps the history of a network or a recording, and serves the page and its API. */
import type { RequestListener } from "node:http";
import { hostname } from "node:os";
import { type Backend, type BackendOptions, createBackend } from "./backend.ts";
import { createHandler, createHttpServer } from "./http-server.ts";
import { isLoopback, type ListenOptions, listen, originOf } from "./listen.ts";
import { readPageFiles } from "./page-files.ts";
import { RequestGuard, type Tokens } from "./request-guard.ts";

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

const pageFolder = new URL("page/", import.meta.url);

/** Serves the console on a port of its own. @throws {TransportError} if the address cannot be bound. */
export async function startConsole(
  options: ListenOptions & BackendOptions & Tokens,
): Promise<RunningConsole> {
  const files = await readPageFiles(pageFolder);
  const guard = new RequestGuard(options, [options.host, hostname()]);
  const server = createHttpServer();
  const address = await listen(server, options);
  // A failure to accept one connection, as when descriptors run out, must not end the process.
  server.on("error", () => {});
  const isLocal = isLoopback(address.address);
  const backend: Backend = createBackend(options, isLocal);
  server.on("request", createHandler({ guard, files, backend }));
  const view = options.log === undefined ? "" : "&span=all";
  return {
    url: `${originOf(address)}/#token=${encodeURIComponent(guard.token)}${view}`,
    isLoopback: isLocal,
    readOnlyReason: backend.readOnlyReason,
    async close() {
      server.close();
      server.closeAllConnections();
      await backend.close();
    },
  };
}

/** Makes the console a part of another server, under any host name. */
export async function mountConsole(
  options: BackendOptions & Tokens & { readonly token: string },
): Promise<MountedConsole> {
  const files = await readPageFiles(pageFolder);
  const backend = createBackend(options, true);
  return {
    serves: (path) => files.has(path) || path === "/api" || path === "/download",
    handle: createHandler({ guard: new RequestGuard(options), files, backend }),
    close: () => backend.close(),
  };
}
