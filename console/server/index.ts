/** The console's server: it observes a plexus, keeps a history, and serves the page and its API. */
import { hostname } from "node:os";
import type { Plexus } from "plexo";
import { Monitor } from "plexo/monitor";
import { type Handlers, refusedCommands, runCall } from "./calls.ts";
import { createCommands } from "./commands.ts";
import { History } from "./history/index.ts";
import { createHttpServer } from "./http-server.ts";
import { isLoopback, type ListenOptions, listen, originOf } from "./listen.ts";
import { readPageFiles } from "./page-files.ts";
import type { SchemaLoader } from "./payloads.ts";
import { createQueries } from "./queries/index.ts";
import { RequestGuard } from "./request-guard.ts";

export interface ConsoleOptions extends ListenOptions {
  /** A hidden, passive plexus with its transports. The caller closes it. */
  readonly plexus: Plexus;
  /** The names of the transports, without credentials. */
  readonly places: readonly string[];
  /** Their URLs, without credentials. */
  readonly urls: readonly string[];
  /** Why commands are refused, wherever the server listens. */
  readonly readOnlyReason: string | undefined;
  readonly allowsRemoteWrites: boolean;
  readonly historyBytesMax: number | undefined;
  readonly readSchema: SchemaLoader;
  /** Sentences about the transports that fail now. */
  readonly troubles: () => readonly string[];
}

export interface RunningConsole {
  /** With the token. */
  readonly url: string;
  readonly isLoopback: boolean;
  readonly readOnlyReason: string | undefined;
  close(): Promise<void>;
}

const remoteReason =
  "other machines can reach this console; start it with --allow-remote-writes to send";

/** @throws {TransportError} if the address cannot be bound. */
export async function startConsole(options: ConsoleOptions): Promise<RunningConsole> {
  const { plexus, places, troubles, readSchema, historyBytesMax: bytesMax } = options;
  const files = await readPageFiles(new URL("page/", import.meta.url));
  const guard = new RequestGuard([options.host, hostname()]);
  // No request has the token before this function returns, so `handlers` exists by the first call.
  const server = createHttpServer({ guard, files, call: (call) => runCall(handlers, call) });
  const address = await listen(server, options);
  // A failure to accept one connection, as when descriptors run out, must not end the process.
  server.on("error", () => {});
  const isLocal = isLoopback(address.address);
  const readOnlyReason =
    options.readOnlyReason ?? (isLocal || options.allowsRemoteWrites ? undefined : remoteReason);

  const history = new History({ bytesMax });
  const monitor = new Monitor(plexus, { onEvent: (event) => history.add(event) });
  const { network } = monitor;
  const handlers: Handlers = {
    ...createQueries({
      history,
      network,
      ownId: monitor.id,
      clock: () => monitor.nowMs,
      urls: options.urls,
      places,
      troubles,
      readOnlyReason,
    }),
    ...(readOnlyReason === undefined
      ? createCommands({ plexus, monitor, readSchema, transportCount: places.length })
      : refusedCommands(readOnlyReason)),
  };
  return {
    url: `${originOf(address)}/#token=${guard.token}`,
    isLoopback: isLocal,
    readOnlyReason,
    async close() {
      server.close();
      server.closeAllConnections();
      await monitor.close();
      history.close();
    },
  };
}
