import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";

/** It needs its own process, because what V8 promotes depends on all that has run before. */
const program = `
  import { GCProfiler } from "node:v8";
  import { Neuron, Plexus } from "plexo";
  import { jsonCodec } from "plexo/json";

  const Reading = new Neuron("Reading", "dev.cellar", jsonCodec(), { keep: "tank" });
  const plexus = new Plexus();
  const state = plexus.state(Reading);
  state.on("change", () => {});
  await state.ready;
  async function update(count) {
    for (let index = 0; index < count; index += 1)
      await plexus.transmit(Reading, { tank: "tank " + (index % 100), celsius: index / 10 });
  }
  await update(30_000);
  // A full collection promotes the Maps, as in any program that has run for a while.
  gc();
  const profiler = new GCProfiler();
  profiler.start();
  await update(100_000);
  console.log(JSON.stringify(profiler.stop().statistics));
  await plexus.close();`;

function oldBytesOf({ heapSpaceStatistics }): number {
  return heapSpaceStatistics.find(({ spaceName }) => spaceName === "old_space").spaceUsedSize;
}

test("replaced values do not reach V8's old generation", () => {
  const flags = ["--expose-gc", "--max-semi-space-size=16", "--input-type=module"];
  const output = execFileSync(process.execPath, [...flags, "-e", program], { encoding: "utf8" });
  const promoted = JSON.parse(output)
    .filter(({ gcType }) => gcType === "Scavenge")
    .map(({ beforeGC, afterGC }) => Math.max(0, oldBytesOf(afterGC) - oldBytesOf(beforeGC)));
  expect(promoted.length).toBeGreaterThan(1);
  expect(promoted.reduce((sum, each) => sum + each) / 100_000).toBeLessThan(40);
});
