/** The CPU time of the README's message: JSON that zod validates, between two programs on a mesh. */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import process from "node:process";
import { freePort } from "../test/support/free-port.ts";
import type { Peers } from "./peers.ts";
import { type Job, type Library, type Load, libraries } from "./quickstart/job.ts";
import { quickstartTitles } from "./quickstart/table.ts";
import type { Section } from "./report.ts";
import { sideBySide } from "./side-by-side.ts";

/** The processes of one library. They run for all rounds, so that their code stays compiled. */
interface Programs {
  readonly name: Library;
  readonly children: ChildProcess[];
  readonly serverPid: number | undefined;
}

const loads = {
  bursts: { burstCount: 20, burstLength: 1_000, pauseMs: 15 },
  steady: { burstCount: 600, burstLength: 1, pauseMs: 1 },
} as const;
/** Code that runs once for each write or read needs thousands of them to be compiled. */
const warmUp: Load = { burstCount: 5_000, burstLength: 10, pauseMs: 1 };
const noLoad: Load = { burstCount: 0, burstLength: 0, pauseMs: 0 };
const replyMsMax = 60_000;

export async function quickstartSections(
  { natsServer }: Peers,
  rounds: number,
  scale: number,
): Promise<Section[]> {
  const scaled = (load: Load): Load => ({
    ...load,
    burstCount: Math.ceil(load.burstCount * scale),
  });
  const all: Programs[] = [];
  try {
    for (const name of libraries) {
      // Only Linux shows the CPU time of the server.
      const server = name === "nats.js" && process.platform === "linux" ? natsServer : undefined;
      if (name === "nats.js" && server === undefined) continue;
      const programs = { name, children: [], serverPid: server?.pid };
      all.push(programs);
      await start(programs, server?.port ?? (await freePort()));
    }
    await Promise.all(all.map((programs) => measure(programs, scaled(warmUp))));
    const sections: Section[] = [];
    for (const pace of ["steady", "bursts"] as const) {
      const load = scaled(loads[pace]);
      const rivals = all.map((each) => ({ name: each.name, run: () => measure(each, load) }));
      sections.push({
        title: quickstartTitles[pace],
        how: `Publisher, subscriber and nats-server together. The publisher sends ${load.burstLength} at once, and pauses for ${load.pauseMs} ms.`,
        unit: "µs of CPU time per message",
        higherIsBetter: false,
        figures: await sideBySide(rivals, rounds),
        targets: [
          { ours: "plexo", rival: "bare node:net" },
          { ours: "plexo", rival: "nats.js", ratio: 1 },
          { ours: "plexo, kept", rival: "nats.js", ratio: 1.4 },
          { ours: "plexo, kept, with a state", rival: "nats.js", ratio: 1.4 },
        ],
      });
    }
    return sections;
  } finally {
    for (const child of all.flatMap(({ children }) => children)) child.kill();
  }
}

async function start({ name: library, children }: Programs, port: number): Promise<void> {
  for (const role of ["subscriber", "publisher"] as const) {
    const job: Job = { library, role, port };
    const child = fork(new URL("./quickstart/end.js", import.meta.url), [JSON.stringify(job)]);
    children.push(child);
    await replyOf(child);
  }
}

/** Returns the microseconds of CPU time for each message. */
async function measure(programs: Programs, load: Load): Promise<number> {
  const beforeUs = await cpuUsAfter(programs, noLoad);
  return ((await cpuUsAfter(programs, load)) - beforeUs) / (load.burstCount * load.burstLength);
}

async function cpuUsAfter({ children, serverPid }: Programs, load: Load): Promise<number> {
  for (const child of children) child.send(load);
  const timesUs = await Promise.all(children.map(replyOf));
  if (serverPid !== undefined) timesUs.push(...threadTimesUsOf(serverPid));
  return timesUs.reduce((sum, each) => sum + each);
}

async function replyOf(child: ChildProcess): Promise<number> {
  const reply: unknown[] = await once(child, "message", {
    signal: AbortSignal.timeout(replyMsMax),
  });
  return Number(reply[0]);
}

/** The total of a process, in `stat`, has steps of 10 ms. */
function threadTimesUsOf(pid: number): number[] {
  return readdirSync(`/proc/${pid}/task`).map((thread) => {
    const [runNs] = readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8").split(" ");
    return Number(runNs) / 1_000;
  });
}
