/** The CPU time of a publisher, a subscriber and their server, at a steady rate and in bursts. */
import { readdirSync, readFileSync } from "node:fs";
import type { Section, Target } from "../report.ts";
import { sideBySide } from "../side-by-side.ts";
import type { Library, Load } from "./job.ts";
import { Programs } from "./programs.ts";

export interface Entrant {
  readonly library: Library;
  readonly url: string;
  /** Only Linux shows the CPU time of the server. */
  readonly serverPid?: number | undefined;
}

export interface Comparison {
  readonly entrants: readonly Entrant[];
  readonly titles: Readonly<Record<keyof typeof loads, string>>;
  readonly targets: readonly Target[];
}

interface Running extends Entrant {
  readonly programs: Programs;
}

const loads = {
  bursts: { burstCount: 20, burstLength: 1_000, pauseMs: 15 },
  steady: { burstCount: 600, burstLength: 1, pauseMs: 1 },
} as const;
/** Code that runs once for each write or read needs thousands of them to be compiled. */
const warmUp: Load = { burstCount: 5_000, burstLength: 10, pauseMs: 1 };
const noLoad: Load = { burstCount: 0, burstLength: 0, pauseMs: 0 };

export async function cpuTimeSections(
  { entrants, titles, targets }: Comparison,
  rounds: number,
  scale: number,
): Promise<Section[]> {
  const scaled = (load: Load): Load => ({
    ...load,
    burstCount: Math.ceil(load.burstCount * scale),
  });
  const all = entrants.map((entrant): Running => ({ ...entrant, programs: new Programs() }));
  try {
    for (const { library, url, programs } of all) {
      for (const role of ["subscriber", "publisher"] as const)
        await programs.start({ library, role, url, subscriberCount: 1 });
    }
    await Promise.all(all.map((each) => measure(each, scaled(warmUp))));
    const sections: Section[] = [];
    for (const pace of ["steady", "bursts"] as const) {
      const load = scaled(loads[pace]);
      const rivals = all.map((each) => ({ name: each.library, run: () => measure(each, load) }));
      sections.push({
        title: titles[pace],
        how: `Publisher, subscriber and nats-server together. The publisher sends ${load.burstLength} at once, and pauses for ${load.pauseMs} ms.`,
        unit: "µs of CPU time per message",
        higherIsBetter: false,
        figures: await sideBySide(rivals, rounds),
        targets,
      });
    }
    return sections;
  } finally {
    for (const { programs } of all) programs[Symbol.dispose]();
  }
}

/** A mesh of its own, on the loopback interface. */
export function meshUrl(number: number): string {
  return `mesh://bench${number}?interface=127.0.0.1&port=0`;
}

/** Returns the microseconds of CPU time for each message. */
async function measure(running: Running, load: Load): Promise<number> {
  const beforeUs = await cpuUsAfter(running, noLoad);
  return ((await cpuUsAfter(running, load)) - beforeUs) / (load.burstCount * load.burstLength);
}

async function cpuUsAfter({ programs, serverPid }: Running, load: Load): Promise<number> {
  const timesUs = await programs.run(load);
  if (serverPid !== undefined) timesUs.push(...threadTimesUsOf(serverPid));
  return timesUs.reduce((sum, each) => sum + each);
}

/** The total of a process, in `stat`, has steps of 10 ms. */
export function threadTimesUsOf(pid: number): number[] {
  return readdirSync(`/proc/${pid}/task`).map((thread) => {
    const [runNs] = readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8").split(" ");
    return Number(runNs) / 1_000;
  });
}
