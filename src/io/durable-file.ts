/**
 * A file that is appended to or replaced atomically, and flushed to the disk. One operation runs at
 * a time. Only start-up uses the synchronous ones.
 *
 * On macOS, Node's `fsync` and `fdatasync` use F_FULLFSYNC, which also flushes the drive's cache.
 */
import {
  closeSync,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  ftruncate,
  ftruncateSync,
  mkdirSync,
  openSync,
  readFileSync,
  readSync,
  rmSync,
  statSync,
  write,
  writeFileSync,
  writeSync,
} from "node:fs";
import { open, rm } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { giveToDirectoryOwner } from "./owner.ts";
import { renameRetrying, renameRetryingSync } from "./rename.ts";
import { hasErrorCode } from "./system-error.ts";

/** Node reads no larger file at once. */
const fileBytesMax = 2 ** 31 - 1;
/** How much of its start identifies a file. The header of a store has a random salt. */
const headBytes = 20;
const isWindows = process.platform === "win32";

export class DurableFile {
  readonly directory: string;
  readonly path: string;
  readonly #temporaryPath: string;
  /** Open from the first `append` until `replace` or `close`. */
  #descriptor: number | undefined;
  #size = 0;
  #head = "";
  #isUnreliable = false;

  constructor(directory: string, name: string) {
    this.directory = resolve(directory);
    this.path = join(this.directory, name);
    this.#temporaryPath = `${this.path}.tmp`;
  }

  /** The offset at which `append` writes. */
  get size(): number {
    return this.#size;
  }

  /**
   * True if the contents on disk are unknown, until `replace` succeeds. After a failed flush, Linux
   * marks the pages as clean, so a second flush would succeed without writing them.
   */
  get isUnreliable(): boolean {
    return this.#isUnreliable;
  }

  sibling(name: string): DurableFile {
    return new DurableFile(this.directory, name);
  }

  makeDirectorySync(): void {
    const first = mkdirSync(this.directory, { recursive: true, mode: 0o700 });
    if (first === undefined || isWindows) return;
    for (let made = this.directory; made.length >= first.length; made = dirname(made)) {
      flushEntrySync(made);
    }
  }

  /** Returns undefined if there is no such file. */
  readSync(): Uint8Array | undefined {
    try {
      return readFileSync(this.path);
    } catch (error) {
      if (hasErrorCode(error, "ENOENT")) return undefined;
      throw error;
    }
  }

  renameSync(name: string): void {
    renameRetryingSync(this.path, join(this.directory, name));
  }

