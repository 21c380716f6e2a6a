/**
 * Files that are too large for memory: one is written from start to end, the other read by offset.
 * They hold recorded messages, so those written here are private.
 */
import { randomUUID } from "node:crypto";
import { closeSync, constants, fstatSync, openSync, readSync } from "node:fs";
import { type FileHandle, open, readdir, rm, stat, writeFile } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { StoreError, UsageError } from "../util/errors.ts";
import { flushEntry } from "./durable-file.ts";
import { copyAccess, isPublic, privateMode } from "./file-access.ts";
import { renameRetrying } from "./rename.ts";
import { checkDestinations } from "./staging.ts";
import { explainSystemError, hasErrorCode } from "./system-error.ts";

/** Without O_NONBLOCK, opening a named pipe would wait for its writer. */
const readFlags = constants.O_RDONLY | (constants.O_NONBLOCK ?? 0);

export type ReadableFile = Pick<LargeFile, "path" | "identity" | "byteCount" | "read">;

export class LargeFile {
  readonly path: string;
  /** Differs after another file has replaced the one that was opened for reading. */
  identity = "";
  readonly #handle: FileHandle;
  #byteCount: number;
  #hasSynced = false;

  private constructor(path: string, handle: FileHandle, byteCount: number) {
    this.path = path;
    this.#handle = handle;
    this.#byteCount = byteCount;
  }

  /** @throws {UsageError} if the file exists, unless `overwrite`. @throws {StoreError} */
  static async create(path: string, overwrite: boolean): Promise<LargeFile> {
    try {
      const handle = await open(path, overwrite ? "w" : "wx", privateMode);
      // Some disks (FAT) have no modes, and only a file's owner may change them.
      if (overwrite) await makePrivateIfPublic(handle).catch(() => {});
      return new LargeFile(path, handle, 0);
    } catch (cause) {
      throw hasErrorCode(cause, "EEXIST") ? existsError(path) : fileError("write", path, cause);
    }
  }

  /** A nameless file on the same disk as `path`, which vanishes with the process. */
  static async temporary(path: string): Promise<LargeFile> {
    const name = temporaryPathOf(path);
    try {
      const handle = await open(name, "wx+", privateMode);
      await rm(name);
      return new LargeFile(path, handle, 0);
    } catch (cause) {
      throw fileError("write", path, cause);
    }
  }

  /** @throws {StoreError} */
  static async open(path: string): Promise<LargeFile> {
    let handle: FileHandle | undefined;
    try {
      handle = await open(path, readFlags);
      // Of the handle, because the name may belong to another file by now.
      const stats = await handle.stat();
      if (!stats.isFile()) throw new Error("it is not a file");
      const file = new LargeFile(path, handle, stats.size);
      file.identity = `${stats.ino} ${stats.birthtimeMs}`;
      return file;
    } catch (cause) {
      await handle?.close();
      throw fileError("read", path, cause);
    }
  }

  /** The size when it was opened, plus what has been appended. */
  get byteCount(): number {
    return this.#byteCount;
  }

