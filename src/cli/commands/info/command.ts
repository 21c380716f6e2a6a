/** The command line of `plexo info`. */
import type { Command } from "commander";
import { jsonOption } from "../../options.ts";
import type { Shell } from "../../shell.ts";
import { PathArgument } from "../completion/command-words.ts";

export interface InfoFlags {
  readonly json?: true;
  readonly verify?: true;
}

export function addInfo(program: Command, shell: Shell): void {
  program
    .command("info")
    .summary("describe a recording")
    .description("Print the time span, topics, programs and losses of a recording.")
    .addArgument(new PathArgument("<file...>", "an MCAP file of plexo, or the parts of one"))
    .option("--verify", "read the whole recording, and check it for damage")
    .addOption(jsonOption())
    .addHelpText("after", help)
    .action(async (paths: readonly string[], flags: InfoFlags) => {
      const { info } = await import("./info.ts");
      await info(paths, flags, shell);
    });
}

const help = `
On a terminal it prints tables. In a pipe, or with --json, it prints one line,
a JSON object with these members:
  first, last    ISO 8601 times in UTC; null if the recording is empty
  durationMs, messageCount, lostCount, byteCount
  isComplete     false if a file is cut, damaged or still being written
  periods, losses, files, warnings, topics, programs

A file that is not complete opens in plexo, but other tools need plexo repair
first. Without --verify, info trusts the index of a file that has one. With
--verify, it exits with 1 unless every file is complete.

Examples:
  npx plexo info monday.mcap
  npx plexo info monday.mcap --verify --json`;
