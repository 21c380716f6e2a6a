/** Reads the token files of clients and servers. Errors never show a token. */
import { UsageError } from "../util/errors.ts";
import { readSecretFile } from "./secret-file.ts";

/**
 * @param side A client presents any token that its server has issued, and a server needs a strong one.
 * @throws {UsageError} if other users can read the file, or it has no such token.
 * @throws {TransportError} if it cannot be read.
 */
export async function readTokenFile(path: string, side: "client" | "server"): Promise<string> {
  const token = (await readSecretFile(path, "token")).trim();
  if (token === "" || /[\0\r\n]/.test(token)) {
    throw new UsageError(`the token file ${path} must have one line of text, in UTF-8`, {
      details: { path },
    });
  }
  if (side === "server") checkServerToken(token, path);
  return token;
}

/**
 * A token must fit into a header, and nothing limits the number of guesses.
 * @param place The file or line that has the token.
 * @throws {UsageError}
 */
export function checkServerToken(token: string, place: string): void {
  if (/^[!-~]{16,1024}$/.test(token)) return;
  throw new UsageError(
    `the token in ${place} must have at least 16 ASCII characters, at most 1024, and no space; ` +
      "use a random one, as from openssl rand -hex 16",
  );
}
