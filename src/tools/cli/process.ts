/** Connects the program to the process: arguments, standard streams, signals and the exit code. */
import { constants } from "node:os";
import process from "node:process";
import { reportFailure } from "./failure.ts";
import { run } from "./program.ts";
import { exitCodes, Interruption, type Shell } from "./shell.ts";

/** Runs the program, and then exits the process. */
export function start(): void {
  const interruption = new AbortController();
  for (const name of ["SIGINT", "SIGTERM"] as const) {
    // Only once, so that a second signal ends the process as usual.
    process.once(name, () => interruption.abort(new Interruption(constants.signals[name])));
  }

  const { stdin, stdout, stderr, env } = process;
  const shell: Shell = { stdin, stdout, stderr, env, interruption: interruption.signal };

  // A reader that closes the pipe early, as in `plexo help | head`, is not a failure.
  for (const stream of [stdout, stderr]) stream.on("error", () => {});

  process.on("uncaughtException", (cause) => {
    process.exit(reportFailure(cause, "plexo help", shell));
  });

  // Applies if the process exits before the command has finished.
  process.exitCode = exitCodes.failed;
  void run(process.argv.slice(2), shell).then((exitCode) => {
    // A module loaded by `schema` may keep the process alive, so exit explicitly once all output is
    // written.
    stderr.write("", () => process.exit(exitCode));
  });
}