  /**
   * Cuts the file to `size`, and flushes what a killed process has left in the page cache.
   * @param trailer Appended after the flush, if there is room.
   */
  resumeSync(size: number, trailer: Uint8Array | undefined): void {
    rmSync(this.#temporaryPath, { force: true });
    withFileSync(this.path, "r+", (descriptor) => {
      if (fstatSync(descriptor).size > size) ftruncateSync(descriptor, size);
      fdatasyncSync(descriptor);
      this.#size = size;
      this.#head = headOf(descriptor);
      if (trailer === undefined) return;
      try {
        const count = writeSync(descriptor, trailer, 0, trailer.length, size);
        if (count === trailer.length) this.#size += count;
        else ftruncateSync(descriptor, size);
      } catch (error) {
        if (!hasErrorCode(error, "ENOSPC", "EDQUOT", "EFBIG")) throw error;
      }
    });
    flushEntrySync(this.path);
  }

  replaceSync(chunks: Iterable<Uint8Array>): void {
    try {
      withFileSync(this.#temporaryPath, "w+", (descriptor) => {
        giveToDirectoryOwner(this.#temporaryPath);
        for (const chunk of chunks) writeFileSync(descriptor, chunk);
        fsyncSync(descriptor);
        this.#size = fstatSync(descriptor).size;
        this.#head = headOf(descriptor);
      });
      renameRetryingSync(this.#temporaryPath, this.path);
    } finally {
      rmSync(this.#temporaryPath, { force: true });
    }
    flushEntrySync(this.path);
  }

  /**
   * Appends and flushes `chunks`, and then appends `trailer` without a flush. After a failure the
   * file has its previous size, or is unreliable.
   */
  async append(chunks: Iterable<Uint8Array>, trailer: Uint8Array): Promise<void> {
    const descriptor = this.#open();
    try {
      const end = await writeChunks(descriptor, chunks, this.#size);
      this.#isUnreliable = true;
      await promisify(fdatasync)(descriptor);
      this.#checkUnchanged(descriptor, end);
      this.#isUnreliable = false;
      this.#size = await writeChunks(descriptor, [trailer], end);
    } catch (error) {
      await promisify(ftruncate)(descriptor, this.#size).catch(() => {
        this.#isUnreliable = true;
      });
      throw error;
    }
  }

  /** After a failure the file is unchanged, or unreliable. */
  async replace(chunks: Iterable<Uint8Array>): Promise<void> {
    let size: number;
    let head: string;
    try {
      const handle = await open(this.#temporaryPath, "w+", 0o600);
      try {
        giveToDirectoryOwner(this.#temporaryPath);
        size = await writeChunks(handle.fd, chunks, 0);
        head = headOf(handle.fd);
        await handle.sync();
      } finally {
        await handle.close();
      }
      // Windows cannot replace an open file.
      this.close();
      await renameRetrying(this.#temporaryPath, this.path);
    } catch (error) {
      await rm(this.#temporaryPath, { force: true }).catch(() => {});
      throw error;
    }
    this.#size = size;
    this.#head = head;
    this.#isUnreliable = true;
    await flushEntry(this.path);
    this.#isUnreliable = false;
  }

  close(): void {
    const descriptor = this.#descriptor;
    this.#descriptor = undefined;
    try {
      if (descriptor !== undefined) closeSync(descriptor);
    } catch {
      // Only the last trailer was not flushed.
      this.#isUnreliable = true;
    }
  }

  #open(): number {
    try {
      this.#descriptor ??= openSync(this.path, "r+");
      this.#checkUnchanged(this.#descriptor, this.#size);
      return this.#descriptor;
    } catch (error) {
      this.#isUnreliable = true;
      throw error;
    }
  }

  /** @throws {Error} unless the next start would find this file, as this object has left it. */
  #checkUnchanged(descriptor: number, size: number): void {
    const opened = fstatSync(descriptor, { bigint: true });
    const named = statSync(this.path, { bigint: true, throwIfNoEntry: false });
    if (named === undefined) throw new Error("the file was removed or renamed");
    const isSame = named.ino === opened.ino && Number(opened.size) === size;
    if (isSame && headOf(descriptor) === this.#head) return;
    throw new Error("another program has replaced or changed the file");
  }
}

function headOf(descriptor: number): string {
  const head = Buffer.alloc(headBytes);
  return head.toString("latin1", 0, readSync(descriptor, head, 0, headBytes, 0));
}

/** Returns the offset after the last chunk. */
async function writeChunks(
  descriptor: number,
  chunks: Iterable<Uint8Array>,
  offset: number,
): Promise<number> {
  for (const chunk of chunks) {
    if (offset + chunk.length > fileBytesMax) throw new Error("the file would exceed 2 GiB");
    // A nearly full disk takes a part, and reports the error at the next write.
    for (let rest = chunk; rest.length > 0; ) {
      const { bytesWritten } = await promisify(write)(descriptor, rest, 0, rest.length, offset);
      rest = rest.subarray(bytesWritten);
      offset += bytesWritten;
    }
  }
  return offset;
}

function withFileSync(path: string, flags: string, use: (descriptor: number) => void): void {
  const descriptor = openSync(path, flags, 0o600);
  try {
    use(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/**
 * What to open and flush so that the name `path` survives a power loss. Windows cannot flush a
 * directory, but NTFS commits its journal when the file is flushed.
 */
function entryHolder(path: string): [path: string, flags: string] {
  return isWindows ? [path, "r+"] : [dirname(path), "r"];
}

/** Some file systems, such as shared folders of virtual machines, cannot flush a directory. */
function ignoreUnsupported(error: unknown): void {
  if (!hasErrorCode(error, "EINVAL", "ENOTSUP")) throw error;
}

function flushEntrySync(path: string): void {
  try {
    withFileSync(...entryHolder(path), fsyncSync);
  } catch (error) {
    ignoreUnsupported(error);
  }
}

export async function flushEntry(path: string): Promise<void> {
  const handle = await open(...entryHolder(path));
  try {
    await handle.sync().catch(ignoreUnsupported);
  } finally {
    await handle.close();
  }
}

/** @param path A path, or a `file:` URL. */
export function absolutePathOf(path: string | URL): string {
  return typeof path === "string" ? resolve(path) : fileURLToPath(path);
}
