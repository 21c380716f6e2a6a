/**
 * Reads and creates files, such as keys, that other users must not read. Errors never show the
 * contents.
 */
import { type FileHandle, open, rm } from "node:fs/promises";
import { TransportError, UsageError } from "../util/errors.ts";
import { decodeFileText } from "../util/text/file-text.ts";
import { isOnReadOnlyVolume } from "./mounts.ts";
import { explainSystemError } from "./system-error.ts";

/** The rest of a longer file is ignored. No file with real keys is that long. */
const fileBytesMax = 1024 * 1024;

/** What errors call the contents of a file. */
type Secret = "key" | "password" | "token";

/**
 * @throws {UsageError} if other users can read or change the file, unless a secret store provides it,
 *   or if it is not UTF-8.
 * @throws {TransportError} if it cannot be read.
 */
export async function readSecretFile(path: string, secret: Secret = "key"): Promise<string> {
  const { bytes, mode } = await withFile(path, secret, async (file) => ({
    bytes: await readBytes(file),
    mode: await unsafeModeOf(file),
  }));
  if (mode !== undefined) {
    throw new UsageError(
      `other users can access the ${secret} file ${path} (mode ${mode.toString(8)}); run chmod 600 ${path}, ` +
        `and replace the ${secret} if others could read it for long. In a container, mount the file read-only`,
      { details: { path, mode } },
    );
  }
  return decodeFileText(bytes, path);
}

/** The file's permissions, if they expose it to other users. */
async function unsafeModeOf(file: FileHandle): Promise<number | undefined> {
  const { mode, uid } = await file.stat();
  // Windows has no such permissions.
  if ((mode & 0o077) === 0 || process.platform === "win32") return undefined;
  // Root lends a secret to a service by letting its group read it.
  if (uid === 0 && (mode & 0o037) === 0 && process.geteuid?.() !== 0) return undefined;
  // Kubernetes, Docker and systemd protect a secret by who sees its mount, where chmod cannot work.
  if ((mode & 0o002) === 0 && (await isOnReadOnlyVolume(file.fd))) return undefined;
  return mode & 0o777;
}

/**
 * Reads a certificate, which anyone may read.
 * @throws {TransportError} if it cannot be read. @throws {UsageError} if it is not UTF-8.
 */
export async function readPemFile(path: string): Promise<string> {
  return decodeFileText(await withFile(path, "key", readBytes), path);
}

/**
 * Creates the file, and never overwrites one. Removes a partly written file, as on a full disk.
 * @throws {TransportError} if the file exists already, or cannot be created.
 */
export async function createSecretFile(path: string, text: string): Promise<void> {
  try {
    const file = await open(path, "wx", 0o600);
    try {
      await writeWhole(file, text);
    } catch (cause) {
      await rm(path, { force: true });
      throw cause;
    }
  } catch (cause) {
    throw fileError("write", path, cause);
  }
}

async function writeWhole(file: FileHandle, text: string): Promise<void> {
  try {
    await file.writeFile(text);
    // Otherwise a power cut can leave an empty file, with which a service never starts again.
    await file.sync();
  } finally {
    // A network file system may report a full disk only on close.
    await file.close();
  }
}

async function readBytes(file: FileHandle): Promise<Uint8Array> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(fileBytesMax), 0, fileBytesMax, 0);
  return buffer.subarray(0, bytesRead);
}

/** Opens the file once, so that the checked file is the one that is read. */
async function withFile<T>(
  path: string,
  secret: Secret,
  use: (file: FileHandle) => Promise<T>,
): Promise<T> {
  try {
    const file = await open(path, "r");
    try {
      return await use(file);
    } finally {
      await file.close();
    }
  } catch (cause) {
    throw fileError("read", path, cause, secret);
  }
}

function fileError(
  act: "read" | "write",
  path: string,
  cause: unknown,
  secret: Secret = "key",
): TransportError {
  const verb = act === "write" ? "make" : "read";
  return new TransportError(
    `cannot ${verb} the ${secret} file ${path}: ${explainSystemError(act, cause).text}`,
    {
      cause,
      details: { path },
    },
  );
}
