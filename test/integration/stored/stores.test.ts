/** The stores that each release has written. */
import { Namespace, Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { fileStore } from "plexo/store";
import { describe, expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { copyOfStored, versionsFrom } from "../../support/stored/files.ts";

const brewery = new Namespace("dev.brewery");
const Mode = new Neuron("Mode", brewery, jsonCodec(), { keep: true, durable: true });

/** Runs a program with the store. Returns its values with their stale reasons, and its incidents. */
async function run(directory: string, unit: string) {
  const codec = jsonCodec(z.object({ tank: z.string(), degrees: z.number().meta({ unit }) }));
  const SetPoint = new Neuron("SetPoint", brewery, codec, { keep: "tank", durable: true });
  const plexus = new Plexus({ store: fileStore(directory) });
  onTestFinished(() => plexus.close());
  const incidents: string[] = [];
  plexus.on("incident", ({ kind }) => incidents.push(kind));
  const [setPoints, mode] = [plexus.state(SetPoint), plexus.state(Mode)];
  await Promise.all([setPoints.ready, mode.ready]);
  const values = Array.from(setPoints.entries(), ({ key, value, stale }) => [
    key,
    value,
    stale?.reason,
  ]);
  const result = { values, mode: mode.entry()?.value, incidents };
  await plexus.close();
  return result;
}

const stored = [
  ["A", { tank: "A", degrees: 50 }, undefined],
  ["Gärtank", { tank: "Gärtank", degrees: 60 }, undefined],
];
const whole = { values: stored, mode: "night", incidents: [] };
const mismatched = {
  ...whole,
  values: [],
  incidents: ["schema-mismatch", "store-failed", "store-failed"],
};

describe.each(versionsFrom("0.3"))("a store of %s", (version) => {
  test("opens whole, also a second time, and then refuses a changed unit", async () => {
    const directory = copyOfStored(version, "store");
    expect(await run(directory, "°F")).toEqual(whole);
    expect(await run(directory, "°F")).toEqual(whole);
    expect(await run(directory, "°C")).toEqual(mismatched);
    expect(await run(directory, "°F")).toEqual(whole);
  });
});

test.each(versionsFrom("0.5"))(
  "a store of %s has its schemas, so its first opening refuses a changed unit",
  async (version) => {
    expect(await run(copyOfStored(version, "store"), "°C")).toEqual(mismatched);
  },
);
