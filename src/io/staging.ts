/** Prepares files in a hidden directory beside their destination, so that they appear only whole. */
import { type FileHandle, link, lstat, mkdtemp, open, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { StoreError, UsageError } from "../util/errors.ts";
import { copyAccess } from "./file-access.ts";
import { renameRetrying } from "./rename.ts";
import { explainSystemError, hasErrorCode } from "./system-error.ts";

/** Its methods reject with a `StoreError`. Calls must not overlap. */
export interface StagedFile {
  readonly stagedPath: string;
  readonly byteCount: number;
  append(bytes: Uint8Array): Promise<void>;
  read(offset: number, byteCount: number): Promise<Uint8Array>;
  /** Writes the file through to the disk, and closes it. */
  finish(): Promise<void>;
  remove(): Promise<void>;
}

export class Staging {
  readonly #path: string;
  readonly #directory: string;
  readonly #handles = new Set<FileHandle>();
  #fileCount = 0;

  private constructor(path: string, directory: string) {
    this.#path = path;
    this.#directory = directory;
  }

  /** @param path A destination. All others must be in its directory. */
  static async beside(path: string): Promise<Staging> {
    return new Staging(path, await explained(path, mkdtemp(join(dirname(path), ".plexo-"))));
  }

  async create(): Promise<StagedFile> {
    const path = this.#path;
    this.#fileCount += 1;
    const stagedPath = join(this.#directory, String(this.#fileCount));
    const handle = await explained(path, open(stagedPath, "ax+"));
    this.#handles.add(handle);
    const close = async (): Promise<void> => {
      this.#handles.delete(handle);
      await explained(path, handle.close());
    };
    const file = {
      stagedPath,
      byteCount: 0,
      async append(bytes: Uint8Array) {
        await explained(path, handle.appendFile(bytes));
        file.byteCount += bytes.length;
      },
      async read(offset: number, byteCount: number) {
        const bytes = new Uint8Array(byteCount);
        const { bytesRead } = await explained(path, handle.read(bytes, 0, byteCount, offset));
        if (bytesRead < byteCount) throw new StoreError(`${stagedPath} has been truncated`);
        return bytes;
      },
      async finish() {
        await explained(path, handle.sync());
        await close();
      },
      async remove() {
        await close();
        await explained(path, rm(stagedPath));
      },
    };
    return file;
  }

  /**
   * Moves finished files to their destinations. If one fails, the new files are removed again.
   * @param files By destination.
   */
  async publish(files: ReadonlyMap<string, StagedFile>, overwrite: boolean): Promise<void> {
    await checkDestinations([...files.keys()], overwrite);
    const created: string[] = [];
    try {
      for (const [path, { stagedPath }] of files) {
        if (await linkAsNew(stagedPath, path)) {
          created.push(path);
        } else {
          await checkDestinations([path], overwrite);
          const replaced = await lstat(path).catch(() => undefined);
          if (replaced !== undefined) await copyAccess(replaced, stagedPath);
          await explained(path, renameRetrying(stagedPath, path));
        }
      }
    } catch (cause) {
      await Promise.allSettled(created.map((path) => rm(path)));
      throw cause;
    }
  }

  /** Removes the directory, with all that has not been published. */
  async close(): Promise<void> {
    await Promise.allSettled([...this.#handles].map((handle) => handle.close()));
    await explained(this.#path, rm(this.#directory, { recursive: true, force: true }));
  }
}

/** @throws {UsageError} (rejects) if a path exists and must not be replaced, or is no regular file. */
export async function checkDestinations(
  paths: readonly string[],
  overwrite: boolean,
): Promise<void> {
  for (const path of paths) {
    const lookup = lstat(path).catch((cause: unknown) => {
      if (hasErrorCode(cause, "ENOENT")) return undefined;
      throw cause;
    });
    const found = await explained(path, lookup);
    if (found === undefined) continue;
    if (!found.isFile()) {
      throw new UsageError(`${path} exists, and is not a regular file`, { details: { path } });
    }
    if (!overwrite) {
      throw new UsageError(`${path} already exists`, { details: { path, code: "EEXIST" } });
    }
  }
}

/** Unlike a rename, a link never replaces a file. False if one exists, or the disk has no links (FAT). */
function linkAsNew(from: string, to: string): Promise<boolean> {
  return link(from, to).then(
    () => true,
    () => false,
  );
}

async function explained<Result>(path: string, operation: Promise<Result>): Promise<Result> {
  try {
    return await operation;
  } catch (cause) {
    const reason = hasErrorCode(cause, "ENOENT")
      ? "its directory does not exist"
      : explainSystemError("store", cause).text;
    throw new StoreError(`cannot write ${path}: ${reason}`, { cause, details: { path } });
  }
}
