/** Measures networks while nobody looks at them, and while somebody does. */
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "../../test/support/free-port.ts";
import type { Section } from "../report.ts";
import { summary } from "../side-by-side.ts";
import type { ProgramsJob, Transport } from "./job.ts";
import { type Cost, type Look, RunningNetwork } from "./running-network.ts";

export interface WatchedTimes {
  /** The time from the last address of a type on, and after somebody has begun to look. */
  readonly settleMs: number;
  readonly countMs: number;
  readonly counts: number;
  readonly looks: number;
}

interface Crowd {
  readonly transport: Transport;
  readonly programs: number;
  readonly visibility: ProgramsJob["visibility"];
}

/** @param sizes How many programs there are in each network. */
export async function watchedSections(
  made: string,
  sizes: readonly number[],
  times: WatchedTimes,
): Promise<readonly Section[]> {
  const looks = new Map<string, readonly Look[]>();
  const costs = new Map<string, readonly Cost[]>();
  for (const programs of sizes) {
    for (const transport of ["multicast", "pub/sub"] as const) {
      // One after the other: on one machine, all programs of a multicast network hear every packet.
      for (const visibility of ["hidden", "full"] as const) {
        await measure({ transport, programs, visibility });
      }
    }
  }
  const crowd = `Each program is a process with five types. It sends one of them once a second, and listens to one of another program. With pub/sub, each is connected to all others; with multicast, all types had their addresses before.`;
  const cost = `${made} ${crowd} Counted ${times.counts} times for ${times.countMs / 1_000} s, including all ordinary traffic. Hidden programs have \`visibility: "hidden"\`.`;
  const costSection = (title: string, unit: string, more: string, key: keyof Cost): Section => ({
    title: `A network that is looked at, ${title}`,
    how: `${cost} ${more}`,
    unit,
    higherIsBetter: false,
    figures: figuresOf(costs, (each) => each[key]),
    targets: [],
  });
  return [
    {
      title: "A network that is looked at, until the list is complete",
      how: `${made} ${crowd} A new process opens its transport and looks with \`Network\`, ${times.looks} times; starting the process does not count.`,
      unit: "ms",
      higherIsBetter: false,
      figures: figuresOf(looks, ({ listMs }) => listMs),
      targets: [],
    },
    costSection("packets", "packets/s", sharedHow("Without TCP acknowledgements."), "packets"),
    costSection(
      "bytes",
      "bytes/s",
      sharedHow("Including TCP or UDP headers, and IP headers."),
      "bytes",
    ),
    costSection("processor time", "µs/s", "The time of each program.", "cpuUs"),
  ];

  async function measure({ transport, programs, visibility }: Crowd): Promise<void> {
    const place = { transport, port: await freePort(), programs, isMesh: true };
    await using network = await RunningNetwork.start(place, visibility);
    const name = `${transport}, ${programs} programs`;
    await sleep(times.settleMs);
    const isHidden = visibility === "hidden";
    costs.set(`${name}, ${isHidden ? "hidden" : "nobody looks"}`, await costsOf(network));
    if (isHidden) return;
    const all: Look[] = [];
    while (all.length < times.looks) {
      await network.lookAway();
      all.push(await network.look());
    }
    looks.set(name, all);
    await sleep(times.settleMs);
    costs.set(`${name}, one looks`, await costsOf(network));
  }

  async function costsOf(network: RunningNetwork): Promise<readonly Cost[]> {
    const all: Cost[] = [];
    while (all.length < times.counts) all.push(await network.cost(times.countMs));
    return all;
  }
}

function sharedHow(headers: string): string {
  return `The traffic of the whole network, each packet once, divided by the number of programs. ${headers}`;
}

/** How long it takes until somebody knows a thousand programs, and to read what they use. */
export async function crowdSections(
  made: string,
  programs: number,
  looks: number,
): Promise<readonly Section[]> {
  const place = { transport: "pub/sub", port: await freePort(), programs, isMesh: false } as const;
  const processes = 4;
  await using network = await RunningNetwork.start(place, "full", Math.ceil(programs / processes));
  const all: Look[] = [];
  while (all.length < looks) {
    await network.lookAway();
    all.push(await network.look());
  }
  const figures = new Map([
    ["until the list is complete", all.map(({ listMs }) => listMs)],
    ["to read `types` for the first time", all.map(({ readMs }) => readMs)],
  ]);
  return [
    {
      title: `A network that is looked at, ${programs.toLocaleString("en")} programs`,
      how: `${made} Simulated: ${programs.toLocaleString("en")} plexuses with five types each, in ${processes} processes on the machine of the program that looks. Each publishes at its own address, and only that program connects to it. ${looks} times, each in a new process.`,
      unit: "ms",
      higherIsBetter: false,
      figures: figuresOf(figures, (each) => each),
      targets: [],
    },
  ];
}

function figuresOf<T>(
  measured: ReadonlyMap<string, readonly T[]>,
  read: (each: T) => number,
): Section["figures"] {
  return new Map([...measured].map(([name, all]) => [name, summary(name, all.map(read))]));
}
