/** Runs a system command, and returns its output. */
import { execFile } from "node:child_process";
import process from "node:process";

/** The commands usually finish at once; this timeout allows for a busy machine with many rules. */
const timeoutMsDefault = 10_000;

export interface Output {
  /** Undefined if the command is missing, fails or takes too long. */
  readonly text?: string;
  /** What a command that succeeded wrote to standard error, if anything. */
  readonly warnings?: string;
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
      maxBuffer: 2 ** 26,
      // The PATH of many users lacks the sbin folders.
      env: { ...process.env, LC_ALL: "C", PATH: `${process.env["PATH"]}:/usr/sbin:/sbin` },
    } as const;
    execFile(file, args, options, (error, stdout, stderr) => {
      if (error === null) resolve({ text: stdout, ...(stderr !== "" && { warnings: stderr }) });
      else if (error.code === "ABORT_ERR") resolve({ why: `${file} does not answer` });
      else if (error.code === "ENOENT") resolve({ why: `there is no command ${file}` });
      else resolve({ why: `${file}: ${stderr.trim().split("\n")[0] || error.message}` });
    });
  });
}
