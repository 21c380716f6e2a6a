/**
 * The file under `fileStore`: an append-only log with group commit and compaction.
 *
 * A compaction writes and flushes a new file, renames it, and flushes the directory. Other changes
 * wait meanwhile, but the event loop runs.
 *
 * A commit contains the changes of one event-loop tick, or all that arrived during the previous
 * commit.
 */

import { type DirectoryLock, lockDirectory } from "../io/directory-lock.ts";
import { DurableFile } from "../io/durable-file.ts";
import { randomUint32 } from "../io/entropy.ts";
import { areTimersFake, nextTask } from "../io/fake-timers.ts";
import { nextImmediate } from "../io/immediate.ts";
import { explainSystemError } from "../io/system-error.ts";
import { StoreError } from "../util/errors.ts";
import { afterSetUp } from "./after-set-up.ts";
import {
  type Change,
  commitMarkBytes,
  encodeChanges,
  encodeCommitMark,
  encodeFile,
  recordBytes,
} from "./log-format.ts";
import { fileName, type Restored, restore } from "./restore.ts";
import type { LoggedValue, ValueLog } from "./value-log.ts";
import type { ValueTable } from "./value-table.ts";

type Report = (error: StoreError) => void;

/** The file may have this many obsolete bytes for each byte of current records… */
const obsoleteRatioMax = 0.4;
/** …plus these, so that a small store is not rewritten every few changes. */
const obsoleteBytesAllowed = 64 * 1024;

/**
 * Locks `directory`, which is created if necessary, and reads its values.
 * @param report Receives problems that have no caller: a failed compaction, and bytes that were
 *   discarded at start-up. It is never called before this function returns.
 * @throws {StoreError} if the store is in use, damaged, too new or not accessible.
 */
export function openFileLog(directory: string, report: Report): ValueLog {
  const file = new DurableFile(directory, fileName);
  let lock: DirectoryLock | undefined;
  try {
    file.makeDirectorySync();
    lock = lockDirectory(file.directory);
    const restored = restore(file);
    const { notice } = restored;
    if (notice !== undefined) afterSetUp(() => report(notice));
    return new FileLog(file, lock, restored, report);
  } catch (cause) {
    lock?.release();
    throw cause instanceof StoreError ? cause : storeError("open", file.path, cause);
  }
}

class FileLog implements ValueLog {
  readonly path: string;
  readonly topics: ValueLog["topics"];
  readonly #file: DurableFile;
  readonly #lock: DirectoryLock;
  readonly #table: ValueTable;
  readonly #report: Report;
  #salt: number;
  /** The keys to write with the next commit, by topic. */
  #dirtyKeys = new Map<string, Set<string>>();
  /** True if changes are missing from both the file and `#dirtyKeys`. */
  #needsRewrite = false;
  /** After a failed compaction, the size of the file at which to try again. Otherwise 0. */
  #retryAtBytes = 0;
  #runningCommit: Promise<void> | undefined;
  #nextCommit: Promise<void> | undefined;
  #closing: Promise<void> | undefined;

  constructor(file: DurableFile, lock: DirectoryLock, { table, salt }: Restored, report: Report) {
    this.path = file.path;
    this.topics = table.topics;
    this.#file = file;
    this.#lock = lock;
    this.#table = table;
    this.#salt = salt;
    this.#report = report;
  }

  put(value: LoggedValue): Promise<void> {
    return this.#change(value);
  }

