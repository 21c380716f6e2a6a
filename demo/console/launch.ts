/** Starts the programs of the brewery and `plexo serve`, stages the faults, and ends them together. */
import { type ChildProcess, fork } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { parseArgs } from "node:util";
import { interruption } from "../launch/interruption.ts";
import { breweryVia } from "../launch/meeting.ts";
import { choosePort, startServer } from "./server.ts";

const usage = `Usage: npm start "--" [options]
       node build/demo/main.js --console [options]

Starts a simulated brewery, and shows it in a browser until Ctrl-C.

  --no-open            only print the console's URL
  --port PORT          the console's port
  --via URL            a mesh, multicast or NATS (default: ${breweryVia})
  --kill-after SECONDS when the program "shed" is killed (default: 45); SIGUSR2 kills it at once
  --no-console         run only the brewery
  --help               print this`;

const names = [
  "cooling",
  "alerts",
  "logs",
  "office",
  "panel",
  "cellar",
  "probe",
  "shed",
  "brewhouse",
];
const [firstOutageMs, outageIntervalMs] = [10_000, 60_000];
/** How long a program may take to close. */
const graceMs = 5_000;

/** Runs until a signal. Returns the exit status: 1 if a program failed, 2 for wrong options. */
export async function runBrewery(args: readonly string[]): Promise<number> {
  let options: Options;
  try {
    options = readOptions(args);
  } catch (cause) {
    if (!(cause instanceof TypeError)) throw cause;
    console.error(`${cause.message}\n\n${usage}`);
    return 2;
  }
  if (options.help) {
    console.log(usage);
    return 0;
  }
  const port = options["no-console"] ? undefined : (options.port ?? (await choosePort()));
  const ending = interruption();
  const folder = mkdtempSync(join(tmpdir(), "plexo-brewery-"));
  const { via } = options;
  const children = new Map(names.map((name) => [name, startProgram(name, via, folder)]));
  if (port !== undefined)
    children.set(
      "plexo serve",
      startServer({ via, port, folder, opensBrowser: !options["no-open"] }),
    );
  const signalAll = (signal: NodeJS.Signals): void => {
    for (const child of children.values()) child.kill(signal);
  };
  process.once("exit", () => {
    signalAll("SIGKILL");
    // Windows releases the files of a process a moment after its end.
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  });
  ending.signal.addEventListener("abort", () => {
    signalAll("SIGTERM");
    setTimeout(() => signalAll("SIGKILL"), graceMs).unref();
  });

  console.log(`A brewery of ${names.length} programs runs on this machine. Ctrl-C ends it.`);
  if (!options["no-console"]) console.log("If no browser opens, use the console's URL below.");
  void stageFaults(children, options.killAfterMs);

  let status = 0;
  const watch = async ([name, child]: [string, ChildProcess]): Promise<void> => {
    const how = await endOf(child);
    if (child.killed || ending.signal.aborted) return;
    // Ctrl-C or a closed terminal may end a child before this process has handled the same signal.
    if (
      !["exit status 0", "exit status 129", "exit status 130", "SIGHUP", "SIGINT"].includes(how)
    ) {
      console.error(`${name} failed (${how})`);
      status = 1;
    }
    ending.abort();
  };
  await Promise.all([...children].map(watch));
  return status;
}

/** The times count from the moment at which all programs and the console run. */
async function stageFaults(
  children: ReadonlyMap<string, ChildProcess>,
  killAfterMs: number,
): Promise<void> {
  const killShed = (): void => {
    if (children.get("shed")?.kill("SIGKILL"))
      console.log('Killed "shed" on purpose: the values of tank D become stale.');
  };
  const disconnectProbe = (): void => {
    // Sending fails only if the probe has ended, which the launcher reports anyway.
    children.get("probe")?.send("drop out", () => {});
    setTimeout(disconnectProbe, outageIntervalMs).unref();
  };
  process.on("SIGUSR2", killShed);
  await Promise.all([...children.values()].map(readinessOf));
  setTimeout(killShed, killAfterMs).unref();
  setTimeout(disconnectProbe, firstOutageMs).unref();
}

type Options = ReturnType<typeof readOptions>;

function readOptions(args: readonly string[]) {
  const { values } = parseArgs({
    args: [...args],
    options: {
      console: { type: "boolean" },
      "no-console": { type: "boolean" },
      "no-open": { type: "boolean" },
      port: { type: "string" },
      via: { type: "string", default: breweryVia },
      "kill-after": { type: "string", default: "45" },
      help: { type: "boolean" },
    },
  });
  if (!/^(?:mesh|multicast|nats):/.test(values.via)) {
    throw new TypeError(`--via ${values.via} is none of: mesh://…, multicast://…, nats://…`);
  }
  if (!/^\d{1,6}(?:\.\d+)?$/.test(values["kill-after"])) {
    throw new TypeError(`--kill-after ${values["kill-after"]} is not a number from 0 to 999999`);
  }
  return { ...values, killAfterMs: Number(values["kill-after"]) * 1000 };
}

/** A program gets its URL, and a directory for its files. */
function startProgram(name: string, via: string, folder: string): ChildProcess {
  return fork(new URL(`./programs/${name}.js`, import.meta.url), [via, join(folder, name)], {
    stdio: ["ignore", "ignore", "inherit", "ipc"],
    execArgv: [],
  });
}

/** A program sends a message when it is ready, and the server prints its URL. */
function readinessOf(child: ChildProcess): Promise<unknown> {
  return new Promise((resolve) => {
    child.once("message", resolve);
    child.stdout?.once("data", resolve);
  });
}

function endOf(child: ChildProcess): Promise<string> {
  return new Promise((resolve) => {
    child.once("error", (cause) => resolve(cause.message));
    child.once("exit", (code, signal) => resolve(signal ?? `exit status ${code}`));
  });
}
