/** Formats the findings of `plexo doctor` and `plexo why` for a terminal. */
import util from "node:util";
import { onOneLine } from "../../util/text/one-line.ts";

/** One finding. */
export interface Entry {
  readonly state: keyof typeof colors;
  readonly text: string;
  readonly evidence?: string | undefined;
  readonly remedy?: string | undefined;
  /** The commands that `remedy` contains, in order. */
  readonly commands?: readonly string[];
}

export interface TerminalFormat {
  readonly columns: number;
  readonly hasColor: boolean;
}

const order = ["ok", "unseen", "note", "wrong"] as const;

const colors = { ok: "green", unseen: "cyan", note: "yellow", wrong: "red" } as const;

const indent = 8;

/** Sorts the worst findings last, next to the prompt. */
export function formatFindings(entries: readonly Entry[], format: TerminalFormat): string {
  const sorted = order.flatMap((state) => entries.filter((each) => each.state === state));
  return sorted.map((each) => entryOf(each, format)).join("\n");
}

function entryOf(entry: Entry, format: TerminalFormat): string {
  const { state, text, evidence, remedy, commands = [] } = entry;
  const label = state.padEnd(indent);
  const shown = format.hasColor
    ? util.styleText(colors[state], label, { validateStream: false })
    : label;
  // On a terminal, findings that are ok need no evidence.
  const details = state === "ok" ? [] : [evidence, remedy && `→ ${remedy}`];
  const lines = [text, ...details.filter((each) => each !== undefined)].flatMap((each) => {
    const suggested = /(?<=use: )npx plexo .*/.exec(onOneLine(each)) ?? [];
    return linesOf(onOneLine(each), [...commands, ...suggested], format.columns - indent);
  });
  return lines.map((line, index) => (index === 0 ? shown : " ".repeat(indent)) + line).join("\n");
}

/** Gives each command a line of its own, because half a command does something else when it is pasted. */
function linesOf(text: string, commands: readonly string[], width: number): readonly string[] {
  if (text === "") return [];
  const command = commands.find((each) => text.includes(each));
  if (command === undefined) return wrapped(text, width);
  const start = text.indexOf(command);
  const before = text.slice(0, start).trimEnd();
  const after = text.slice(start + command.length).replace(/^; /, "");
  return [...linesOf(before, [], width), command, ...linesOf(after, commands, width)];
}

/**
 * Wraps text between words. A word longer than `width` gets a line of its own, so that it can be
 * copied.
 */
export function wrapped(text: string, width: number): readonly string[] {
  const lines: string[] = [];
  // The name of a program can contain any characters.
  for (const word of onOneLine(text).split(" ")) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + 1 + word.length <= width) {
      lines[lines.length - 1] = `${last} ${word}`;
    } else lines.push(word);
  }
  return lines;
}
