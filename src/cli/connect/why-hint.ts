/** Suggests the `plexo why` command to run when no message gets through. */
import process from "node:process";
import { traitsOf } from "../../ganglion/openable.ts";
import { withLoginHidden } from "./via.ts";

/**
 * Returns a hint that begins with a semicolon. It is empty if `plexo why` cannot help, which needs
 * a full topic and URLs that can receive, or if the command cannot be quoted.
 * @param via The URLs from the command line, without those from the environment.
 */
export function whyHint(
  topic: string,
  via: readonly string[],
  platform: string = process.platform,
): string {
  if (/[*>]/.test(topic) || !via.every(canReceive)) return "";
  const args = [topic, ...via.flatMap((url) => ["--via", withLoginHidden(url)])];
  const words = args.map((arg) => quoted(arg, platform));
  if (words.includes(undefined)) return "";
  return `; npx plexo why ${words.join(" ")} looks for the reason`;
}

function canReceive(url: string): boolean {
  return traitsOf(url).whyCannotReceive?.(url) === undefined;
}

/** Characters that cmd, PowerShell or a POSIX shell interprets even in double quotes. */
const activeInQuotes = /["$`!\u201c-\u201e\p{Cc}]|\\(?:\\|$)|%[a-z_][^%]*%/iu;

/**
 * Quotes `text` in a form that all shells accept, if there is one. Otherwise quotes it for a POSIX
 * shell, or returns undefined on Windows, because cmd and PowerShell have no form in common.
 */
function quoted(text: string, platform: string): string | undefined {
  if (/^\w[\w:/.@+-]*$|^--via$/.test(text)) return text;
  if (!activeInQuotes.test(text)) return `"${text}"`;
  return platform === "win32" ? undefined : `'${text.replaceAll("'", "'\\''")}'`;
}
