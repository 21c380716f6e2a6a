/** Reports the failure of a command to the user, and chooses the exit code. */
import { inspect } from "node:util";
import { CommanderError } from "commander";
import { PlexoError, UsageError } from "plexo";
import { aliasHint } from "./aliases.ts";
import { exitCodes, Interruption, report, type Shell } from "./shell.ts";

/**
 * Prints one line that says why a command has failed.
 * @param helpCommand The command that shows the correct usage.
 * @returns The exit code.
 */
export function reportFailure(cause: unknown, helpCommand: string, shell: Shell): number {
  if (cause instanceof Interruption) return cause.exitCode;
  if (cause instanceof CommanderError) return reportUsageError(cause, helpCommand, shell);
  if (cause instanceof PlexoError) report(shell, cause.message);
  else report(shell, `a bug in plexo: ${String(cause)}; PLEXO_DEBUG=1 adds a stack trace`);
  printStack(cause, shell);
  return cause instanceof UsageError ? exitCodes.usage : exitCodes.failed;
}

/** Prints `cause` with its stack trace and details, if PLEXO_DEBUG is set. */
export function printStack(cause: unknown, shell: Shell): void {
  if (isSet(shell.env["PLEXO_DEBUG"])) shell.stderr.write(`${inspect(cause)}\n`);
}

function reportUsageError(cause: CommanderError, helpCommand: string, shell: Shell): number {
  // If no command was given, the help has been printed already.
  if (cause.code !== "commander.help") {
    const message = cause.message.replace(/^error: |\.$/g, "").replaceAll("\n", " ");
    report(shell, `${message}${aliasHint(cause, helpCommand)}; see ${helpCommand}`);
  }
  return exitCodes.usage;
}

function isSet(variable: string | undefined): boolean {
  return variable !== undefined && variable !== "" && variable !== "0";
}
