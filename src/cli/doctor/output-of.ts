/** OutputOf: what a command of the system prints. */
import { execFile } from "node:child_process";
import process from "node:process";

/** They usually answer at once; this is for a busy machine with many rules. */
const patienceMs = 10_000;

export interface Output {
  /** Undefined if the command is missing, fails or takes too long. */
  readonly text?: string;
  /** What a command that succeeded wrote to standard error, if anything. */
  readonly warnings?: string;
  /** Why there is no text, in the words of the command or the system. */
  readonly why?: string;
}

export function outputOf(
  file: string,
  args: readonly string[],
  waitMsMax: number = patienceMs,
): Promise<Output> {
  return new Promise((resolve) => {
    const options = {
      // With `timeout`, a command that ends at the last moment seems to have printed nothing.
      signal: AbortSignal.timeout(waitMsMax),
      killSignal: "SIGKILL",
      maxBuffer: 2 ** 26,
      // Many users have no path to the commands of the administrator.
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
