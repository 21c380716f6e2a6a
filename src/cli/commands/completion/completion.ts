/** `plexo completion`: generates the tab-completion script for a shell. */
import type { Command } from "commander";
import { bashScript } from "./bash.ts";
import { type CommandWords, wordsOf } from "./command-words.ts";
import { fishScript } from "./fish.ts";
import { zshScript } from "./zsh.ts";

export const shells = ["bash", "zsh", "fish"] as const;
export type ShellName = (typeof shells)[number];

const scripts: Readonly<Record<ShellName, (program: CommandWords) => string>> = {
  bash: bashScript,
  zsh: zshScript,
  fish: fishScript,
};

/**
 * The script contains all words, because starting `plexo` at each press of Tab would be too slow.
 */
export function completionOf(program: Command, shell: ShellName): string {
  return scripts[shell](wordsOf(program));
}
