/** The keyword `problem` is only for the console, so a type may gain or lose it at any time. */
import { expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Neuron, openGanglion, Plexus } from "../../../src/index.ts";

function tankWith(meta: object) {
  const codec = jsonCodec(z.object({ problem: z.string().optional().meta(meta) }));
  return new Neuron("Tank", "dev.brewery", codec);
}

async function open(url: string) {
  const ganglion = await openGanglion(url);
  const plexus = new Plexus({ ganglia: [ganglion], lingerMs: 0 });
  const incidents: string[] = [];
  plexus.on("incident", ({ kind }) => kind === "connection-lost" || incidents.push(kind));
  onTestFinished(() => plexus.close());
  return { plexus, incidents, url: ganglion.url };
}

test.each([
  [{}, { problem: true }],
  [{ problem: true }, {}],
])("a strict reader with %j accepts a writer with %j", async (read, written) => {
  const reader = await open("ws://127.0.0.1:0?bind");
  const received: unknown[] = [];
  await reader.plexus.react(tankWith(read), (value) => void received.push(value)).ready;
  const writer = await open(reader.url);
  const Tank = tankWith(written);
  await expect
    .poll(() => writer.plexus.transmit(Tank, { problem: "no probe" }).then(() => received))
    .toContainEqual({ problem: "no probe" });
  expect([reader.incidents, writer.incidents]).toEqual([[], []]);
});
