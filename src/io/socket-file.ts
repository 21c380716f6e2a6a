/**
 * Creates the file of a Unix-domain socket, so that only one of several racing listeners gets the
 * path.
 *
 * File systems have no compare-and-swap. Removing a stale socket and binding a new one takes two
 * steps. Between them, a second process that saw the same stale file would remove the first one's
 * new socket. So:
 *
 * 1. The listener binds its socket in a private staging folder, and sets the file mode there.
 * 2. The staging folder becomes the claim, a lock on the path: the listener renames it to a name
 *    that all processes use for this path. A folder can be renamed only to a name that is free or
 *    belongs to an empty folder, so there is only one claim at a time.
 * 3. The holder of the claim checks whether a process listens at the path. If not, the holder moves
 *    its socket from the claim to the path atomically.
 *
 * If the holder dies or hangs, another process removes the claim after a second. That is always
 * safe: the former holder then finds no socket to move.
 *
 * Binding elsewhere has another advantage: on close, libuv removes whatever is at the bound path,
 * even a successor's socket. Here it finds nothing.
 */
import {
  chmodSync,
  lstatSync,
  mkdtempSync,
  renameSync,
  rmdirSync,
  rmSync,
  unlinkSync,
} from "node:fs";
import { connect } from "node:net";
import { basename, dirname, join } from "node:path";
import { UsageError } from "../util/errors.ts";
import { listenError } from "./address.ts";
import { pathBytesMax } from "./check-address.ts";
import type { Clock } from "./clock.ts";
import { explainSystemError, hasErrorCode } from "./system-error.ts";

export interface SocketFileOptions {
  /** The file mode. Write permission allows connecting. */
  readonly mode: number;
  /** Creates a socket at the given path, and listens there. */
  readonly bind: (path: string) => Promise<void>;
  readonly clock: Clock;
}

/**
 * The delay between attempts to get the claim, which is held as long as a local connect takes to
 * fail.
 */
const retryMs = 10;
/** A process that holds the claim for this long is considered dead. */
const claimMsMax = 1_000;

/** @throws {UsageError} unless `mode` is a valid file mode. */
export function checkSocketMode(mode: number): void {
  if (Number.isInteger(mode) && mode >= 0 && mode <= 0o777) return;
  throw new UsageError(
    `socketMode is ${mode}; give permissions from 0 to 0o777, as 0o660 for owner and group`,
    { details: { socketMode: mode } },
  );
}

export class SocketFile {
  readonly #path: string;
  readonly #identity: FileIdentity;

  private constructor(path: string, identity: FileIdentity) {
    this.#path = path;
    this.#identity = identity;
  }

  /**
   * Resolves when a socket created by `bind` is at `path`, which must be absolute.
   * @throws {UsageError} (rejects) if the path's folder is too long for the staging path.
   * @throws {TransportError} (rejects) if a process listens there, the file there is not a socket,
   *   or another process gets the path first. System errors are passed on. In all cases the caller
   *   must close the socket that `bind` has created.
   */
  static async take(path: string, options: SocketFileOptions): Promise<SocketFile> {
    const staging = makeStagingFolder(path);
    try {
      const bound = join(staging, nameIn(staging, path));
      await options.bind(bound);
      chmodSync(bound, options.mode);
      const identity = lstatSync(bound, { bigint: true });
      // A unique name, so that this process can never move the socket of another process's claim.
      const token = basename(staging);
      renameSync(bound, join(staging, token));
      const claim = join(dirname(path), `.${basename(path)}.claim`);
      await moveToClaim(staging, claim, options.clock);
      await publish(path, claim, join(claim, token));
      return new SocketFile(path, identity);
    } finally {
      discard(staging);
    }
  }

