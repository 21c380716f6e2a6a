/** Reads a shared secret key from a file that only its owner may read. */
import { UsageError } from "../util/errors.ts";
import { readSecretFile } from "./secret-file.ts";

// Re-exported, so that bundlers for browsers have one file to leave out.
export { readPemFile, readSecretFile } from "./secret-file.ts";

/** Works in every shell. Windows has no openssl, and PowerShell's `>` writes UTF-16. */
const keyCommand = `node -e "fs.writeFileSync(process.argv[1], crypto.randomBytes(32).toString('hex'), { mode: 0o600 })"`;

/**
 * Reads a hexadecimal key, as written by `openssl rand -hex 32 > FILE`. Errors never show the key.
 * @throws {UsageError} if other users can read or change the file, or it does not contain such a key.
 * @throws {TransportError} if the file cannot be read.
 */
export async function readKeyFile(path: string): Promise<Uint8Array> {
  const digits = (await readSecretFile(path)).trim();
  if (/^(?:[0-9a-f]{2})+$/i.test(digits)) return new Uint8Array(Buffer.from(digits, "hex"));
  throw new UsageError(
    `the key file ${path} holds no key of hexadecimal digits; make one: ${keyCommand} FILE`,
    { details: { path } },
  );
}
