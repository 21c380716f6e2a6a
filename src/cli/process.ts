/** Connects the program to the process: arguments, standard streams, signals and the exit code. */
import { closeSync } from "node:fs";
import { constants } from "node:os";
import process from "node:process";
import { isatty } from "node:tty";
import { disableExitWarning } from "../io/exit-warning.ts";
import { reportFailure } from "./failure.ts";
import { isPrivateChild } from "./private-child.ts";
import { run } from "./program.ts";
import { exitCodes, Interruption, type Shell } from "./shell.ts";

/** Runs the program, and then exits the process. */
export function start(): void {
  const interruption = new AbortController();
  const interrupt = (name: NodeJS.Signals): void =>
    interruption.abort(new Interruption(constants.signals[name]));
  // Only once, so that a second signal ends the process as usual.
  for (const name of ["SIGINT", "SIGTERM"] as const) process.once(name, () => interrupt(name));
  // When a terminal closes, both the shell and the kernel may send this signal.
  process.on("SIGHUP", () => interrupt("SIGHUP"));
  tolerateClosedTerminal();
  disableExitWarning();

  const { stdin, stdout, stderr, env } = process;
  const args = process.argv.slice(2);
  const shell: Shell = { args, stdin, stdout, stderr, env, interruption: interruption.signal };
  if (isPrivateChild(shell)) stdin.once("close", () => interrupt("SIGHUP")).resume();

  // A reader that closes the pipe early, as in `plexo help | head`, is not a failure.
  for (const stream of [stdout, stderr]) stream.on("error", () => {});

  process.on("uncaughtException", (cause) => {
    process.exit(reportFailure(cause, "plexo help", shell));
  });

  // Applies if the process exits before the command has finished.
  process.exitCode = exitCodes.failed;
  void run(args, shell).then((exitCode) => {
    // A module loaded by `schema` may keep the process alive, so exit explicitly once all output is
    // written.
    stderr.write("", () => process.exit(exitCode));
  });
}

/** At its exit, Node restores the settings of a terminal, and aborts if that has closed. */
function tolerateClosedTerminal(): void {
  const terminals = [0, 1, 2].filter((descriptor) => isatty(descriptor));
  process.once("exit", () => {
    for (const descriptor of terminals) if (!isatty(descriptor)) closeSync(descriptor);
  });
}
