/** Finds and deletes the numbered files of a recorder. */
import { access, constants, lstat, open, readdir, rm } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { hasErrorCode } from "./system-error.ts";

export interface PartFile {
  readonly path: string;
  readonly number: number;
}

/** Keeps a path valid when the working directory changes. */
export function absolutePath(path: string): string {
  return resolve(path);
}

/** `log.mcap` and 7 give `log.part-000007.mcap`. A bare number could match a name with a date. */
export function partPath(path: string, number: number): string {
  return `${path.replace(/\.mcap$/i, "")}.part-${String(number).padStart(6, "0")}.mcap`;
}

/** All directory entries that have the name of a part of `path`, by ascending number. */
export async function findParts(path: string): Promise<PartFile[]> {
  const parts: PartFile[] = [];
  for (const name of await readdir(dirname(path))) {
    const number = Number(/\.part-(\d{6,15})\.mcap$/.exec(name)?.[1]);
    if (name === partPath(basename(path), number)) {
      parts.push({ path: join(dirname(path), name), number });
    }
  }
  return parts.sort((first, second) => first.number - second.number);
}

/** @throws {Error} a system error, unless files can be created beside `path`. */
export async function checkDirectoryOf(path: string): Promise<void> {
  await access(dirname(path), constants.W_OK);
}

export async function exists(path: string): Promise<boolean> {
  return (await unlessMissing(lstat(path))) !== undefined;
}

/** The size of a regular file that starts with `magic`, or was cut within it; otherwise undefined. */
export async function sizeIfStartsWith(
  path: string,
  magic: readonly number[],
): Promise<number | undefined> {
  const stats = await unlessMissing(lstat(path));
  const file = stats?.isFile() ? await unlessMissing(open(path)) : undefined;
  if (file === undefined) return undefined;
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(magic.length), 0, magic.length, 0);
    const matches = buffer.subarray(0, bytesRead).every((byte, index) => byte === magic[index]);
    return matches ? stats?.size : undefined;
  } finally {
    await file.close();
  }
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