  delete(topic: string, key: string): Promise<void> {
    // An earlier deletion of the key may not be on disk yet.
    if (this.#table.get(topic, key) === undefined) return this.flush();
    return this.#change({ topic, key });
  }

  flush(): Promise<void> {
    return this.#closing ?? this.#pendingCommit() ?? Promise.resolve();
  }

  close(): Promise<void> {
    if (this.#closing !== undefined) return this.#closing;
    const release = (): void => {
      this.#file.close();
      this.#lock.release();
    };
    const pending = this.#pendingCommit();
    if (pending === undefined) release();
    this.#closing = pending?.finally(release) ?? Promise.resolve();
    return handled(this.#closing);
  }

  #change(change: Change): Promise<void> {
    if (this.#closing !== undefined) {
      return handled(Promise.reject(storeError("write", this.path, new Error("it is closed"))));
    }
    this.#table.apply(change);
    this.#markDirty(change);
    return this.#scheduleCommit();
  }

  #markDirty({ topic, key }: Change): void {
    const keys = this.#dirtyKeys.get(topic);
    if (keys === undefined) this.#dirtyKeys.set(topic, new Set([key]));
    else keys.add(key);
  }

  /** The commit after which all changes so far are on disk, or undefined if they are already. */
  #pendingCommit(): Promise<void> | undefined {
    const isDirty = this.#dirtyKeys.size > 0 || this.#needsRewrite;
    return (
      this.#nextCommit ?? this.#runningCommit ?? (isDirty ? this.#scheduleCommit() : undefined)
    );
  }

  #scheduleCommit(): Promise<void> {
    this.#nextCommit ??= handled(this.#commitAfter(this.#runningCommit));
    return this.#nextCommit;
  }

  async #commitAfter(previous: Promise<void> | undefined): Promise<void> {
    await previous?.catch(() => {});
    await (areTimersFake() ? nextTask() : nextImmediate());
    this.#runningCommit = this.#nextCommit;
    this.#nextCommit = undefined;
    const changes = this.#takeChanges();
    const changeBytes = changes.reduce((sum, change) => sum + recordBytes(change), 0);
    try {
      await this.#write(changes, changeBytes);
    } catch (cause) {
      // While the disk is full, deleted keys would otherwise accumulate without limit.
      if (changeBytes > this.#table.bytes + this.#obsoleteBytesMax) this.#needsRewrite = true;
      else for (const change of changes) this.#markDirty(change);
      throw storeError("write", this.path, cause);
    } finally {
      this.#runningCommit = undefined;
    }
  }

  #takeChanges(): Change[] {
    const changes: Change[] = [];
    for (const [topic, keys] of this.#dirtyKeys) {
      for (const key of keys) changes.push(this.#table.get(topic, key) ?? { topic, key });
    }
    this.#dirtyKeys = new Map();
    return changes;
  }

  get #obsoleteBytesMax(): number {
    return this.#table.bytes * obsoleteRatioMax + obsoleteBytesAllowed;
  }

  async #write(changes: readonly Change[], changeBytes: number): Promise<void> {
    const file = this.#file;
    if (!this.#lock.isHeld()) {
      throw new Error(
        "its directory or its lock was removed, so another process may use it. Save the values that " +
          "you need, because a restart finds only what is on disk, and then restart this program",
      );
    }
    if (this.#needsRewrite || file.isUnreliable) return this.#rewrite();
    const markOffset = file.size + changeBytes;
    const sizeMax = Math.max(this.#table.bytes + this.#obsoleteBytesMax, this.#retryAtBytes);
    if (markOffset + commitMarkBytes > sizeMax) {
      try {
        return await this.#rewrite();
      } catch (cause) {
        if (file.isUnreliable) throw cause;
        // The changes may still fit where a copy of all values does not.
        if (this.#retryAtBytes === 0) this.#report(storeError("compact", this.path, cause));
        this.#retryAtBytes = markOffset + this.#obsoleteBytesMax;
      }
    }
    const chunks = encodeChanges(changes, this.#salt, file.size);
    await file.append(chunks, encodeCommitMark(this.#salt, markOffset));
  }

  /** Replaces the file with one that has only the current values. Later changes wait for it. */
  async #rewrite(): Promise<void> {
    const salt = randomUint32();
    await this.#file.replace(encodeFile(this.#table.values(), salt));
    this.#salt = salt;
    this.#needsRewrite = false;
    this.#retryAtBytes = 0;
  }
}

function storeError(
  action: "open" | "write" | "compact",
  path: string,
  cause: unknown,
): StoreError {
  const { text } = explainSystemError("store", cause);
  return new StoreError(`cannot ${action} the store ${path}: ${text}`, {
    cause,
    details: { path },
  });
}

/** Lets callers ignore a rejection. */
function handled(promise: Promise<void>): Promise<void> {
  promise.catch(() => {});
  return promise;
}
