/** Extracts the user's own frames from the stack trace of an error. */
import { onOneLine } from "./one-line.ts";

const stackLine = /^ +at .*$/gm;
/** Matches frames of the engine, of Node, or of an installed package. */
const libraryFrame = /\(<anonymous>\)|node:|node_modules/;

/**
 * Returns the stack frames in the program's own files, innermost first. If there are none, as when
 * the program is itself an installed package, returns all frames. Never throws, whatever `cause`
 * is.
 */
export function userFramesOf(cause: unknown): readonly string[] {
  try {
    // Not `instanceof`: an error may come from another realm.
    const { stack } = (cause ?? {}) as { stack?: unknown };
    const lines = typeof stack === "string" ? (stack.match(stackLine) ?? []) : [];
    const own = lines.filter((line) => !libraryFrame.test(line));
    return (own.length === 0 ? lines : own).map(onOneLine);
  } catch {
    return [];
  }
}
