/** An exclusive lock on the name of a file, which need not exist. It ends with its process. */
import { createHash } from "node:crypto";
import { mkdirSync, rmdirSync, statSync } from "node:fs";
import { createServer } from "node:net";
import { basename, dirname, join } from "node:path";
import { DirectoryInUse, lockDirectory } from "./directory-lock.ts";
import { giveToDirectoryOwner } from "./owner.ts";
import { hasErrorCode } from "./system-error.ts";

type Release = () => void;

/**
 * Takes two locks, because neither covers every case: the hidden directory needs free space and, on
 * Linux, a file system with sockets, which FAT is not; the abstract socket is invisible to other
 * containers.
 * @returns The function that releases the lock, or a description of its holder.
 * @throws {Error} a system error, if the file's directory does not exist.
 */
export async function lockFileName(path: string): Promise<Release | string> {
  const { dev, ino } = statSync(dirname(path), { bigint: true });
  const inDirectory = lockHiddenDirectory(join(dirname(path), `.${basename(path)}.lock`));
  if (typeof inDirectory === "string") return inDirectory;
  const inKernel = await lockAbstractSocket(`${dev} ${ino} ${basename(path)}`);
  if (inKernel === undefined) {
    inDirectory();
    return "another process";
  }
  return () => {
    inKernel();
    inDirectory();
  };
}

function lockHiddenDirectory(directory: string): Release | string {
  const remove = (): void => {
    try {
      rmdirSync(directory);
    } catch {
      // It holds a contender's lock, or a lock file that has to stay.
    }
  };
  try {
    if (mkdirSync(directory, { recursive: true }) !== undefined) giveToDirectoryOwner(directory);
    const lock = lockDirectory(directory);
    return () => {
      lock.release();
      remove();
    };
  } catch (error) {
    if (error instanceof DirectoryInUse) return error.holder;
    remove();
    return () => {};
  }
}

/** @returns Undefined if another holder has the name. */
async function lockAbstractSocket(name: string): Promise<Release | undefined> {
  if (process.platform !== "linux") return () => {};
  const server = createServer((socket) => socket.destroy());
  const digest = createHash("sha256").update(name).digest("hex");
  const error = await new Promise<unknown>((resolve) => {
    server.on("error", resolve);
    server.listen({ path: `\0plexo-${digest}`, exclusive: true }, () => resolve(undefined));
  });
  server.unref();
  // A sandbox may forbid such sockets, which does not mean that the name is taken.
  return hasErrorCode(error, "EADDRINUSE") ? undefined : () => void server.close();
}
