/** What a live console and that of a recording share: the listening server. */
import { hostname } from "node:os";
import { type Handlers, runCall } from "./calls.ts";
import { type DownloadSource, Downloads } from "./downloads.ts";
import { createHttpServer } from "./http-server.ts";
import { isLoopback, type ListenOptions, listen, originOf } from "./listen.ts";
import { readPageFiles } from "./page-files.ts";
import { RequestGuard } from "./request-guard.ts";

/** What a server shows. */
export interface Backend {
  readonly handlers: Handlers;
  readonly downloadSource: DownloadSource;
  readonly readOnlyReason: string | undefined;
  close(): Promise<void>;
}

export interface RunningConsole {
  /** With the token. */
  readonly url: string;
  readonly isLoopback: boolean;
  readonly readOnlyReason: string | undefined;
  close(): Promise<void>;
}

/** @throws {TransportError} if the address cannot be bound. */
export async function serve(
  options: ListenOptions,
  createBackend: (isLocal: boolean) => Backend,
): Promise<RunningConsole> {
  const files = await readPageFiles(new URL("page/", import.meta.url));
  const guard = new RequestGuard([options.host, hostname()]);
  // No request has the token before this function returns, so the backend exists by the first call.
  const server = createHttpServer({
    guard,
    files,
    call: (call) => runCall(backend.handlers, call),
    download: (request, signal, send) => downloads.run(request, signal, send),
  });
  const address = await listen(server, options);
  // A failure to accept one connection, as when descriptors run out, must not end the process.
  server.on("error", () => {});
  const isLocal = isLoopback(address.address);
  const backend = createBackend(isLocal);
  const downloads = new Downloads(backend.downloadSource);
  return {
    url: `${originOf(address)}/#token=${guard.token}`,
    isLoopback: isLocal,
    readOnlyReason: backend.readOnlyReason,
    async close() {
      server.close();
      server.closeAllConnections();
      await Promise.all([backend.close(), downloads.settled()]);
    },
  };
}
