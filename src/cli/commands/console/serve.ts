/** What `plexo console` does once its server runs. */

import type { RunningConsole } from "../../../server/console/server.ts";
import { printLoginUrl } from "../../connect/token-file.ts";
import { interrupted, report, type Shell } from "../../shell.ts";
import type { ConsoleFlags } from "./flags.ts";
import { openBrowser } from "./open-browser.ts";

/** Prints the URL, opens it, and closes the server when the user interrupts the command. */
export async function serveUntilInterrupted(
  running: RunningConsole,
  { host, open, tokenFile }: ConsoleFlags,
  shell: Shell,
): Promise<void> {
  printLoginUrl(running.url, tokenFile, shell);
  if (!running.isLoopback) {
    report(shell, `other machines can reach this port of ${host}, and HTTP is not encrypted`);
  }
  if (running.readOnlyReason !== undefined) report(shell, `read-only: ${running.readOnlyReason}`);
  const removeFile = open ? openBrowser(running.url, shell) : undefined;
  await interrupted(shell.interruption);
  removeFile?.();
  await running.close();
}
