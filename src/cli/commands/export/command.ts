/** The command line of `plexo export`. */
import type { Command } from "commander";
import { durationHelp, parsePeriod } from "../../duration.ts";
import type { Shell } from "../../shell.ts";
import { parseTimePoint, timePointHelp } from "../../time-span.ts";
import { PathArgument } from "../completion/command-words.ts";
import type { ExportFlags } from "./export.ts";

const help = `
Each type becomes a table: a sheet of OUT.xlsx, or a file OUT.TOPIC.csv. A
single type goes to OUT.csv itself. Prefer XLSX for spreadsheets: CSV has no
types, so they may read the text 007 as a number.

In CSV, a text that begins with =, +, - or @ gets a leading apostrophe, so that
no spreadsheet runs it as a formula. For exact values, a program can read the
JSON lines of: npx plexo play FILE TOPIC --speed max

With --every, each sender and key has a row with the means of its numbers. A
text that varies within those means is left empty, and --by splits the rows by
it. The intervals of 1w start on Mondays.

For values that are sent on change, use --stats weighted. With --stats, a kept
value counts while it is fresh, also in intervals without a message.

The column "note" shows stale values, losses and undecodable messages. export
warns of the last two, and still exits with 0.

--time-zone applies to the tables. An ISO time in --from or --to is local,
unless it ends in Z or an offset, such as +01:00 or +0100.
${durationHelp}

Examples:
  npx plexo export monday.mcap -o monday.xlsx --every 1m
  npx plexo export log.mcap -o day.xlsx --every 1d --by tank --stats "min,max"
  npx plexo export log.mcap "dev.>" -o hour.csv --from -1h --decimal-comma`;

const append = (text: string, earlier: readonly string[] = []): string[] => [...earlier, text];
const appendList = (text: string, earlier: readonly string[] = []): string[] => [
  ...earlier,
  ...text.trim().split(/[\s,]+/),
];

/** @param finish Called with the exit code when the command has ended. */
export function addExport(
  program: Command,
  shell: Shell,
  finish: (exitCode: number) => void,
): void {
  program
    .command("export")
    .summary("convert a recording to CSV or XLSX")
    .description("Write the messages of a recording as tables, one for each type.")
    .addArgument(new PathArgument("<file>", "the recording"))
    .argument("[topic...]", "topics or patterns, as for echo (default: all)")
    .requiredOption("-o, --output <file>", "a name that ends in .csv or .xlsx")
    .option("--every <duration>", "means per interval, such as 1m or 1d", parsePeriod)
    .option("--by <field>", "split the means by this field; repeatable", append)
    .option("--stats <list>", "more columns: weighted (by time), min, max", appendList)
    .option("--time-zone <name>", "such as Europe/Berlin or UTC (default: local)")
    .option("--separator <character>", 'for CSV: "," (default), ";", "|" or tab')
    .option("--decimal-comma", 'for CSV: write 1,5; the separator defaults to ";"')
    .option("--from <time>", timePointHelp, parseTimePoint)
    .option("--to <time>", "as for --from", parseTimePoint)
    .option("--force", "overwrite existing files")
    .addHelpText("after", help)
    .action(async (file: string, topics: readonly string[], flags: ExportFlags) => {
      // Loaded lazily, so that other commands start faster.
      const { runExport } = await import("./export.ts");
      finish(await runExport(file, topics, flags, shell));
    });
}
