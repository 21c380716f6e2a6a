/** The command line of `plexo console`. */
import { type Command, Option } from "commander";
import { UsageError } from "plexo";
import { parseCount, parseHost, parsePort, quietOption, viaOption } from "../../options.ts";
import type { Shell } from "../../shell.ts";
import { parseTimePoint, timePointHelp } from "../../time-span.ts";
import { type ConsoleFlags, portDefault, recordMbDefault } from "./flags.ts";

const liveFlags = ["allowRemoteWrites", "recordDir", "recordMb"];
const fileFlags = ["from", "to"];

const help = `
The URL contains a token, which is new at each start unless --token-file keeps
it. Its holder can read everything, and can send messages and requests unless
the console is read-only.
The connection is not encrypted: from another machine, prefer an SSH tunnel to
--host. BROWSER names the program that opens the page.
The console forwards nothing between its transports. Given the URL of a program
that listens, it connects to that program.
With files, it shows that recording, and joins a network only with --via.

"plexo help" lists the transports for --via.

Examples:
  npx plexo console
  npx plexo console --via nats://127.0.0.1:4222 --read-only
  npx plexo console --port 8080 --no-open
  npx plexo console log.mcap --via nats://127.0.0.1:4222
  npx plexo console monday.mcap --from 2h --to 3h`;

/** @param finish Called with the exit code when the command has ended. */
export function addConsole(
  program: Command,
  shell: Shell,
  finish: (exitCode: number) => void,
): void {
  program
    .command("console")
    .summary("show the network in a browser")
    .description("Serve a page that shows the types, values and programs on the network, live.")
    .argument(
      "[files...]",
      "a recording, or its parts, to show; with --via, before the live values",
    )
    .addOption(viaOption())
    .option(
      "--port <number>",
      `the port of the page (default: ${portDefault}, or the next free one)`,
      parsePort,
    )
    .option("--host <address>", "the address to listen on", parseHost, "127.0.0.1")
    .option("--token-file <file>", "keep the token in this file; created if missing")
    .option("--no-open", "do not open a browser")
    .option("--read-only", "refuse to send and to record")
    .addOption(
      new Option(
        "--allow-remote-writes",
        "allow sending and recording although --host is not loopback",
      ).conflicts("readOnly"),
    )
    .option(
      "--history-mb <number>",
      "MiB for the stored history; the process needs more (default: 256)",
      parseCount,
    )
    .option("--record-dir <path>", "where Record writes (default: the working directory)")
    .option(
      "--record-mb <number>",
      `the size at which a recording stops, in MiB (default: ${recordMbDefault})`,
      parseCount,
    )
    .option("--from <time>", `with files, where to begin: ${timePointHelp}`, parseTimePoint)
    .option("--to <time>", "with files, where to end", parseTimePoint)
    .addOption(quietOption())
    .addHelpText("after", help)
    .action(async (files: readonly string[], flags: ConsoleFlags, command: Command) => {
      refuseOtherFlags(command, files.length > 0, Boolean(flags.via?.length));
      // Loaded lazily, so that other commands start faster.
      if (files.length > 0) {
        const { showRecording } = await import("./show-recording.ts");
        return finish(await showRecording(files, flags, shell));
      }
      const { runConsole } = await import("./console.ts");
      finish(await runConsole(flags, shell));
    });
}

/** Refuses the options for a network with files alone, and those for files without. */
function refuseOtherFlags(command: Command, hasFiles: boolean, hasVia: boolean): void {
  if (hasFiles && hasVia) return;
  const given = command.options.find((option) => {
    const name = option.attributeName();
    const isOther = (hasFiles ? liveFlags : fileFlags).includes(name);
    return isOther && command.getOptionValueSource(name) === "cli";
  });
  if (given === undefined) return;
  const why = hasFiles
    ? "does not apply to a recording without --via"
    : "needs the file of a recording";
  throw new UsageError(`${given.long} ${why}`);
}
