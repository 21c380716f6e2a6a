/** Measures what programs say to each other about kept values while no value changes. */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { freePort } from "../../test/support/free-port.ts";
import { NatsServer } from "../../test/support/nats-server.ts";
import { count, type Traffic } from "../multicast/at-rest.ts";
import type { Section } from "../report.ts";
import { summary } from "../side-by-side.ts";
import { EndProcess } from "../wire/end-process.ts";
import { type CrowdJob, valuesEach } from "./job.ts";
import { throughPort } from "./through-port.ts";

type Network = Pick<CrowdJob, "transport" | "port" | "programs">;

export interface TrafficTimes {
  /** The time until programs have connected, and said what they say only at the beginning. */
  readonly settleMs: number;
  readonly countMs: number;
  readonly counts: number;
}

const command = [process.execPath, fileURLToPath(new URL("./end.js", import.meta.url))] as const;
const programsPerProcess = 25;
/** A hundred programs that begin to follow at once keep two processors busy for long. */
const patienceMs = 300_000;

/** @param natsServer The program. */
export async function trafficSections(
  made: string,
  sizes: readonly number[],
  times: TrafficTimes,
  natsServer: string,
): Promise<readonly Section[]> {
  const servers = await Promise.all(sizes.map(() => NatsServer.start(natsServer)));
  const withOwnPorts = (transport: Network["transport"]): Promise<Network[]> =>
    Promise.all(sizes.map(async (programs) => ({ transport, port: await freePort(), programs })));
  const networks: readonly Network[] = [
    { transport: "pair", port: await freePort(), programs: 2 },
    ...(await withOwnPorts("pub/sub")),
    ...servers.map(({ port }, index) => {
      return { transport: "NATS", port, programs: sizes[index] ?? 0 } as const;
    }),
    ...(await withOwnPorts("multicast")),
  ];
  const counted = new Map<string, readonly Traffic[]>();
  try {
    // One transport after the other, so that no crowd delays another one.
    for (const transport of new Set(networks.map((network) => network.transport))) {
      await measure(networks.filter((network) => network.transport === transport));
    }
  } finally {
    await Promise.all(servers.map((server) => server[Symbol.asyncDispose]()));
  }
  return (["packets", "bytes"] as const).map((unit) => ({
    title: `Kept values at rest, ${unit}`,
    how: `${made} What one program sends and receives in a network where each keeps ${valuesEach} values of one type, while no value changes and nobody follows them, or all do. Counted ${times.counts} times for ${times.countMs / 1_000} s, with what the transport says anyway. Up to ${programsPerProcess} programs share a process. With pub/sub each is connected with all others.${unit === "bytes" ? " Including TCP or UDP headers, and IP headers." : " Without TCP acknowledgements."}`,
    unit: `${unit}/s`,
    higherIsBetter: false,
    figures: new Map(
      [...counted].map(([name, traffic]) => {
        const perSecond = traffic.map((each) => (each[unit] * 1_000) / times.countMs);
        return [name, summary(name, perSecond)];
      }),
    ),
    targets: [],
  }));

  async function measure(some: readonly Network[]): Promise<void> {
    const crowds = some.map((network) => ({ network, ends: start(network) }));
    const ends = crowds.flatMap((crowd) => crowd.ends);
    try {
      await Promise.all(ends.map((end) => end.next("listening")));
      await countAll(some, () => "nobody follows");
      for (const end of ends) end.begin();
      const learning = new Set<Network>();
      for (const crowd of crowds) {
        const reports = await Promise.all(crowd.ends.map((end) => end.next("subscribed")));
        if (reports.some(({ missing = 0 }) => missing > 0)) learning.add(crowd.network);
      }
      await countAll(some, (network) =>
        learning.has(network) ? "all follow, and still learn" : "all follow",
      );
      if (!ends.every(({ isRunning }) => isRunning)) throw new Error("a program has ended early");
    } finally {
      await Promise.all(ends.map((end) => end.kill()));
    }
  }

  async function countAll(
    some: readonly Network[],
    stateOf: (network: Network) => string,
  ): Promise<void> {
    await sleep(times.settleMs);
    const nameOf = (network: Network): string =>
      `${network.transport}, ${network.programs} programs, ${stateOf(network)}`;
    const all = await Promise.all(
      some.map(async (network) => {
        const traffic: Traffic[] = [];
        while (traffic.length < times.counts) traffic.push(await ofOne(network, times.countMs));
        return [nameOf(network), traffic] as const;
      }),
    );
    for (const [name, traffic] of all) counted.set(name, traffic);
  }
}

function start(network: Network): readonly EndProcess[] {
  const ends: EndProcess[] = [];
  for (let from = 0; from < network.programs; from += programsPerProcess) {
    const to = Math.min(from + programsPerProcess, network.programs);
    const job: CrowdJob = { ...network, from, to };
    ends.push(new EndProcess(`${network.transport} ${from}`, command, job, patienceMs));
  }
  return ends;
}

/** Counts what one program sends and receives. */
async function ofOne({ transport, port, programs }: Network, countMs: number): Promise<Traffic> {
  // One sends each packet, and all others receive it.
  if (transport === "multicast") return sum(await count(port, countMs));
  const before = await throughPort(port);
  await sleep(countMs);
  const after = await throughPort(port);
  // Without a server, one program has sent each packet and another one has received it.
  const share = (transport === "NATS" ? 1 : 2) / programs;
  return {
    packets: (after.packets - before.packets) * share,
    bytes: (after.bytes - before.bytes) * share,
  };
}

function sum(traffic: readonly Traffic[]): Traffic {
  return {
    packets: traffic.reduce((all, { packets }) => all + packets, 0),
    bytes: traffic.reduce((all, { bytes }) => all + bytes, 0),
  };
}
