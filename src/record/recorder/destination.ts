/** The name that a recorder writes to: its lock, the numbering of its parts and their total size. */

import { nextRealTask, systemClock } from "../../io/clock.ts";
import { lockFileName } from "../../io/file-name-lock.ts";
import {
  checkDirectoryOf,
  diskBytesBeside,
  exists,
  freeBytesBeside,
  pathsBeside,
  removeFile,
  sizeIfStartsWith,
} from "../../io/part-files.ts";
import { explainSystemError, hasErrorCode } from "../../io/system-error.ts";
import { PlexoError, StoreError, UsageError } from "../../util/errors.ts";
import { magic } from "../file/layout.ts";
import { parsePartPath, partPath } from "../file/part-names.ts";
import { DeletedDays } from "./deleted-days.ts";
import { DiskShare, type Usage } from "./disk-share.ts";
import { partBytesMin, type Settings } from "./options.ts";

/** Each read blocks, and a slow card must not hold up the program. */
const readsPerTaskMax = 100;

export class Destination {
  /** As in the settings, or a tenth of a disk that is too small for the total limit. */
  partBytesMax: number;
  /** Resolves when nothing will replace this part any more, which would undo its deletion. */
  beforeDeletion: ((path: string) => Promise<void>) | undefined;
  readonly #settings: Settings;
  readonly #release: () => void;
  #lastNumber = 0;
  readonly #share: DiskShare;
  readonly #deletedDays: DeletedDays;
  #hasWarned = false;
  /** The sizes of finished parts, so that thousands of them are not read again for each new one. */
  readonly #sizes = new Map<string, number>();

