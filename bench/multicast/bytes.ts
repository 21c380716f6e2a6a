/**
 * The bytes that the quickstart's message puts on a network: over multicast, on a mesh and through
 * NATS. Each program has a host of its own, which is a network namespace. Needs root.
 */
import { spawn } from "node:child_process";
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { type Host, Lan } from "../../test/services/interop/epgm/lan.ts";
import { endWithUs } from "../../test/support/end-with-us.ts";
import { setUpNatsServer } from "../../test/support/set-up/nats-server.ts";
import type { Library, Load } from "../quickstart/job.ts";
import { Programs } from "../quickstart/programs.ts";
import type { Section } from "../report.ts";
import { type Figure, summary } from "../side-by-side.ts";
import { bytesTitleOf, type Pace, paces, subscriberCounts } from "./table.ts";

interface Entrant {
  readonly name: string;
  readonly library: Library;
  /** How long after its start the publisher sends more than usual. */
  readonly settleMs?: number;
  urlOf(host: Host, server: Host): string;
}

const entrants: readonly Entrant[] = [
  {
    name: "plexo, multicast",
    library: "plexo",
    // Until any pyplexo node would have sent a heartbeat, messages also go out in its form.
    settleMs: 30_000,
    urlOf: ({ address }) => `multicast://239.255.0.0/16:5560?open&interface=${address}`,
  },
  {
    name: "plexo, mesh",
    library: "plexo",
    urlOf: ({ address }) => `mesh://bench?open&interface=${address}`,
  },
  { name: "nats.js", library: "nats.js", urlOf: (_, { address }) => `nats://${address}:4222` },
];

const loads: Readonly<Record<Pace, Load>> = {
  steady: { burstCount: 300, burstLength: 1, pauseMs: 10 },
  "in bursts": { burstCount: 5, burstLength: 1_000, pauseMs: 100 },
};

export async function bytesSections(made: string, rounds: number): Promise<Section[]> {
  const sections: Section[] = [];
  for (const subscriberCount of subscriberCounts) {
    const results: Record<Pace, Figure>[] = [];
    for (const entrant of entrants) results.push(await measure(entrant, subscriberCount, rounds));
    for (const pace of paces) {
      const { burstLength, pauseMs } = loads[pace];
      sections.push({
        title: bytesTitleOf(pace, subscriberCount),
        how: `${made} What all hosts send, with Ethernet headers. The publisher sends ${burstLength} at once, and pauses for ${pauseMs} ms.`,
        unit: "bytes per message",
        higherIsBetter: false,
        figures: new Map(results.map((each) => [each[pace].name, each[pace]])),
        targets: ["plexo, mesh", "nats.js"].map((rival) => ({ ours: "plexo, multicast", rival })),
      });
    }
  }
  return sections;
}

/** Each entrant has a new network, so that no traffic of another is counted. */
async function measure(
  entrant: Entrant,
  subscriberCount: number,
  rounds: number,
): Promise<Record<Pace, Figure>> {
  const { name, library, settleMs = 0 } = entrant;
  const subscribers = Array.from({ length: subscriberCount }, (_, index) => `subscriber${index}`);
  await using lan = await Lan.open({ near: ["server", ...subscribers, "publisher"] });
  // With segmentation offload, an interface would count one header for many TCP segments.
  for (const host of lan.hosts) await host.ip("link", "set", "eth0", "gso_max_segs", "1");
  const server = lan.host("server");
  using _ = library === "nats.js" ? await startNatsServer(server) : undefined;
  using programs = new Programs();
  for (const host of [...subscribers, "publisher"].map((each) => lan.host(each))) {
    const role = host.name === "publisher" ? "publisher" : "subscriber";
    const url = entrant.urlOf(host, server);
    const node = host.command([process.execPath]);
    await programs.start({ library, role, url, subscriberCount }, node);
  }
  const figureOf = async (load: Load): Promise<Figure> => {
    const figures: number[] = [];
    for (let round = 0; round < rounds; round++) {
      const before = await sentBytesOf(lan);
      await programs.run(load);
      figures.push(((await sentBytesOf(lan)) - before) / (load.burstCount * load.burstLength));
    }
    return summary(name, figures);
  };
  await sleep(settleMs);
  await programs.run(loads.steady);
  return { steady: await figureOf(loads.steady), "in bursts": await figureOf(loads["in bursts"]) };
}

/** The sum of the kernel's counters on all hosts. */
async function sentBytesOf({ hosts }: Lan): Promise<number> {
  const counts = hosts.map(async (host) => {
    const text = await host.ip("-json", "-statistics", "link", "show", "eth0");
    // "as": this is the output of iproute2 for one interface.
    const [{ stats64 }] = JSON.parse(text) as [{ stats64: { tx: { bytes: number } } }];
    return stats64.tx.bytes;
  });
  return (await Promise.all(counts)).reduce((sum, each) => sum + each);
}

async function startNatsServer(host: Host): Promise<Disposable> {
  const [file, ...args] = host.command([(await setUpNatsServer()).file, "--addr", host.address]);
  const child = spawn(file, args, { stdio: ["ignore", "ignore", "pipe"] });
  endWithUs(child);
  for await (const line of createInterface({ input: child.stderr })) {
    if (line.includes("Server is ready")) return { [Symbol.dispose]: () => void child.kill() };
  }
  throw new Error("nats-server ended before it was ready");
}
