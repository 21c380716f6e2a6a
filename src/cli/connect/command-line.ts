/** Writes the command lines that hints suggest. */
import process from "node:process";

/** A longer command, such as one with a large message, would bury its hint. */
const commandLengthMax = 300;
/** Printed text may end up in a log. */
const credentials = /:\/\/.*@|(?:token|password|secret)(?:=|$)/i;
const discoveringUrl = /^(--via=)?(?:mesh|multicast):\/\//i;

/**
 * The same command with `url` in place of its mesh or multicast URL. If the command cannot be printed,
 * returns only the arguments that change.
 * @param args The arguments of `plexo`, beginning with the command's name.
 */
export function commandVia(url: string, args: readonly string[] = []): string {
  const change = ["--via", url];
  const optionsEnd = args.includes("--") ? args.indexOf("--") : args.length;
  const index = args.slice(0, optionsEnd).findIndex((arg) => discoveringUrl.test(arg));
  const changed = [...args];
  if (index === -1) changed.splice(optionsEnd, 0, ...change);
  else changed.splice(index, 1, ...(args[index]?.startsWith("--via=") ? change : [url]));
  const isPrintable = args.length > 0 && !changed.some((arg) => credentials.test(arg));
  const command = isPrintable ? commandLine(["npx", "plexo", ...changed]) : undefined;
  if (command !== undefined && command.length <= commandLengthMax) return command;
  return commandLine(change) ?? change.join(" ");
}

/** @returns Undefined if an argument cannot be quoted. */
export function commandLine(
  args: readonly string[],
  platform: string = process.platform,
): string | undefined {
  const words = args.map((arg) => quoted(arg, platform));
  return words.includes(undefined) ? undefined : words.join(" ");
}

/** Characters that cmd, PowerShell or a POSIX shell interprets even in double quotes. */
const activeInQuotes = /["$`!\u201c-\u201e\p{Cc}]|\\(?:\\|$)|%[a-z_][^%]*%/iu;

/**
 * Quotes `text` in a form that all shells accept, if there is one. Otherwise quotes it for a POSIX
 * shell, or returns undefined on Windows, because cmd and PowerShell have no form in common.
 */
function quoted(text: string, platform: string): string | undefined {
  if (/^\w[\w:/.@+-]*$|^--?[a-z][a-z-]*$/.test(text)) return text;
  if (!activeInQuotes.test(text)) return `"${text}"`;
  return platform === "win32" ? undefined : `'${text.replaceAll("'", "'\\''")}'`;
}
