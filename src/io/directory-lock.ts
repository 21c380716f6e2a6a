/**
 * An exclusive lock on a directory that the kernel releases when its process ends. No process id
 * and no timeout decides whether the holder is alive.
 */
import { closeSync, constants, existsSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { onOneLine } from "../util/text/one-line.ts";
import { giveToDirectoryOwner } from "./owner.ts";
import { lockWithSocket } from "./socket-lock.ts";
import { hasErrorCode } from "./system-error.ts";

export interface DirectoryLock {
  /** False if the lock's file was removed. */
  isHeld(): boolean;
  release(): void;
}

export class DirectoryInUse extends Error {
  /** Such as `process 12 on pi`. */
  readonly holder: string;

  constructor(holder: string) {
    super(`it is in use by ${holder}; give each plexus its own directory`);
    this.holder = holder;
  }
}

/** The flags with which `open` takes a lock. Node passes them on, but has no names for them. */
const lockFlagsByPlatform: Partial<Record<NodeJS.Platform, number>> = {
  // O_EXLOCK and O_NONBLOCK; see open(2).
  darwin: 0x20 | 0x04,
  freebsd: 0x20 | 0x04,
  netbsd: 0x20 | 0x04,
  openbsd: 0x20 | 0x04,
  // libuv's UV_FS_O_EXLOCK, which opens the file without sharing.
  win32: 0x1000_0000,
};

/** @throws {DirectoryInUse} if it has a holder; also system errors. */
export function lockDirectory(directory: string): DirectoryLock {
  const self = `${process.pid}@${hostname().replaceAll(/[^\w.-]/g, "_")}`.slice(0, 56);
  const flags = lockFlagsByPlatform[process.platform];
  const result =
    flags === undefined ? lockWithSocket(directory, self) : lockWithFlags(directory, self, flags);
  if (typeof result !== "string") return result;
  const [, pid, host] = /^(\d+)@(.*)$/.exec(result) ?? [];
  const holder = host === undefined ? "another process" : `process ${pid} on ${onOneLine(host)}`;
  const note = result === self ? ", which may be this process" : "";
  throw new DirectoryInUse(holder + note);
}

/** Returns the lock, or the name of its holder. */
function lockWithFlags(directory: string, self: string, flags: number): DirectoryLock | string {
  const path = join(directory, "lock");
  // A separate file, because Windows lets no other process read the locked one.
  const holderPath = join(directory, "lock-holder");
  let descriptor: number;
  try {
    descriptor = openSync(path, constants.O_RDWR | constants.O_CREAT | flags, 0o600);
  } catch (error) {
    if (!hasErrorCode(error, "EAGAIN", "EBUSY")) throw error;
    return existsSync(holderPath) ? readFileSync(holderPath, "utf8") : "";
  }
  try {
    writeFileSync(holderPath, self, { mode: 0o600 });
  } catch {
    // The name is only for messages, and a store must open on a full disk.
  }
  for (const each of [path, holderPath]) giveToDirectoryOwner(each);
  // The file stays: if it were removed, two processes could lock two files of the same name.
  return { isHeld: () => existsSync(path), release: () => closeSync(descriptor) };
}
