/** The name that a recorder writes to: its lock, the numbering of its parts and their total size. */

import { lockFileName } from "../../../io/file-name-lock.ts";
import {
  checkDirectoryOf,
  exists,
  pathsBeside,
  removeFile,
  sizeIfStartsWith,
} from "../../../io/part-files.ts";
import { explainSystemError, hasErrorCode } from "../../../io/system-error.ts";
import { PlexoError, StoreError, UsageError } from "../../../util/errors.ts";
import { parsePartPath, partPath } from "../file/part-names.ts";
import type { Settings } from "./options.ts";

/** MCAP specification, "Magic". */
const magic = [0x89, 0x4d, 0x43, 0x41, 0x50, 0x30, 0x0d, 0x0a];

export class Destination {
  readonly #settings: Settings;
  readonly #release: () => void;
  #lastNumber = 0;
  /** The sizes of finished parts, so that thousands of them are not read again for each new one. */
  #sizes = new Map<string, number | undefined>();

  private constructor(settings: Settings, release: () => void) {
    this.#settings = settings;
    this.#release = release;
  }

  /** @throws {StoreError} if another recorder has the name. @throws {UsageError} if it is taken. */
  static async claim(settings: Settings): Promise<Destination> {
    const { path, hasParts } = settings;
    const owner = parsePartPath(path)?.stem;
    if (owner !== undefined) {
      // Readers would mix it into that recording, and its recorder might delete it.
      throw new UsageError(`${path} is the name of a part of ${owner}.mcap; choose another one`);
    }
    // `log` and `log.mcap` have the same parts.
    const fullPath = `${path.replace(/\.mcap$/i, "")}.mcap`;
    const lock = await lockFileName(fullPath);
    if (typeof lock === "string") {
      throw new StoreError(`cannot record to ${path}: ${lock} is recording there`, {
        details: { path },
      });
    }
    try {
      // A reader that is given the name would find only one of the two recordings.
      for (const each of hasParts ? [path, fullPath] : []) {
        if (!(await exists(each))) continue;
        throw new UsageError(`${each} exists, so parts cannot have its name; choose another one`);
      }
      if (!hasParts && (await findParts(path)).length > 0) {
        throw new UsageError(
          `${path} has parts, which are never overwritten; continue them with a limit, delete them, or choose another name`,
        );
      }
    } catch (cause) {
      lock();
      throw cause;
    }
    return new Destination(settings, lock);
  }

  /** For a recorder that creates its first file much later. */
  async checkWritable(): Promise<void> {
    await checkDirectoryOf(this.#settings.path);
  }

  /** Makes room for a whole part, and returns its path. No part may be open. */
  async nextPath(): Promise<string> {
    const { path, hasParts, partBytesMax } = this.#settings;
    if (!hasParts) return path;
    await this.prune(partBytesMax);
    return partPath(path, ++this.#lastNumber);
  }

  /**
   * Deletes the oldest parts until `freeBytes` remain below the limit. The newest part always stays.
   * Links and other files that merely have the name of a part are neither counted nor deleted.
   */
  async prune(freeBytes: number): Promise<void> {
    const { path, totalBytesMax } = this.#settings;
    const parts = await findParts(path);
    this.#lastNumber = Math.max(this.#lastNumber, parts.at(-1)?.number ?? 0);
    if (totalBytesMax === Number.POSITIVE_INFINITY) return;
    const sizes = new Map<string, number>();
    let totalBytes = freeBytes;
    for (const part of parts) {
      const size = this.#sizes.get(part.path) ?? (await sizeIfStartsWith(part.path, magic));
      if (size === undefined) continue;
      sizes.set(part.path, size);
      totalBytes += size;
    }
    this.#sizes = sizes;
    for (const [oldest, size] of sizes) {
      if (totalBytes <= totalBytesMax || sizes.size === 1) return;
      // Checked again, because months may have passed.
      if ((await sizeIfStartsWith(oldest, magic)) !== undefined) await removeFile(oldest);
      sizes.delete(oldest);
      totalBytes -= size;
    }
  }

  release(): void {
    this.#release();
  }
}

/** All directory entries that have the name of a part of `path`, by ascending number. */
async function findParts(path: string): Promise<{ path: string; number: number }[]> {
  return (await pathsBeside(path))
    .map((each) => ({ path: each, number: parsePartPath(each)?.number ?? 0 }))
    .filter((part) => part.number > 0 && part.path === partPath(path, part.number))
    .sort((first, second) => first.number - second.number);
}

/** Explains a system error. */
export function recordingFailure(path: string, cause: unknown): PlexoError {
  if (cause instanceof PlexoError) return cause;
  const reason = hasErrorCode(cause, "ENOENT")
    ? "its directory does not exist"
    : explainSystemError("store", cause).text;
  return new StoreError(`cannot record to ${path}: ${reason}`, { cause, details: { path } });
}
