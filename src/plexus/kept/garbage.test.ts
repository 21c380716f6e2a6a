import { GCProfiler } from "node:v8";
import { expect, test } from "vitest";
import { openPlexus } from "../../../test/support/joined.ts";
import { usedBytes } from "../../../test/support/memory.ts";
import { jsonCodec } from "../../codec/json.ts";
import { Neuron } from "../../core/neuron.ts";

const Reading = new Neuron("Reading", "dev.cellar", jsonCodec(), { keep: "tank" });

function oldBytesOf({ heapSpaceStatistics }): number {
  return heapSpaceStatistics.find(({ spaceName }) => spaceName === "old_space").spaceUsedSize;
}

test("replaced values do not reach V8's old generation", async () => {
  const plexus = openPlexus();
  const state = plexus.state(Reading);
  state.on("change", () => {});
  await state.ready;
  const update = async (count: number) => {
    for (let index = 0; index < count; index += 1)
      await plexus.transmit(Reading, { tank: `tank ${index % 100}`, celsius: index / 10 });
  };
  await update(30_000);
  // A full collection promotes the Maps, as in any program that has run for a while.
  await usedBytes();
  const [profiler, count] = [new GCProfiler(), 100_000];
  profiler.start();
  await update(count);
  const promoted = profiler
    .stop()
    .statistics.filter(({ gcType }) => gcType === "Scavenge")
    .map(({ beforeGC, afterGC }) => Math.max(0, oldBytesOf(afterGC) - oldBytesOf(beforeGC)));
  expect(promoted.length).toBeGreaterThan(1);
  expect(promoted.reduce((sum, each) => sum + each) / count).toBeLessThan(40);
});
