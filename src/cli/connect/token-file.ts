/** The tokens of `plexo console` and `plexo serve`. */
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { createSecretFile, readTokenFile } from "../../io/key-file.ts";
import { report, type Shell } from "../shell.ts";

export function randomToken(): string {
  return randomBytes(24).toString("base64url");
}

/**
 * Reads a token, after creating its file if that is missing.
 * @throws {UsageError} if others can read the file, or it has no token. @throws {TransportError}
 */
export async function obtainToken(path: string): Promise<string> {
  if (!existsSync(path)) await createSecretFile(path, `${randomToken()}\n`);
  return await readTokenFile(path, "server");
}

/** A lasting token is printed only on a terminal, because other output ends up in logs. */
export function printLoginUrl(url: string, tokenFile: string | undefined, shell: Shell): void {
  const isShown = tokenFile === undefined || shell.stdout.isTTY === true;
  const withoutToken = url.replace(/token=[^&]*&?/, "").replace(/#$/, "");
  shell.stdout.write(`${isShown ? url : withoutToken}\n`);
  if (!isShown) report(shell, `the page asks for the token in ${tokenFile}`);
}
