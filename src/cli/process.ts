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

/**
 * How long the event loop may drain after a command. On Windows, `process.exit()` can abort Node 23
 * and later during background work, so that work gets time to end. Elsewhere it is not worth a wait.
 */
const drainMsMax = process.platform === "win32" ? 250 : 1;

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

  let finalCode: number | undefined;
  process.on("uncaughtException", (cause) => {
    // Leftover work cannot change the result of a command that has finished.
    process.exit(finalCode ?? reportFailure(cause, "plexo help", shell));
  });

  // Applies if the process exits before the command has finished.
  process.exitCode = exitCodes.failed;
  void run(args, shell).then((exitCode) => {
    stderr.write("", () => {
      finalCode = exitCode;
      exitWhenDrained(exitCode);
    });
  });
}

/** Forces the exit only if something keeps the process alive, such as a module that `schema` has loaded. */
function exitWhenDrained(exitCode: number): void {
  process.exitCode = exitCode;
  setTimeout(() => process.exit(exitCode), drainMsMax).unref();
}

/** At its exit, Node restores the settings of a terminal, and aborts if that has closed. */
function tolerateClosedTerminal(): void {
  const terminals = [0, 1, 2].filter((descriptor) => isatty(descriptor));
  process.once("exit", () => {
    for (const descriptor of terminals) if (!isatty(descriptor)) closeSync(descriptor);
  });
}
