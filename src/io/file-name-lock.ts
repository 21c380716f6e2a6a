/** An exclusive lock on the name of a file, which need not exist. It ends with its process. */
import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, rmdirSync, statSync } from "node:fs";
import { connect, createServer } from "node:net";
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
  const { directory, address } = locksOf(path);
  const inDirectory = lockHiddenDirectory(directory);
  if (typeof inDirectory === "string") return inDirectory;
  const inKernel = await lockAbstractSocket(address);
  if (inKernel === undefined) {
    inDirectory();
    return "another process";
  }
  return () => {
    inKernel();
    inDirectory();
  };
}

/** Whether a process is known to hold the lock. It takes no lock itself, and writes nothing. */
export async function isFileNameLocked(path: string): Promise<boolean> {
  try {
    const { directory, address } = locksOf(path);
    if (process.platform !== "linux") {
      // Signal 0 only checks that the process exists.
      const holder = readFileSync(join(directory, "lock-holder"), "utf8");
      return process.kill(Number.parseInt(holder, 10), 0);
    }
    if (readFileSync("/proc/net/unix", "latin1").includes(address.slice(1))) return true;
    // The holder may be in another container.
    const sockets = readdirSync(directory).map((name) => isListening(join(directory, name)));
    return (await Promise.all(sockets)).includes(true);
  } catch (error) {
    return hasErrorCode(error, "EPERM");
  }
}

function isListening(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ path }, () => {
      socket.destroy();
      resolve(true);
    });
    // The backlog of a paused process can be full.
    socket.on("error", (error) => resolve(hasErrorCode(error, "EAGAIN")));
  });
}

function locksOf(path: string): { directory: string; address: string } {
  const { dev, ino } = statSync(dirname(path), { bigint: true });
  const digest = createHash("sha256")
    .update(`${dev} ${ino} ${basename(path)}`)
    .digest("hex");
  return {
    directory: join(dirname(path), `.${basename(path)}.lock`),
    address: `\0plexo-${digest}`,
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
async function lockAbstractSocket(address: string): Promise<Release | undefined> {
  if (process.platform !== "linux") return () => {};
  const server = createServer((socket) => socket.destroy());
  const error = await new Promise<unknown>((resolve) => {
    server.on("error", resolve);
    server.listen({ path: address, exclusive: true }, () => resolve(undefined));
  });
  server.unref();
  // A sandbox may forbid such sockets, which does not mean that the name is taken.
  return hasErrorCode(error, "EADDRINUSE") ? undefined : () => void server.close();
}
