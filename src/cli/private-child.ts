/** The Python client runs `plexo serve` as its child. Such a server ends with its standard input, and has no store. */
import type { Shell } from "./shell.ts";

export function isPrivateChild({ env }: Shell): boolean {
  return env["PLEXO_PRIVATE_CHILD"] === "1";
}
