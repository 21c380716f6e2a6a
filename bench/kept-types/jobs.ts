/** What the processes of the benchmark do. */
import { monitorEventLoopDelay } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { Namespace, Neuron, openGanglion, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

async function keepTypes(url: string, count: number): Promise<void> {
  const plexus = new Plexus({ ganglia: [await openGanglion(url)] });
  // The first values have no subscriber yet, which is no news.
  plexus.on("incident", () => {});
  const space = new Namespace("dev.bench");
  for (let index = 0; index < count; index++) {
    const field = `level${index}`;
    const codec = jsonCodec(z.object({ [field]: z.number() }));
    await plexus.transmit(new Neuron(`Gauge${index}`, space, codec, { keep: true }), {
      [field]: 1,
    });
  }
}

async function longestStallMs(seconds: number): Promise<number> {
  const delays = monitorEventLoopDelay({ resolution: 10 });
  delays.enable();
  await sleep(1_000 * seconds);
  delays.disable();
  return delays.max / 1e6;
}

export const keptTypeJobs: { keepTypes: typeof keepTypes; longestStallMs: typeof longestStallMs } =
  { keepTypes, longestStallMs };
