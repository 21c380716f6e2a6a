/** The console's server: it keeps the history of a network or a recording, and serves the page and its API. */
import { type FileOptions, fileBackend } from "./file-backend.ts";
import type { ListenOptions } from "./listen.ts";
import { type LiveOptions, liveBackend } from "./live-backend.ts";
import { type RunningConsole, serve } from "./serve.ts";

/** @throws {TransportError} if the address cannot be bound. */
export function startConsole(options: ListenOptions & LiveOptions): Promise<RunningConsole> {
  return serve(options, (isLocal) => liveBackend(options, isLocal));
}

/** @throws {TransportError} if the address cannot be bound. */
export async function showRecording(options: ListenOptions & FileOptions): Promise<RunningConsole> {
  const running = await serve(options, () => fileBackend(options));
  return { ...running, url: `${running.url}&span=all` };
}
