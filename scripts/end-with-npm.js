/**
 * Ends a script together with the npm that runs it. npm does not forward SIGHUP, and forwards SIGTERM only
 * to its shell. Some shells, such as dash, then exit and leave the script running.
 */
import { readFileSync } from "node:fs";
import process from "node:process";

const checkIntervalMs = 200;

/** Sends SIGTERM to this process when npm or its shell has ended. Does nothing outside a script of npm. */
export function endWithNpm() {
  if (process.env["npm_lifecycle_event"] === undefined) return;
  const parentId = process.ppid;
  const npmId = parentOfShell(parentId);
  const timer = setInterval(() => {
    // An orphan gets a new parent, except on Windows.
    const hasParent = process.ppid === parentId && isRunning(parentId);
    if (hasParent && parentOfShell(parentId) === npmId) return;
    clearInterval(timer);
    // On Windows, a real signal would skip the handlers, which remove temporary files.
    if (!process.emit("SIGTERM", "SIGTERM")) process.kill(process.pid, "SIGTERM");
  }, checkIntervalMs);
  timer.unref();
}

/**
 * Returns the parent of a process that is `sh -c …`. Returns undefined for any other process, and on
 * systems without /proc. On macOS, the shell replaces itself with the script, whose parent is then npm.
 * @param {number} processId
 * @returns {string | undefined}
 */
function parentOfShell(processId) {
  try {
    const [, option] = readFileSync(`/proc/${processId}/cmdline`, "utf8").split("\0");
    if (option !== "-c") return undefined;
    return /^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${processId}/status`, "utf8"))?.[1];
  } catch {
    return undefined;
  }
}

/** @param {number} processId */
function isRunning(processId) {
  try {
    return process.kill(processId, 0);
  } catch (error) {
    return error instanceof Error && "code" in error && error.code === "EPERM";
  }
}
