/** 1,000 clients in one Node process, and their server in another. */
import type { Section } from "../report.ts";
import { summary } from "../side-by-side.ts";
import { EndProcess } from "./end-process.ts";
import { type RivalName, rivalNames } from "./rivals.ts";
import { titles } from "./table.ts";

const units = {
  connectMs: "ms",
  fanOutMs: "ms",
  idleMs: "ms of CPU time per second",
  kilobytes: "kB of heap and buffers",
} as const;
type Measure = keyof typeof units;
type Run = Record<Measure, number> & { readonly name: RivalName };

export async function crowd(made: string, isQuick: boolean): Promise<Section[]> {
  // Socket.IO sends a ping every 25 s, which the idle time has to include.
  const [rounds, count, idleSeconds] = isQuick ? [1, 100, 1] : [3, 1_000, 25];
  const runs: Run[] = [];
  for (let round = 0; round < rounds; round++) {
    for (const name of rivalNames) runs.push(await runOnce(name, count, idleSeconds));
  }
  const figureOf = (name: RivalName, measure: Measure) =>
    summary(
      name,
      runs.filter((run) => run.name === name).map((run) => run[measure]),
    );
  // "as": `Object.keys` forgets the type of the keys.
  return (Object.keys(units) as Measure[]).map((measure) => ({
    title: titles[measure],
    how: `${made} ${rounds} rounds. ${count} clients connect at once; each gets a value of the server, and subscribes to readings.`,
    unit: units[measure],
    higherIsBetter: false,
    figures: new Map(rivalNames.map((name) => [name, figureOf(name, measure)])),
    targets: [{ ours: "plexo", rival: "Socket.IO" }],
  }));
}

async function runOnce(name: RivalName, count: number, idleSeconds: number): Promise<Run> {
  using server = new EndProcess();
  using clients = new EndProcess();
  const url = await server.call("serve", name, "http://127.0.0.1");
  const emptyBytes = await server.call("memory");
  const connectMs = await clients.call("connect", name, url, count);
  const fanOuts: number[] = [];
  while (fanOuts.length < 30) fanOuts.push(await clients.call("fanOut"));
  // A server is not idle yet right after traffic: plexo sends heartbeats and pings for ten more seconds.
  await server.call("idle", idleSeconds * 0.4);
  const idleMs = await server.call("idle", idleSeconds);
  const kilobytes = ((await server.call("memory")) - emptyBytes) / count / 1_000;
  return { name, connectMs, fanOutMs: summary(name, fanOuts).median, idleMs, kilobytes };
}
