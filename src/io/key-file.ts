/** Reads a shared secret key from a file that only its owner may read. */
import { UsageError } from "../util/errors.ts";
import { readSecretFile } from "./secret-file.ts";

// Re-exported, so that bundlers for browsers have one file to leave out.
export { createSecretFile, readPemFile, readSecretFile } from "./secret-file.ts";
export { checkServerToken, readTokenFile } from "./token-file.ts";

/**
 * Reads a hexadecimal key, as written by `plexo keygen --shared`. Errors never show the key.
 * @throws {UsageError} if other users can read or change the file, or it does not contain such a key.
 * @throws {TransportError} if the file cannot be read.
 */
export async function readKeyFile(path: string): Promise<Uint8Array> {
  const digits = (await readSecretFile(path)).trim();
  if (/^(?:[0-9a-f]{2})+$/i.test(digits)) return new Uint8Array(Buffer.from(digits, "hex"));
  throw new UsageError(
    `the key file ${path} holds no key of hexadecimal digits; make one: npx plexo keygen --shared FILE`,
    { details: { path } },
  );
}

/**
 * Reads the key in the file that `PLEXO_KEY` names; undefined if the variable is unset or empty.
 * @throws as `readKeyFile`.
 */
export async function readEnvironmentKey(): Promise<Uint8Array | undefined> {
  const path = environmentKeyPath();
  if (path === undefined) return undefined;
  // An error would show the key as a path.
  if (/^[0-9a-f]{64,}$/i.test(path.trim()))
    throw new UsageError("PLEXO_KEY holds a key; set it to the path of the key file instead");
  return await readKeyFile(path);
}

/** In Deno, reading the variable without permission would prompt or throw. */
export function environmentKeyPath(): string | undefined {
  // "as": only Deno has this global.
  const { Deno } = globalThis as {
    Deno?: { permissions: { querySync(what: object): { state: string } } };
  };
  const state = Deno?.permissions.querySync({ name: "env", variable: "PLEXO_KEY" }).state;
  return ((state ?? "granted") === "granted" && process.env["PLEXO_KEY"]) || undefined;
}
