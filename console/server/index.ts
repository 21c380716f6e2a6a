/** The console's server: it keeps the history of a network or a recording, and serves the page and its API. */
import { type BackendOptions, createBackend } from "./backend.ts";
import type { ListenOptions } from "./listen.ts";
import { type RunningConsole, serve } from "./serve.ts";

/** @throws {TransportError} if the address cannot be bound. */
export async function startConsole(
  options: ListenOptions & BackendOptions,
): Promise<RunningConsole> {
  const running = await serve(options, (isLocal) => createBackend(options, isLocal));
  return options.log === undefined ? running : { ...running, url: `${running.url}&span=all` };
}
