/** Suggests the `plexo why` command to run when no message gets through. */
import process from "node:process";
import { traitsOf } from "../../plexus/openable.ts";
import { commandLine } from "./command-line.ts";
import { withLoginHidden } from "./via.ts";

/**
 * Returns a hint that begins with a semicolon. It is empty if `plexo why` cannot help, which needs
 * a full topic and URLs that can receive, or if the command cannot be quoted.
 * @param via The URLs from the command line, without those from the environment.
 */
export function whyHint(
  topic: string,
  via: readonly string[],
  platform: string = process.platform,
): string {
  if (/[*>]/.test(topic) || !via.every(canReceive)) return "";
  const args = [topic, ...via.flatMap((url) => ["--via", withLoginHidden(url)])];
  const command = commandLine(["npx", "plexo", "why", ...args], platform);
  return command === undefined ? "" : `; ${command} looks for the reason`;
}

function canReceive(url: string): boolean {
  return traitsOf(url).whyCannotReceive?.(url) === undefined;
}
