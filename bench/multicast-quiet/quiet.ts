/** Measures what idle programs that share a state cost, and how long `plexo ls` takes among them. */
import { execFile } from "node:child_process";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { freePort } from "../../test/support/free-port.ts";
import type { Section } from "../report.ts";
import { type Figure, summary } from "../side-by-side.ts";
import { EndProcess } from "../wire/end-process.ts";
import { countPackets } from "./count-packets.ts";
import { type QuietJob, urlOf } from "./job.ts";

interface Times {
  /** The time between the last start and the count. */
  readonly settleMs: number;
  readonly countMs: number;
}

export interface QuietOptions extends Times {
  /** How often `plexo ls` runs. */
  readonly rounds: number;
}

const idleCount = 10;
const listedCount = 40;
/** How many of the further programs start together. */
const batchCount = 5;
const patienceMs = 300_000;
/** Long enough for the SPMs that follow a program's start, or a run of `ls`. */
const pauseMs = 2_000;

const end = [process.execPath, fileURLToPath(new URL("./end.js", import.meta.url))] as const;
const command = fileURLToPath(new URL("../../../dist/cli/main.js", import.meta.url));
const [ours, bare] = ["plexo", "bare UDP"];

export async function quietSections(made: string, options: QuietOptions): Promise<Section[]> {
  const port = await freePort();
  const barePort = port + 1;
  const programs: EndProcess[] = [];
  const barePrograms: EndProcess[] = [];
  try {
    for (let index = 0; index < idleCount; index++) {
      await start(programs, { role: "plexo", port, index });
      await start(barePrograms, { role: "bare", port: barePort, index });
    }
    await sleep(options.settleMs);
    const costs = await Promise.all([
      measure(ours, programs, port, options),
      measure(bare, barePrograms, barePort, options),
    ]);
    await Promise.all(barePrograms.map((program) => program.kill()));
    while (programs.length < listedCount) {
      const indexes = Array.from({ length: batchCount }, (_, offset) => programs.length + offset);
      await Promise.all(indexes.map((index) => start(programs, { role: "plexo", port, index })));
    }
    return [...costSections(made, costs, options), await lsSection(made, port, options)];
  } finally {
    await Promise.all([...programs, ...barePrograms].map((program) => program.kill()));
  }
}

async function start(programs: EndProcess[], job: QuietJob): Promise<void> {
  const program = new EndProcess(`${job.role} ${job.index}`, end, job, patienceMs);
  programs.push(program);
  await program.next("subscribed");
}

interface Cost {
  readonly packets: Figure;
  readonly cpu: Figure;
}

async function measure(
  name: string,
  programs: readonly EndProcess[],
  port: number,
  { countMs }: Times,
): Promise<Cost> {
  const cpuNs = (): Promise<number[]> => Promise.all(programs.map(cpuNsOf));
  // The first report compiles the code that makes it.
  await cpuNs();
  const before = await cpuNs();
  const traffic = await countPackets(port, countMs);
  const after = await cpuNs();
  const seconds = countMs / 1_000;
  const packets = traffic.map((each) => each / seconds);
  const cpuMs = after.map((ns, index) => (ns - (before[index] ?? 0)) / 1e6 / seconds);
  return { packets: summary(name, packets), cpu: summary(name, cpuMs) };
}

async function cpuNsOf(program: EndProcess): Promise<number> {
  program.begin();
  return (await program.next("done")).elapsedNs;
}

function costSections(made: string, costs: readonly Cost[], times: Times): Section[] {
  const how = `${made} Each of ${idleCount} processes publishes one key of a kept type and subscribes to all keys. At the same time, each of ${idleCount} bare Node.js processes sends one UDP packet a second to a group and receives the packets of all. Measured for ${times.countMs / 1_000} s from ${times.settleMs / 1_000} s after the last start. The range is that of the processes.`;
  const section = (what: keyof Cost, title: string, unit: string, ratio: number): Section => ({
    title: `Multicast, idle programs with a state, ${title}`,
    how,
    unit,
    higherIsBetter: false,
    figures: new Map(costs.map((cost) => [cost[what].name, cost[what]])),
    targets: [{ ours, rival: bare, ratio }],
  });
  return [section("packets", "packets", "packets/s", 3), section("cpu", "CPU time", "ms/s", 5)];
}

async function lsSection(made: string, port: number, { rounds }: QuietOptions): Promise<Section> {
  const times: number[] = [];
  for (let round = 0; round < rounds; round++) {
    await sleep(pauseMs);
    times.push(await lsMs(port));
  }
  const name = `${listedCount} programs`;
  return {
    title: "Multicast, plexo ls",
    how: `${made} ${rounds} rounds. From the start of the command to its exit, while ${listedCount} processes on the same machine share a state. Each run lists all of them. The target is 1,500 ms.`,
    unit: "ms",
    higherIsBetter: false,
    figures: new Map([[name, summary(name, times)]]),
    targets: [],
  };
}

/** @throws {Error} if the command does not list every program as a sender. */
async function lsMs(port: number): Promise<number> {
  const startedMs = performance.now();
  const args = [command, "ls", "--json", "--via", urlOf(port)];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args);
  const elapsedMs = performance.now() - startedMs;
  const listed = new Set(stdout.match(/"sensor \d+"/g));
  if (listed.size === listedCount) return elapsedMs;
  throw new Error(`plexo ls listed ${listed.size} of ${listedCount} programs: ${stderr}`);
}
