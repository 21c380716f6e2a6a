/** The command line of `plexo play`. */
import { type Command, InvalidArgumentError, Option } from "commander";
import { UsageError } from "plexo";
import { parseTimeout } from "../../duration.ts";
import { quietOption, viaOption } from "../../options.ts";
import type { Shell } from "../../shell.ts";
import { parseTimePoint, type TimePoint, timePointHelp } from "../../time-span.ts";
import { PathArgument } from "../completion/command-words.ts";

export interface PlayFlags {
  readonly via?: readonly string[];
  readonly speed: number;
  readonly from?: TimePoint;
  readonly to?: TimePoint;
  readonly loop?: boolean;
  readonly live?: boolean;
  readonly requests?: boolean;
  readonly wait: number;
  readonly quiet?: boolean;
}

const playHelp = `
Without --live, play opens no transport, and prints the messages as echo does,
with their recorded times and ids. Kept values from before --from come first,
with the time of --from.

With --live, programs act on the messages as they did on the originals. The kept
values of the recording are served until play exits. Requests, replies, and all
messages of types that had a responder are left out, unless you give --requests.

Examples:
  plexo play monday.mcap "dev.brewery.>" --from 90s --speed 10
  plexo play monday.mcap --live --loop`;

/** @param finish Called with the exit code when the command has ended. */
export function addPlay(program: Command, shell: Shell, finish: (exitCode: number) => void): void {
  program
    .command("play")
    .summary("replay a recording")
    .description("Print the messages of a recording in time, or send them with --live.")
    .addArgument(new PathArgument("<file>", "a recording"))
    .argument("[topic...]", "topics or patterns, as for echo (default: all)")
    .addOption(
      new Option("--speed <factor>", "2 is twice as fast; max does not pause")
        .default(1)
        .argParser(parseSpeed),
    )
    .option("--from <time>", `where to start: ${timePointHelp}`, parseTime)
    .option("--to <time>", "where to end, as for --from", parseTime)
    .option("--loop", "repeat until interrupted")
    .option("--live", "send the messages into the network")
    .option("--requests", "also play requests and replies")
    .addOption(viaOption())
    .addOption(
      new Option("--wait <duration>", "how long --live waits for a receiver; 0 does not wait")
        .default(10_000, "10s")
        .argParser(parseTimeout),
    )
    .addOption(quietOption())
    .addHelpText("after", playHelp)
    .action(async (file: string, topics: readonly string[], flags: PlayFlags) => {
      // Loaded lazily, so that other commands start faster.
      const { playFile } = await import("./play.ts");
      finish(await playFile(file, topics, flags, shell));
    });
}

function parseSpeed(text: string): number {
  if (/^(?:max|infinity)$/i.test(text)) return Number.POSITIVE_INFINITY;
  if (/^\d*\.?\d+$/.test(text) && Number(text) > 0) return Number(text);
  throw new InvalidArgumentError("Give a number above 0, such as 0.5 or 10, or max");
}

function parseTime(text: string): TimePoint {
  try {
    return parseTimePoint(text);
  } catch (cause) {
    if (cause instanceof UsageError) throw new InvalidArgumentError(cause.message);
    throw cause;
  }
}