  /** Removes the file if it still belongs to this socket. Call it once, while the socket is open. */
  remove(): void {
    try {
      // While a socket is bound to a file, no other file gets its inode number.
      const existing = lstatSync(this.#path, { bigint: true });
      const { dev, ino } = this.#identity;
      if (existing.dev === dev && existing.ino === ino) unlinkSync(this.#path);
    } catch {
      // The file is already gone, or stays behind, and the next process finds it stale.
    }
  }
}

interface FileIdentity {
  readonly dev: bigint;
  readonly ino: bigint;
}

/** Creates a folder beside `path` that only this user may enter. */
function makeStagingFolder(path: string): string {
  const folder = dirname(path);
  const prefix = join(folder, ".s");
  const byteCount = Buffer.byteLength(folder);
  const folderBytesMax = pathBytesMax - Buffer.byteLength("/.sXXXXXX/s");
  if (byteCount > folderBytesMax) {
    throw new UsageError(
      `path ${path}: to listen there, its folder may have at most ${folderBytesMax} bytes, not ${byteCount}`,
      { details: { path, byteCount, folderBytesMax } },
    );
  }
  try {
    return mkdtempSync(prefix);
  } catch (cause) {
    throw listenError({ path }, folderErrorText(folder, cause), cause);
  }
}

function folderErrorText(folder: string, cause: unknown): string {
  if (hasErrorCode(cause, "ENOENT")) return `there is no folder ${folder}`;
  if (hasErrorCode(cause, "ENOTDIR")) return `${folder} is not a folder`;
  return `no socket can be made in the folder ${folder}: ${explainSystemError("write", cause).text}`;
}

/**
 * Uses the file name of `path` if it fits, because `ss` and `lsof` show the path that was bound.
 */
function nameIn(staging: string, path: string): string {
  const name = basename(path);
  return Buffer.byteLength(join(staging, name)) <= pathBytesMax ? name : "s";
}

async function moveToClaim(staging: string, claim: string, clock: Clock): Promise<void> {
  let waitsSinceMs = clock.nowMs();
  while (!tryToMove(staging, claim)) {
    if (clock.nowMs() - waitsSinceMs >= claimMsMax) {
      breakClaim(claim, `${staging}.old`);
      waitsSinceMs = clock.nowMs();
    } else {
      await new Promise<void>((resolve) => clock.startTimer(retryMs, resolve));
    }
  }
}

/** @returns False if another process has the claim. */
function tryToMove(staging: string, claim: string): boolean {
  try {
    renameSync(staging, claim);
    return true;
  } catch (cause) {
    if (hasErrorCode(cause, "ENOTEMPTY", "EEXIST")) return false;
    throw cause;
  }
}

function breakClaim(claim: string, to: string): void {
  try {
    renameSync(claim, to);
  } catch (cause) {
    // The holder has released the claim meanwhile.
    if (!hasErrorCode(cause, "ENOENT")) throw cause;
  }
  discard(to);
}

/**
 * Moves the socket from the claim to `path`, and releases the claim.
 * @throws {TransportError} (rejects) if `path` is occupied, or the claim was lost.
 */
async function publish(path: string, claim: string, claimed: string): Promise<void> {
  try {
    await checkVacant(path);
    renameSync(claimed, path);
  } catch (cause) {
    if (!hasErrorCode(cause, "ENOENT")) throw cause;
    throw listenError({ path }, "another process has taken over the lock on this path", cause);
  } finally {
    discard(claimed);
    removeIfEmpty(claim);
  }
}

/** @throws {TransportError} (rejects) if `path` holds anything but a stale socket. */
async function checkVacant(path: string): Promise<void> {
  const existing = lstatSync(path, { throwIfNoEntry: false });
  if (existing === undefined) return;
  // Connecting to a regular file fails with the same error as connecting to a stale socket.
  if (!existing.isSocket()) {
    throw listenError({ path }, "the path is a file, not a socket; remove it, or use another path");
  }
  const refusal = await probe(path);
  if (hasErrorCode(refusal, "ECONNREFUSED", "ENOENT")) return;
  // EAGAIN: a process is listening, but its backlog is full.
  if (refusal === undefined || hasErrorCode(refusal, "EAGAIN")) {
    throw listenError({ path }, "in use by a listening process", addressInUseError(path));
  }
  const { text } = explainSystemError("connect", refusal);
  throw listenError({ path }, `a socket is there, and may be in use: ${text}`);
}

/**
 * The same cause as for a port in use. The system does not report it, since another path was bound.
 */
function addressInUseError(path: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`listen EADDRINUSE: address already in use ${path}`), {
    code: "EADDRINUSE",
  });
}

/** Tries to connect. @returns The error, or undefined if a process listens at `path`. */
function probe(path: string): Promise<Error | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ path });
    socket.on("error", resolve);
    socket.on("connect", () => {
      socket.destroy();
      resolve(undefined);
    });
  });
}

/** Removes a file or folder. Ignores errors, because a leftover is harmless. */
function discard(path: string): void {
  try {
    rmSync(path, { recursive: true, force: true });
  } catch {}
}

/** Leaves another process's claim in place, because that claim is not empty. */
function removeIfEmpty(folder: string): void {
  try {
    rmdirSync(folder);
  } catch {}
}
