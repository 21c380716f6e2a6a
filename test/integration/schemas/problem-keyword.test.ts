/** The keyword `problem` is only for the console, so a type may gain or lose it at any time. */
import { afterAll, expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { jsonCodec } from "../../../src/codec/json.ts";
import * as current from "../../../src/index.ts";
import { ReleasedPackage } from "../../support/released-package.ts";

const release = new ReleasedPackage("c535acbc");
afterAll(() => release.remove());
const libraries = {
  "this version": { ...current, jsonCodec },
  "0.9": { ...(await release.load("index")), ...(await release.load("codec/json")) },
};

function tankIn(library, meta: object) {
  const codec = library.jsonCodec(z.object({ problem: z.string().optional().meta(meta) }));
  return new library.Neuron("Tank", "dev.brewery", codec, { mismatch: "strict" });
}

async function open(library, url: string) {
  const ganglion = await library.openGanglion(url);
  const plexus = new library.Plexus({ ganglia: [ganglion], lingerMs: 0 });
  const incidents: string[] = [];
  plexus.on("incident", ({ kind }) => kind === "connection-lost" || incidents.push(kind));
  onTestFinished(() => plexus.close());
  return { plexus, incidents, url: ganglion.url };
}

test.each([
  ["this version", {}, { problem: true }],
  ["this version", { problem: true }, {}],
  ["0.9", {}, { problem: true }],
  ["0.9", { problem: true }, {}],
])("a strict reader of %s with %j accepts a writer with %j", async (version, read, written) => {
  const [theirs, ours] = [libraries[version], libraries["this version"]];
  const reader = await open(theirs, "ws://127.0.0.1:0?bind");
  const received: unknown[] = [];
  await reader.plexus.react(tankIn(theirs, read), (value) => void received.push(value));
  const writer = await open(ours, reader.url);
  const Tank = tankIn(ours, written);
  await expect
    .poll(() => writer.plexus.transmit(Tank, { problem: "no probe" }).then(() => received))
    .toContainEqual({ problem: "no probe" });
  expect([reader.incidents, writer.incidents]).toEqual([[], []]);
});
