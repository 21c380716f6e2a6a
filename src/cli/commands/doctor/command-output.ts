/** Runs a system command, and returns its output. */
import { execFile } from "node:child_process";

/** The commands usually finish at once; this timeout allows for a busy machine. */
const timeoutMsDefault = 10_000;

export interface Output {
  /** Undefined if the command is missing, fails or takes too long. */
  readonly text?: string;
  /** Why there is no text: the error message of the command or the system. */
  readonly why?: string;
}

export function outputOf(
  file: string,
  args: readonly string[],
  waitMsMax: number = timeoutMsDefault,
): Promise<Output> {
  return new Promise((resolve) => {
    const options = {
      // Not the `timeout` option: with it, a command that ends at the last moment seems to have
      // printed nothing.
      signal: AbortSignal.timeout(waitMsMax),
      killSignal: "SIGKILL",
    } as const;
    execFile(file, args, options, (error, stdout, stderr) => {
      if (error === null) resolve({ text: stdout });
      else if (error.code === "ABORT_ERR") resolve({ why: `${file} does not answer` });
      else if (error.code === "ENOENT") resolve({ why: `there is no command ${file}` });
      else resolve({ why: `${file}: ${stderr.trim().split("\n")[0] || error.message}` });
    });
  });
}
