/** The file operations with which a recorder manages its parts. */
import { closeSync, lstatSync, openSync, readSync } from "node:fs";
import { access, constants, lstat, readdir, rm, statfs } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { hasErrorCode } from "./system-error.ts";

/** Keeps a path valid when the working directory changes. */
export function absolutePath(path: string): string {
  return resolve(path);
}

/** The paths of all entries in the directory of `path`. */
export async function pathsBeside(path: string): Promise<string[]> {
  return (await readdir(dirname(path))).map((name) => join(dirname(path), name));
}

/** @throws {Error} a system error, unless files can be created beside `path`. */
export async function checkDirectoryOf(path: string): Promise<void> {
  await access(dirname(path), constants.W_OK);
}

export async function exists(path: string): Promise<boolean> {
  return (await unlessMissing(lstat(path))) !== undefined;
}

/**
 * The size of a regular file that starts with `magic`, or was cut within it; otherwise undefined.
 * It blocks, because a logger checks each part at its start, and the thread pool costs five times as much.
 */
export function sizeIfStartsWith(path: string, magic: ArrayLike<number>): number | undefined {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (!stats?.isFile()) return undefined;
  let descriptor: number;
  try {
    descriptor = openSync(path, "r");
  } catch (error) {
    if (hasErrorCode(error, "ENOENT")) return undefined;
    throw error;
  }
  try {
    const bytes = new Uint8Array(magic.length);
    const start = bytes.subarray(0, readSync(descriptor, bytes, 0, bytes.length, 0));
    return start.every((byte, index) => byte === magic[index]) ? stats.size : undefined;
  } finally {
    closeSync(descriptor);
  }
}

/** The size of a file; 0 if it is missing. */
export async function sizeOf(path: string): Promise<number> {
  return (await unlessMissing(lstat(path)))?.size ?? 0;
}

/** The space that this process can use beside `path`. Infinite if the file system does not tell. */
export async function freeBytesBeside(path: string): Promise<number> {
  const disk = await statfs(dirname(path)).catch(() => undefined);
  if (disk === undefined || disk.blocks === 0) return Number.POSITIVE_INFINITY;
  return disk.bsize * (process.geteuid?.() === 0 ? disk.bfree : disk.bavail);
}

/** The size of the disk of `path`. Infinite if the file system does not tell. */
export async function diskBytesBeside(path: string): Promise<number> {
  const disk = await statfs(dirname(path)).catch(() => undefined);
  if (disk === undefined || disk.blocks === 0) return Number.POSITIVE_INFINITY;
  return disk.bsize * disk.blocks;
}

export async function removeFile(path: string): Promise<void> {
  await rm(path, { force: true });
}

async function unlessMissing<Result>(operation: Promise<Result>): Promise<Result | undefined> {
  try {
    return await operation;
  } catch (error) {
    if (hasErrorCode(error, "ENOENT")) return undefined;
    throw error;
  }
}
