/** What pages and devices cost a server: `plexo/client` on a `ClientServer` and on `plexo serve`, beside Socket.IO. */
import { setTimeout as sleep } from "node:timers/promises";
import { Relay } from "../../test/support/relay.ts";
import type { Section } from "../report.ts";
import { summary } from "../side-by-side.ts";
import { EndProcess } from "./end-process.ts";
import { inChromium } from "./in-chromium.ts";
import { clientServerNames, type RivalName } from "./rivals.ts";
import { type RunningServer, runServer } from "./running-server.ts";
import { clientTitles } from "./table.ts";

const names = [...clientServerNames, "Socket.IO"] as const;

/** `ratio` is the target beside Socket.IO. */
const measures = {
  pageBytes: { unit: "bytes" },
  deviceJoinMs: { unit: "ms of CPU time per device" },
  idleMs: { unit: "ms of CPU time per second", ratio: 1 },
  joinMs: { unit: "ms of CPU time per page", ratio: 1 },
  lateJoinMs: { unit: "ms of CPU time per page" },
  kilobytes: { unit: "kB of heap and buffers" },
  lateKilobytes: { unit: "kB of heap and buffers" },
} as const;
type Measure = keyof typeof measures;
type Run = Partial<Record<Measure, number>> & { readonly name: RivalName };

export async function dashboard(made: string, isQuick: boolean): Promise<Section[]> {
  const inPage = await inChromium(made, isQuick, {
    names,
    ours: clientServerNames,
    titles: clientTitles,
    rateRatio: 5,
    rounds: 3,
  });
  const runs: Run[] = [];
  for (const name of names) runs.push(await runDevices(name, isQuick ? 20 : 200));
  runs.push(...(await runPages(isQuick)));
  const figureOf = (name: RivalName, measure: Measure) =>
    summary(
      name,
      runs.filter((run) => run.name === name).flatMap((run) => run[measure] ?? []),
    );
  // "as": `Object.keys` forgets the type of the keys.
  const sections = (Object.keys(measures) as Measure[]).map((measure) => {
    const { unit, ...target } = measures[measure];
    return {
      title: clientTitles[measure],
      how: made,
      unit,
      higherIsBetter: false,
      figures: new Map(names.map((name) => [name, figureOf(name, measure)])),
      targets: clientServerNames.map((ours) => ({ ours, rival: "Socket.IO", ...target })),
    };
  });
  return [...inPage, ...sections];
}

async function cpuMsOf({ end }: RunningServer, act: () => Promise<unknown>): Promise<number> {
  const beforeMs = await end.call("cpuMs");
  await act();
  return (await end.call("cpuMs")) - beforeMs;
}

/** Counts the bytes that TCP delivers to the page of one device, while each device sends five updates. */
async function runDevices(name: RivalName, count: number): Promise<Run> {
  using clients = new EndProcess();
  using server = await runServer(name);
  const joinMs = await cpuMsOf(server, () => clients.call("joinDevices", name, server.url, count));
  const relay = await Relay.open();
  try {
    let byteCount = 0;
    relay.target = { host: "127.0.0.1", port: Number(new URL(server.url).port) };
    relay.connected = (socket) =>
      socket.on("data", (chunk) => {
        byteCount += chunk.length;
      });
    await clients.call("followDevice", name, `ws://127.0.0.1:${relay.address.port}/`);
    const joinBytes = byteCount;
    await clients.call("updateDevices", 5);
    return { name, deviceJoinMs: joinMs / count, pageBytes: byteCount - joinBytes };
  } finally {
    relay.close();
  }
}

/** A server, and a process with its pages. */
async function startSite(name: RivalName, step: number) {
  const clients = new EndProcess();
  const server = await runServer(name);
  const emptyBytes = await server.end.call("memory");
  let count = 0;
  return {
    name,
    server,
    /** Adds `step` pages at once. @returns The server's CPU time for each. */
    async join(): Promise<number> {
      count += step;
      return (await cpuMsOf(server, () => clients.call("connect", name, server.url, step))) / step;
    },
    kilobytes: async () => ((await server.end.call("memory")) - emptyBytes) / count / 1_000,
    close(): void {
      for (const each of [clients, server]) each[Symbol.dispose]();
    },
  };
}

/** Pages join one server at a time. Then all servers idle together, and one of each rival grows tenfold. */
async function runPages(isQuick: boolean): Promise<Run[]> {
  // Socket.IO sends a ping every 25 s, which the idle time has to include.
  const [rounds, step, idleSeconds] = isQuick ? [1, 20, 1] : [3, 1_000, 25];
  const sites: Awaited<ReturnType<typeof startSite>>[] = [];
  const runs: Run[] = [];
  try {
    for (const name of Array.from({ length: rounds }, () => names).flat()) {
      const site = await startSite(name, step);
      sites.push(site);
      runs.push({ name, joinMs: await site.join(), kilobytes: await site.kilobytes() });
    }
    // V8 shrinks its heap some seconds after the last work.
    await sleep(400 * idleSeconds);
    const idle = sites.map(async ({ name, server }) => ({
      name,
      idleMs: await server.end.call("idle", idleSeconds),
    }));
    runs.push(...(await Promise.all(idle)));
    for (const site of sites.splice(names.length)) site.close();
    for (const site of sites) {
      const joins: Run[] = [];
      while (joins.length < 9) joins.push({ name: site.name, lateJoinMs: await site.join() });
      runs.push(...joins.slice(-3), { name: site.name, lateKilobytes: await site.kilobytes() });
      site.close();
    }
    return runs;
  } finally {
    for (const site of sites) site.close();
  }
}
