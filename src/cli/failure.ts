/** Reports the failure of a command to the user, and chooses the exit code. */
import { inspect } from "node:util";
import { CommanderError } from "commander";
import { PlexoError, UsageError } from "plexo";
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

// Suggests plexo's name for a command or option that users know from other tools.

const aliases: ReadonlyMap<string, string> = new Map([
  ...["sub", "subscribe", "listen", "tail"].map((name) => [name, "echo"] as const),
  ...["pub", "publish", "produce"].map((name) => [name, "send"] as const),
  ["-v", "-V"],
]);

/** The hint to append to the message of a command-line error; often empty. */
function aliasHint({ code, message }: CommanderError, helpCommand: string): string {
  const isUnknownOption = code === "commander.unknownOption";
  if (isUnknownOption && helpCommand === "plexo help send" && !message.includes("Did you mean")) {
    return "; a message that begins with - belongs after --";
  }
  const isUnknown = isUnknownOption || code === "commander.unknownCommand";
  if (!isUnknown || helpCommand !== "plexo help") return "";
  const name = aliases.get(/'(.+?)'/.exec(message)?.[1] ?? "");
  return name === undefined ? "" : ` (Did you mean ${name}?)`;
}
