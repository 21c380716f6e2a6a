/** The command line of `plexo doctor`. */
import process from "node:process";
import { type Command, InvalidArgumentError } from "commander";
import { jsonOption } from "../../options.ts";

export const multicastPortDefault = 5560;

export interface DoctorOptions {
  /** The interface to test multicast on; nothing is sent on any other. Default: loopback only. */
  readonly interface?: string;
  /** The TCP ports that the user wants to listen on. Default: the usual ports. */
  readonly port?: readonly number[];
  /** The UDP port for multicast. */
  readonly multicastPort: number;
  /** Print JSON even on a terminal. */
  readonly json?: true;
}

/** @param run Checks the machine. */
export function addDoctor(program: Command, run: (options: DoctorOptions) => Promise<void>): void {
  program
    .command("doctor")
    .summary("check this machine for problems")
    .description("Check this machine for problems that would keep plexo from working.")
    .option(
      "--interface <name>",
      "name or address of an interface, to test multicast on it",
      parseName,
    )
    .option("--port <number>", "TCP port that you want to listen on; repeatable", addPort)
    .option("--multicast-port <number>", "UDP port of multicast", parsePort, multicastPortDefault)
    .addOption(jsonOption())
    .addHelpText("after", help)
    .action(run);
}

/** Rejects an empty name, as from an unset variable, which would select the default interface. */
function parseName(text: string): string {
  if (text !== "") return text;
  throw new InvalidArgumentError("Give a name or an address, or leave the option out");
}

function parsePort(text: string): number {
  const port = Number(text);
  if (/^\d+$/.test(text) && port >= 1 && port <= 65_535) return port;
  throw new InvalidArgumentError("Give a number from 1 to 65535");
}

function addPort(text: string, before: readonly number[] = []): readonly number[] {
  return [...before, parsePort(text)];
}

const interfaceName =
  process.platform === "linux" ? "eth0" : process.platform === "win32" ? "Ethernet" : "en0";

const help = `
Each finding has a state:
  wrong    keeps plexo from working here
  note     matters under the conditions that it names
  unseen   cannot be checked from here
  ok       the check passed
doctor exits with 1 if something is wrong, else with 0.

It checks Node, the clock, network interfaces, multicast, ports (also those
of a mesh), PLEXO_KEY, the limit of open files and receive buffers. To test
multicast it sends a message to a test group: on the loopback interface, or on
the one given by --interface. It does not read the firewall's rules, but prints
the commands that open the ports of mesh://, multicast:// and each --port.

On a terminal it prints text. With --json, or in a pipe, each finding is a line
of JSON with check, state, text and, where there are any, evidence, remedy, the
commands of the remedy, and details.

Examples:
  npx plexo doctor
  npx plexo doctor --interface ${interfaceName}
  npx plexo doctor --port 5580 --json`;
