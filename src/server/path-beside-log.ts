import { existsSync } from "node:fs";

/** The path of a file that belongs to a log: `log.mcap` and `.clients.json` give `log.clients.json`. */
export function pathBesideLog(logPath: string, suffix: string): string {
  // Up to 0.10, these names kept an extension such as `.MCAP`.
  const storedPath = `${logPath.replace(/\.mcap$/, "")}${suffix}`;
  return existsSync(storedPath) ? storedPath : `${logPath.replace(/\.mcap$/i, "")}${suffix}`;
}
