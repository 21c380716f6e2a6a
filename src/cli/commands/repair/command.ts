/** The command line of `plexo repair`. */
import type { Command } from "commander";
import type { Shell } from "../../shell.ts";
import { PathArgument } from "../completion/command-words.ts";

export interface RepairFlags {
  readonly output?: string;
  readonly force?: true;
}

export function addRepair(program: Command, shell: Shell): void {
  program
    .command("repair")
    .summary("repair a cut or damaged recording")
    .description("Copy what can be read of a recording into a file that other MCAP tools open.")
    .addArgument(new PathArgument("<file>", "an MCAP file of plexo; it stays unchanged"))
    .option("-o, --output <file>", "the copy (default: NAME.repaired.mcap)")
    .option("--force", "replace the output if it exists, even if it is the original")
    .addHelpText("after", help)
    .action(async (path: string, flags: RepairFlags) => {
      const { repair } = await import("./repair.ts");
      await repair(path, flags, shell);
    });
}

const help = `
A recorder that was killed, or whose disk was full, leaves a file without an
index. plexo opens such a file as it is, but most other tools do not. repair
keeps every whole chunk, counts damaged ones as losses, and adds the index.
Without --output it copies only a file that needs repair. Do not replace a file
that a recorder is still writing.

Examples:
  npx plexo repair monday.mcap
  npx plexo repair monday.mcap -o monday.mcap --force`;
