/** The command line of `plexo console`. */
import { type Command, InvalidArgumentError, Option } from "commander";
import { parseCount, quietOption, viaOption } from "../../options.ts";
import type { Shell } from "../../shell.ts";
import type { ConsoleFlags } from "./console.ts";

const portDefault = 5590;

const help = `
The URL contains a token that is new at each start. Whoever has it can read
everything, and can send messages and requests unless the console is read-only.
The connection is not encrypted: from another machine, prefer an SSH tunnel to
--host. BROWSER names the program that opens the page.
The console forwards nothing between its transports. Given the URL of a program
that listens, it connects to that program.

"plexo help" lists the transports for --via.

Examples:
  npx plexo console
  npx plexo console --via nats://127.0.0.1:4222 --read-only
  npx plexo console --port 8080 --no-open`;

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
    .addOption(viaOption())
    .option(
      "--port <number>",
      `the port of the page (default: ${portDefault}, or the next free one)`,
      parsePort,
    )
    .option("--host <address>", "the address to listen on", parseHost, "127.0.0.1")
    .option("--no-open", "do not open a browser")
    .option("--read-only", "refuse to send messages and requests")
    .addOption(
      new Option(
        "--allow-remote-writes",
        "allow sending although --host is not loopback",
      ).conflicts("readOnly"),
    )
    .option(
      "--history-mb <number>",
      "the memory for the history, in MiB (default: 256)",
      parseCount,
    )
    .addOption(quietOption())
    .addHelpText("after", help)
    .action(async (flags: ConsoleFlags) => {
      // Loaded lazily, so that other commands start faster.
      const { runConsole } = await import("./console.ts");
      finish(await runConsole(flags, portDefault, shell));
    });
}

function parsePort(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new InvalidArgumentError("Give a port from 1 to 65535, or 0 for any free one");
}

/** Node would take an empty host for all interfaces. */
function parseHost(text: string): string {
  const host = text.replace(/^\[(.*)\]$/, "$1");
  if (/^(?:[\w.-]+|[\da-f]*:[\da-f]*:[\da-f:.]*)$/i.test(host)) return host;
  throw new InvalidArgumentError("Give an address or a name without a port, such as 0.0.0.0");
}