  /** Calls must not overlap. @throws {StoreError} */
  async append(pieces: readonly Uint8Array[]): Promise<void> {
    const bytes = Buffer.concat(pieces);
    try {
      for (let at = 0; at < bytes.length; ) {
        at += (await this.#handle.write(bytes, at)).bytesWritten;
      }
    } catch (cause) {
      throw fileError("write", this.path, cause);
    }
    this.#byteCount += bytes.length;
  }

  /** Gives fewer bytes at the end of the file. @throws {StoreError} */
  async read(offset: number, byteCount: number): Promise<Uint8Array> {
    const bytes = new Uint8Array(Math.max(0, Math.min(byteCount, this.#byteCount - offset)));
    try {
      for (let at = 0; at < bytes.length; ) {
        const { bytesRead } = await this.#handle.read(bytes, at, bytes.length - at, offset + at);
        if (bytesRead === 0) return bytes.subarray(0, at);
        at += bytesRead;
      }
    } catch (cause) {
      throw fileError("read", this.path, cause);
    }
    return bytes;
  }

  /** @throws {StoreError} */
  async sync(): Promise<void> {
    try {
      await this.#handle.datasync();
    } catch (cause) {
      // Pipes, devices and some network file systems cannot sync.
      if (!hasErrorCode(cause, "EINVAL", "ENOTSUP")) throw fileError("write", this.path, cause);
    }
    if (!this.#hasSynced) await syncName(this.path);
    this.#hasSynced = true;
  }

  /** @throws {StoreError} */
  async close(): Promise<void> {
    await this.#handle.close().catch((cause: unknown) => {
      throw fileError("write", this.path, cause);
    });
  }
}

/**
 * For a few short reads, which block. The thread pool would cost five times their CPU time.
 * @throws {StoreError}
 */
export async function peekAt<T>(path: string, use: (file: ReadableFile) => Promise<T>): Promise<T> {
  const explained = <Result>(act: () => Result): Result => {
    try {
      return act();
    } catch (cause) {
      throw fileError("read", path, cause);
    }
  };
  const descriptor = explained(() => openSync(path, readFlags));
  try {
    const stats = explained(() => fstatSync(descriptor));
    if (!stats.isFile()) throw fileError("read", path, new Error("it is not a file"));
    const read = async (offset: number, byteCount: number): Promise<Uint8Array> => {
      const bytes = new Uint8Array(Math.max(0, Math.min(byteCount, stats.size - offset)));
      if (bytes.length === 0) return bytes;
      const readCount = explained(() => readSync(descriptor, bytes, 0, bytes.length, offset));
      return bytes.subarray(0, readCount);
    };
    const identity = `${stats.ino} ${stats.birthtimeMs}`;
    return await use({ path, identity, byteCount: stats.size, read });
  } finally {
    closeSync(descriptor);
  }
}

/**
 * Has `write` fill an empty temporary file, and gives that the name `path` only when it is complete.
 * It is private, or has the mode of the file that it replaces unless that was public.
 * @throws {UsageError} if the file exists, unless `overwrite`. @throws {StoreError}
 */
export async function writeAtomically(
  path: string,
  { overwrite }: { readonly overwrite: boolean },
  write: (temporaryPath: string) => Promise<void>,
): Promise<void> {
  // A rename would replace a link or a device itself.
  if (overwrite) await checkDestinations([path], true);
  // An empty file reserves the name.
  else await (await LargeFile.create(path, false)).close();
  const temporaryPath = temporaryPathOf(path);
  try {
    const replaced = overwrite ? await stat(path).catch(() => undefined) : undefined;
    await writeFile(temporaryPath, "", { flag: "wx", mode: privateMode }).catch(
      (cause: unknown) => {
        throw fileError("write", path, cause);
      },
    );
    await write(temporaryPath);
    if (replaced !== undefined) {
      const { uid, gid, mode } = replaced;
      await copyAccess({ uid, gid, mode: isPublic(mode) ? privateMode : mode }, temporaryPath);
    }
    await renameRetrying(temporaryPath, path).catch((cause: unknown) => {
      throw fileError("write", path, cause);
    });
  } catch (error) {
    await rm(temporaryPath, { force: true });
    if (!overwrite) await rm(path, { force: true });
    throw error;
  }
  await syncName(path);
}

/** A device such as /dev/null keeps its mode. */
async function makePrivateIfPublic(handle: FileHandle): Promise<void> {
  const stats = await handle.stat();
  if (stats.isFile() && isPublic(stats.mode)) await handle.chmod(privateMode);
}

/** Whether `writeAtomically` failed as it does on Windows while any program has the old file open. */
export function isFileInUse(error: unknown): boolean {
  return error instanceof StoreError && isRefusedRename(error.cause);
}

function isRefusedRename(cause: unknown): boolean {
  const { syscall } = (cause ?? {}) as { readonly syscall?: unknown };
  return syscall === "rename" && hasErrorCode(cause, "EPERM", "EBUSY");
}

/** On FAT, a power cut loses a file whose entry is not synced. A directory may be unreadable. */
async function syncName(path: string): Promise<void> {
  await flushEntry(path).catch(() => {});
}

export async function fileExists(path: string): Promise<boolean> {
  return stat(path).then(
    () => true,
    () => false,
  );
}

/** The entries of the folder that has `path`, spelt like `path`; none if it cannot be read. */
export async function siblingsOf(path: string): Promise<string[]> {
  const prefix = path.slice(0, path.length - basename(path).length);
  const names = await readdir(dirname(path)).catch(() => []);
  return names.map((name) => prefix + name);
}

function temporaryPathOf(path: string): string {
  return `${path}.${randomUUID().slice(0, 8)}.tmp`;
}

function existsError(path: string): UsageError {
  return new UsageError(
    `${path} exists; choose another name, or replace it with the option overwrite (--force)`,
    { details: { path, code: "EEXIST" } },
  );
}

function fileError(operation: "read" | "write", path: string, cause: unknown): StoreError {
  const { text, codes } = explainSystemError(operation, cause);
  return new StoreError(`cannot ${operation} ${path}: ${text}`, {
    cause,
    details: { path, code: codes },
  });
}
