/** Reason hint: the command that looks for the reason when no message gets through. */
import process from "node:process";
import { UsageError } from "plexo";
import { checkHears, withLoginHidden } from "./via.ts";

/**
 * Begins with a semicolon. Empty where `plexo why` could see nobody: it takes a whole topic, and URLs that
 * bring messages. Also empty if the command cannot be quoted.
 * @param via The URLs that the user has given, if not by the environment.
 */
export function reasonHint(
  topic: string,
  via: readonly string[],
  platform: string = process.platform,
): string {
  if (/[*>]/.test(topic) || !via.every(hears)) return "";
  const args = [topic, ...via.flatMap((url) => ["--via", withLoginHidden(url)])];
  const words = args.map((arg) => quoted(arg, platform));
  if (words.includes(undefined)) return "";
  return `; npx plexo why ${words.join(" ")} looks for the reason`;
}

function hears(url: string): boolean {
  try {
    checkHears(url);
    return true;
  } catch (cause) {
    if (cause instanceof UsageError) return false;
    throw cause;
  }
}

/** What cmd, PowerShell or a POSIX shell interprets even in double quotes. */
const activeInQuotes = /["$`!\u201c-\u201e\p{Cc}]|\\(?:\\|$)|%[a-z_][^%]*%/iu;

/**
 * In a form that all shells take, if there is one. Otherwise for a POSIX shell; on Windows undefined,
 * because cmd and PowerShell have no form in common.
 */
function quoted(text: string, platform: string): string | undefined {
  if (/^\w[\w:/.@+-]*$|^--via$/.test(text)) return text;
  if (!activeInQuotes.test(text)) return `"${text}"`;
  return platform === "win32" ? undefined : `'${text.replaceAll("'", "'\\''")}'`;
}
