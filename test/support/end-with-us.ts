/** Ends a child process even if the tests are killed, and cannot end it themselves. */
import { type ChildProcess, spawn } from "node:child_process";
import process from "node:process";

/** Kills `child` as soon as this process is gone, for any reason. */
export function endWithUs(child: ChildProcess): void {
  // On Windows, Node puts children into a job that the system kills with this process.
  if (child.pid === undefined || process.platform === "win32") return;
  // The guard reads a pipe that closes with this process. It has its own process group, so that it is
  // not killed together with this process.
  const guard = spawn("sh", ["-c", 'read -r line; kill -KILL "$0"', `${child.pid}`], {
    stdio: ["pipe", "ignore", "ignore"],
    detached: true,
  });
  child.once("exit", () => guard.kill("SIGKILL"));
}