  private constructor(settings: Settings, release: () => void) {
    this.#settings = settings;
    this.#release = release;
    this.partBytesMax = settings.partBytesMax;
    this.#share = new DiskShare(settings.totalBytesMax);
    this.#deletedDays = new DeletedDays(settings);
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

  /** Removes what a crash has left unfinished, and checks the space. @returns The parts, newest first. */
  async recover(): Promise<string[]> {
    const { path, totalBytesMax } = this.#settings;
    for (const each of await pathsBeside(path)) {
      const copied = /^(.*)\.[\da-f]{8}\.tmp$/s.exec(each)?.[1];
      if (copied !== undefined && numberOf(path, copied) > 0) await removeFile(each);
    }
    const parts = (await findParts(path)).reverse();
    // Only the last ones: a gap in the numbers would look like a missing part.
    while (parts[0] && sizeIfStartsWith(parts[0].path, magic) === 0) {
      await removeFile(parts[0].path);
      parts.shift();
    }
    const sizes = await this.#measure(parts);
    if (totalBytesMax === Number.POSITIVE_INFINITY) return [...sizes.keys()];
    const usage = await this.#usageOf(sizes, 0);
    this.#fitParts(usage);
    this.#share.start({ ...usage, partBytes: this.partBytesMax }, await diskBytesBeside(path));
    const roomBytes = usage.totalBytes + usage.freeBytes;
    if (roomBytes < totalBytesMax && !this.#share.isFullSinceStart) this.#warnOfRoom(roomBytes);
    return [...sizes.keys()];
  }

  #fitParts({ totalBytes, freeBytes }: Usage): void {
    const { partBytesMax, totalBytesMax } = this.#settings;
    const roomBytes = totalBytes + freeBytes;
    const fittingBytes = Math.max(roomBytes / 10, 5 * partBytesMin);
    this.partBytesMax =
      roomBytes < totalBytesMax ? Math.min(partBytesMax, fittingBytes) : partBytesMax;
  }

  /** Makes room for a whole part, and returns its path. No part may be open. */
  async nextPath(): Promise<string> {
    const { path, hasParts } = this.#settings;
    if (!hasParts) return path;
    await this.prune(this.partBytesMax);
    return partPath(path, ++this.#lastNumber);
  }

  /** Removes the part of the last `nextPath`, which holds nothing, and frees its number. */
  async discardLast(): Promise<void> {
    await removeFile(partPath(this.#settings.path, this.#lastNumber--));
  }

  /** Like `prune`, for a logger that a full disk has stopped for this long. */
  async pruneWhilePaused(pausedMs: number): Promise<void> {
    this.#share.paused(pausedMs);
    await this.prune(this.partBytesMax);
  }

  /** Call this when a part has been replaced. */
  forgetSize(path: string): void {
    this.#sizes.delete(path);
  }

  /**
   * Deletes the oldest parts until `freeBytes` remain below the limit, and a logger has its reserve on
   * the disk. The numbers give the order, whatever the clock said. The newest part always stays.
   * Links and other files that merely have the name of a part are neither counted nor deleted.
   */
  async prune(freeBytes: number): Promise<void> {
    const { path, totalBytesMax, isLogger } = this.#settings;
    const parts = await findParts(path);
    this.#lastNumber = Math.max(this.#lastNumber, parts.at(-1)?.number ?? 0);
    if (totalBytesMax === Number.POSITIVE_INFINITY) return;
    const sizes = await this.#measure(parts);
    const usage = await this.#usageOf(sizes, freeBytes);
    const wasFull = this.#share.isFullSinceStart;
    const { bytesMax, bytesMin } = this.#share.decide(usage);
    // The parts were fitted to a room that another program had taken.
    if (wasFull && !this.#share.isFullSinceStart) this.#fitParts(usage);
    let { totalBytes } = usage;
    try {
      for (const [oldest, size] of sizes) {
        const isWithinLimit = totalBytes + freeBytes <= totalBytesMax;
        const yields = isLogger && totalBytes > bytesMax && totalBytes - size >= bytesMin;
        if ((isWithinLimit && !yields) || sizes.size === 1) return;
        await this.beforeDeletion?.(oldest);
        if (isWithinLimit) {
          this.#warnOfRoom(Math.max(0, bytesMax));
          await this.#deletedDays.add(oldest, () => removePart(oldest));
        } else await removePart(oldest);
        sizes.delete(oldest);
        totalBytes -= size;
      }
    } finally {
      this.#deletedDays.report();
    }
  }

  release(): void {
    this.#release();
  }

  #warnOfRoom(roomBytes: number): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const { path, totalBytesMax, onWarning } = this.#settings;
    const [room, limit] = [roomBytes, totalBytesMax].map((bytes) => (bytes / 1e6).toFixed(1));
    onWarning(
      `the disk has room for ${room} MB of ${path}, less than its limit of ${limit} MB; the oldest parts will be deleted sooner`,
    );
  }

  async #usageOf(sizes: ReadonlyMap<string, number>, partBytes: number): Promise<Usage> {
    const largestPartBytes = [...sizes.values()].reduce((one, other) => Math.max(one, other), 0);
    const freeBytes = await freeBytesBeside(this.#settings.path);
    const nowMs = systemClock.nowMs();
    return { totalBytes: sum(sizes), largestPartBytes, partBytes, freeBytes, nowMs };
  }

  async #measure(parts: readonly { path: string }[]): Promise<Map<string, number>> {
    const sizes = new Map<string, number>();
    let readCount = 0;
    for (const { path } of parts) {
      if (!this.#sizes.has(path) && ++readCount % readsPerTaskMax === 0) await nextRealTask();
      const size = this.#sizes.get(path) ?? sizeIfStartsWith(path, magic);
      if (size === undefined) continue;
      sizes.set(path, size);
      this.#sizes.set(path, size);
    }
    for (const path of this.#sizes.keys()) if (!sizes.has(path)) this.#sizes.delete(path);
    return sizes;
  }
}

/** @returns False if the file is no longer a part. Months may have passed since it was measured. */
async function removePart(path: string): Promise<boolean> {
  if (sizeIfStartsWith(path, magic) === undefined) return false;
  await removeFile(path);
  return true;
}

function sum(sizes: ReadonlyMap<string, number>): number {
  return [...sizes.values()].reduce((total, size) => total + size, 0);
}

/** 0 unless `candidate` has the name of a part of `path`. */
function numberOf(path: string, candidate: string): number {
  const number = parsePartPath(candidate)?.number ?? 0;
  return candidate === partPath(path, number) ? number : 0;
}

/** All directory entries that have the name of a part of `path`, by ascending number. */
export async function findParts(path: string): Promise<{ path: string; number: number }[]> {
  return (await pathsBeside(path))
    .map((each) => ({ path: each, number: numberOf(path, each) }))
    .filter((part) => part.number > 0)
    .sort((first, second) => first.number - second.number);
}

export function isDiskFull(error: unknown): boolean {
  return error instanceof PlexoError && hasErrorCode(error.cause, "ENOSPC", "EDQUOT");
}

/** Explains a system error. */
export function recordingFailure(path: string, cause: unknown): PlexoError {
  if (cause instanceof PlexoError) return cause;
  const reason = hasErrorCode(cause, "ENOENT")
    ? "its directory does not exist"
    : explainSystemError("store", cause).text;
  return new StoreError(`cannot record to ${path}: ${reason}`, { cause, details: { path } });
}
