/**
 * The demo: starts programs that know nothing of each other but the types of their messages. One of
 * them comes and goes midway, and a controller is killed and restarted. At the end, what was received
 * is compared with what was sent.
 */
import { rmSync } from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { constants, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import process from "node:process";
import { audit } from "./accounts/audit.ts";
import { countLines, sizeOf } from "./accounts/log.ts";
import { runBrewery } from "./console/launch.ts";
import { interruption } from "./launch/interruption.ts";
import { type Meeting, onNetwork } from "./launch/meeting.ts";
import { Mesh, takesSockets } from "./launch/mesh.ts";
import { type DemoOptions, readOptions, usage } from "./launch/options.ts";
import { type Cast, play } from "./launch/play.ts";
import { ProgramFailure } from "./launch/program.ts";
import { hasSurvived } from "./launch/restart.ts";
import { type Role, Stage } from "./launch/stage.ts";
import { findSensors, type SensorsHere } from "./sensors/here.ts";
import { headingOf } from "./view/heading.ts";
import { type Line, lineText, showsColours } from "./view/line.ts";
import { showCursor } from "./view/live-screen.ts";
import { summaryOf, survivalLine } from "./view/summary.ts";

const args = process.argv.slice(2);
process.exitCode = args.includes("--console") ? await runBrewery(args) : await main();

/**
 * Runs the demo. Returns the exit status: 0 if nothing was lost, 1 otherwise, 2 if the options are
 * wrong, or 128 plus the number of a signal that ended a program before it was ready.
 */
async function main(): Promise<number> {
  let options: DemoOptions;
  try {
    options = readOptions(args);
  } catch (cause) {
    // `parseArgs` throws a TypeError for unknown options.
    if (!(cause instanceof TypeError)) throw cause;
    console.error(`${cause.message}\n\n${usage}`);
    return 2;
  }
  if (options.help) {
    console.log(usage);
    return 0;
  }
  const interrupting = interruption();
  try {
    return (await run(options, interrupting)) ? 0 : 1;
  } catch (cause) {
    if (!(cause instanceof ProgramFailure)) throw cause;
    // A Ctrl-C also reaches the watcher, which has the terminal, and ends it if it is still starting.
    if (interrupting.signal.aborted && cause.signal !== undefined && cause.signal !== "SIGKILL") {
      return 128 + constants.signals[cause.signal];
    }
    console.error(cause.message);
    return 1;
  }
}

/**
 * Runs the programs and checks the result. Returns true if nothing was lost.
 * @throws {ProgramFailure} (rejects) if a program fails or is too slow; all others are killed then.
 */
async function run(
  { forever, via, log }: DemoOptions,
  interrupting: AbortController,
): Promise<boolean> {
  const folder = await mkdtemp(join(tmpdir(), "plexo-demo-"));
  // Whenever this process ends, it removes its files and kills its programs.
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
  const path = log === undefined ? join(folder, "messages.ndjson") : resolve(log);
  const sizeBefore = await sizeOf(path);
  const here = await findSensors();
  const cast = castOf(here, path, join(folder, "state"));
  const meeting = await meetingFor(cast, { folder, via });
  print(headingOf(cast, here, meeting, { forever }));

  const stage = new Stage({ meeting, folder, unread: () => interrupting.abort() });
  process.prependOnceListener("exit", () => stage.clear());
  try {
    const { tallies, ledgers, survival } = await play(stage, cast, {
      forever,
      interrupted: interrupting.signal,
    });
    const lines = await countLines(path, sizeBefore);
    const audited = audit(tallies, ledgers, { path, lines });
    const setPoint = survival === undefined ? [] : [survivalLine(survival)];
    print([[], ...summaryOf(audited), ...setPoint, [logText(lines, log)]]);
    return audited.complaints.length === 0 && (survival === undefined || hasSurvived(survival));
  } finally {
    stage.clear();
    // The watcher hides the cursor, and may have ended without showing it again.
    if (process.stdout.isTTY) process.stdout.write(showCursor);
  }
}

function castOf(here: SensorsHere, log: string, store: string): Cast {
  return {
    sensors: [
      role("load", "sensor-load"),
      ...(here.network ? [role("network", "sensor-network")] : []),
      ...(here.temperature ? [role("temperature", "sensor-temperature")] : []),
    ],
    guest: role("memory", "sensor-memory"),
    controller: { ...role("controller", "controller"), args: ["--store", store] },
    derivers: [role("alerts", "alerts")],
    observers: [
      { ...role("logger", "logger"), args: ["--log", log] },
      { ...role("watcher", "watcher"), shows: true },
    ],
  };
}

function role(name: string, file: string): Role {
  return { name, file: new URL(`./${file}.js`, import.meta.url) };
}

async function meetingFor(
  { sensors, guest, controller, derivers, observers }: Cast,
  { folder, via }: { readonly folder: string } & Pick<DemoOptions, "via">,
): Promise<Meeting> {
  if (via !== "ipc" && via !== "tcp") return onNetwork(via);
  const names = [...sensors, guest, controller, ...derivers, ...observers].map(({ name }) => name);
  return via === "tcp" || !takesSockets(folder)
    ? await Mesh.atPorts(names)
    : Mesh.atPaths(names, folder);
}

function logText(lines: number, log: string | undefined): string {
  if (log !== undefined) return `${log} has ${lines} new lines.`;
  return `The logger has written ${lines} lines; --log FILE keeps them.`;
}

function print(lines: readonly Line[]): void {
  const options = { colours: showsColours(process.stdout), columns: Number.POSITIVE_INFINITY };
  for (const line of lines) console.log(lineText(line, options));
}
