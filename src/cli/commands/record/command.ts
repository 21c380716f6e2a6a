/** The command line of `plexo record`. */
import type { Command } from "commander";
import { durationHelp, parseDuration, parsePeriod, parsePositiveDuration } from "../../duration.ts";
import { parseCount, quietOption, sizeParser, viaOption } from "../../options.ts";
import type { Shell } from "../../shell.ts";
import type { RecordFlags } from "./record.ts";

const help = `
The file is compressed MCAP, with the messages, kept values, types, programs and
losses. Ctrl-C and SIGTERM complete it. A crash costs at most the last second,
or the time of --flush-every, which spares an SD card.

With --part-size, --part-time, --max-size or --last, log.mcap stands for
numbered parts. Each part can be read alone, and other commands read all of them
by the name log.mcap. A restarted recorder continues the numbering. --max-size
deletes the oldest parts, those of earlier runs too. Finished parts are packed,
cut ones are completed, and a full disk only pauses the recording.

With --last, messages stay in memory. They are saved as a new part at each
SIGUSR2 (not on Windows), and when the command ends.

record exits with 0 after --for or --count, and on Ctrl-C, also if messages were
lost; its summary and the file count them. It exits with 1 if it cannot write.
With --count, it exits with 1 if the time is up first, and with 130 on Ctrl-C.

It joins the network as echo does; "plexo help" lists the transports for --via.
A size has a unit: kB, MB, GB, TB, KiB, MiB, GiB or TiB.
${durationHelp}
With --part-time 1w, parts start on Mondays, in UTC.

Examples:
  npx plexo record "dev.brewery.>" -o monday.mcap --for 8h
  npx plexo record ">" -o log.mcap --max-size 20GB --flush-every 1m
  npx plexo record ">" -o fault.mcap --last 30s`;

/** @param finish Called with the exit code when the command has ended. */
export function addRecord(
  program: Command,
  shell: Shell,
  finish: (exitCode: number) => void,
): void {
  program
    .command("record")
    .summary("record messages into a file")
    .description("Record the given topics into an MCAP file, or into rotating parts.")
    .argument("<topic...>", "topics or patterns, as for echo")
    .requiredOption("-o, --output <file>", "the recording, such as monday.mcap")
    .addOption(viaOption())
    .option("-n, --count <number>", "exit after this many messages", parseCount)
    .option("--for <duration>", "exit after this time", parseDuration)
    .option("--part-size <size>", "start a new part at this size", sizeParser(10))
    .option("--part-time <duration>", "start a new part at each multiple of this time", parsePeriod)
    .option("--max-size <size>", "the limit for all parts together", sizeParser(100))
    .option("--flush-every <duration>", "write this often (default: 0.5s)", parsePositiveDuration)
    .option("--last <duration>", "save only this last period, on demand", parsePositiveDuration)
    .option("--last-memory <size>", "the memory for --last (default: 256MiB)", sizeParser(10))
    .option("--force", "overwrite an existing file, but never parts")
    .addOption(quietOption())
    .addHelpText("after", help)
    .action(async (topics: readonly string[], flags: RecordFlags) => {
      // Loaded lazily, so that other commands start faster.
      const { runRecord } = await import("./record.ts");
      finish(await runRecord(topics, flags, shell));
    });
}
