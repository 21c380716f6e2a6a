/** `plexo console FILE`: serves the console for a recording, and joins a network only with `--via`. */
import { basename } from "node:path";
import { openRecording } from "plexo/record";
import type { LogOptions } from "../../../server/console/recording-loader.ts";
import { startConsole } from "../../../server/console/server.ts";
import { exitCodes, type Shell } from "../../shell.ts";
import { resolveTimeSpan } from "../../time-span.ts";
import { type ConsoleFlags, serverOptionsOf } from "./flags.ts";
import { serveUntilInterrupted } from "./serve.ts";

/**
 * @returns The exit code.
 * @throws {PlexoError} if a file is no recording, the span is outside it, or the port cannot be opened.
 */
export async function showRecording(
  paths: readonly string[],
  flags: ConsoleFlags,
  shell: Shell,
): Promise<number> {
  const recording = await openRecording(paths, { signal: shell.interruption });
  try {
    const log: LogOptions = {
      recording,
      reopen: (signal) => openRecording(paths, { signal }),
      names: paths.map((path) => basename(path)),
      span: resolveTimeSpan(flags, recording.info),
    };
    if (flags.via?.length)
      return await (await import("./console.ts")).runConsole(flags, shell, log);
    const running = await startConsole({ ...(await serverOptionsOf(flags)), log });
    await serveUntilInterrupted(running, flags, shell);
    return exitCodes.done;
  } finally {
    await recording.close();
  }
}
