/**
 * Renames a file or folder that was just written. On Windows, that fails while a virus scanner or an
 * indexer has it open, so the rename is retried for about three seconds. On other systems, the same
 * error codes are permanent, and are thrown at once.
 */
import { renameSync } from "node:fs";
import { rename } from "node:fs/promises";
import { setTimeout } from "node:timers/promises";
import { hasErrorCode } from "./system-error.ts";

const retryDelaysMs = [10, 20, 50, 100, 200, 500, 1000, 1000];

export async function renameRetrying(from: string, to: string): Promise<void> {
  for (const delayMs of retryDelaysMs) {
    try {
      return await rename(from, to);
    } catch (error) {
      if (!mayBeTransient(error)) throw error;
    }
    await setTimeout(delayMs);
  }
  await rename(from, to);
}

/** Blocks the thread between attempts, so use it only at start-up. */
export function renameRetryingSync(from: string, to: string): void {
  for (const delayMs of retryDelaysMs) {
    try {
      renameSync(from, to);
      return;
    } catch (error) {
      if (!mayBeTransient(error)) throw error;
    }
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, delayMs);
  }
  renameSync(from, to);
}

function mayBeTransient(error: unknown): boolean {
  return process.platform === "win32" && hasErrorCode(error, "EPERM", "EACCES", "EBUSY");
}
