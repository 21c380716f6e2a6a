/** `plexo keygen`: creates a file with a new CURVE key pair, or a shared key. */
import { createSecretFile } from "../../io/key-file.ts";

/**
 * Creates the key file.
 * @returns The public key, to be added to the key files of the peers.
 * @throws {TransportError} if the file exists, or cannot be created.
 */
export async function keygen(file: string): Promise<string> {
  // Loaded lazily, because no other command creates keys.
  const { createCurveFile } = await import("../../ganglion/curve/curve-file.ts");
  const { publicKey } = await createCurveFile(file);
  return publicKey;
}

/** @throws {TransportError} if the file exists, or cannot be created. */
export async function keygenShared(file: string): Promise<void> {
  const key = Buffer.from(crypto.getRandomValues(new Uint8Array(32)));
  await createSecretFile(file, `${key.toString("hex")}\n`);
}
