/** Released programs read messages and stores that have schema ids, also as bridges. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { storedFormOf } from "../../../src/cli/commands/check/definition.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import * as current from "../../../src/index.ts";
import { fileStore } from "../../../src/store/index.ts";
import { ReleasedPackage } from "../../support/released-package.ts";

const releases = {
  "0.1": new ReleasedPackage("6e1bd76"),
  "0.2": new ReleasedPackage("e1bdc62a"),
  "0.3": new ReleasedPackage("4bf95755"),
  "0.4": new ReleasedPackage("ef526646"),
  "0.5": new ReleasedPackage("b96e2754"),
  "0.6": new ReleasedPackage("6398ae39"),
  "0.7": new ReleasedPackage("05e4eeb2"),
  "0.8": new ReleasedPackage("034bba3e"),
  "0.9": new ReleasedPackage("c535acbc"),
};
afterAll(() => {
  for (const release of Object.values(releases)) release.remove();
});

async function libraryOf(version, ...more) {
  const names = ["index", "codec/json", ...more];
  return Object.assign({}, ...(await Promise.all(names.map((it) => releases[version].load(it)))));
}

const ours = { ...current, jsonCodec, fileStore };

function temperatureIn(library, unit, options) {
  const codec = library.jsonCodec(z.object({ degrees: z.number().meta({ unit }) }));
  return new library.Neuron("Temperature", new library.Namespace("dev"), codec, options);
}

function plexusOf(library, options) {
  const plexus = new library.Plexus(options);
  const incidents = [];
  plexus.on("incident", ({ kind }) => kind === "connection-lost" || incidents.push(kind));
  onTestFinished(() => plexus.close());
  return { library, plexus, incidents };
}

async function connect(one, other) {
  const bound = await one.library.openGanglion("pair://127.0.0.1:0?bind");
  one.plexus.infuse(bound);
  await bound.opened;
  other.plexus.infuse(await other.library.openGanglion(`pair://127.0.0.1:${bound.address.port}`));
}

test.each(Object.keys(releases))("%s reads and bridges messages with ids", async (version) => {
  const library = await libraryOf(version);
  const [sender, bridge, panel] = [plexusOf(ours), plexusOf(library), plexusOf(ours)];
  const got = [];
  for (const { library: its, plexus } of [bridge, panel]) {
    plexus.react(temperatureIn(its, "°C"), ({ degrees }) => void got.push(degrees));
  }
  await connect(sender, bridge);
  await connect(bridge, panel);
  const Celsius = temperatureIn(ours, "°C");
  await Promise.all([sender.plexus.ready(Celsius), panel.plexus.ready(Celsius)]);
  await sender.plexus.transmit(Celsius, { degrees: 20 });
  await expect.poll(() => got).toEqual([20, 20]);
  expect([...sender.incidents, ...bridge.incidents, ...panel.incidents]).toEqual([]);
});

describe.each(["0.3", "0.4", "0.5", "0.6", "0.7", "0.8", "0.9"])("a store of %s", (version) => {
  const durable = { keep: true, durable: true };

  /** Starts a program with the store, and returns its value and that value's stale reason. */
  async function run(library, directory, unit, degrees) {
    const { plexus, incidents } = plexusOf(library, { store: library.fileStore(directory) });
    const neuron = temperatureIn(library, unit, durable);
    if (degrees !== undefined) await plexus.transmit(neuron, { degrees });
    const state = plexus.state(neuron);
    await state.ready;
    const { value, stale } = state.entry();
    await plexus.close();
    return [value.degrees, stale?.reason, ...incidents];
  }

  test("gets ids, still opens in that release, and then shows a changed unit", async () => {
    const directory = mkdtempSync(join(tmpdir(), "plexo-schemas-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const library = await libraryOf(version, "store/index");
    await run(library, directory, "°F", 50);
    expect(await run(ours, directory, "°F")).toEqual([50, undefined]);
    expect(await run(library, directory, "°F")).toEqual([50, undefined]);
    expect(await run(ours, directory, "°C")).toEqual([50, "mismatch", "schema-mismatch"]);
  });
});

test.each([
  ["recursion", z.json()],
  ["a custom check", z.custom(() => true)],
  ["a pattern", z.email()],
])("a type with a refinement and %s has the same version as in 0.4", async (_, field) => {
  const schema = z.object({ field }).refine(() => true);
  const [older, newer] = [await libraryOf("0.4"), ours].map(
    (library) =>
      new library.Neuron("Item", new library.Namespace("dev"), library.jsonCodec(schema)),
  );
  expect(current.compatible(older, newer).obstacles).toEqual([]);
  expect(JSON.stringify(storedFormOf(newer.codec).json, undefined, 2)).toBe(
    older.codec.schema.text,
  );
});

test.each(["0.2", "0.3", "0.4", "0.5", "0.6", "0.7", "0.8", "0.9"])(
  "%s reads and bridges a snapshot with refused keys",
  async (version) => {
    const folder = mkdtempSync(join(tmpdir(), "plexo-refused-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const setPointOf = (library, max, options) => {
      const codec = library.jsonCodec(z.object({ tank: z.string(), degrees: z.number().max(max) }));
      const all = { keep: ({ tank }) => tank, ...options };
      return new library.Neuron("SetPoint", new library.Namespace("dev"), codec, all);
    };
    const before = plexusOf(ours, { store: fileStore(folder) });
    const Wide = setPointOf(ours, 100, { durable: true });
    await before.plexus.transmit(Wide, { tank: "a", degrees: 12 });
    await before.plexus.transmit(Wide, { tank: "b", degrees: 80 });
    await before.plexus.close();

    const sender = plexusOf(ours, { store: fileStore(folder) });
    await sender.plexus.adapt(setPointOf(ours, 30, { durable: true }));
    const [bridge, panel] = [plexusOf(await libraryOf(version)), plexusOf(ours)];
    await connect(sender, bridge);
    await connect(bridge, panel);
    for (const { library, plexus } of [bridge, panel]) {
      const state = plexus.state(setPointOf(library, 100));
      await expect.poll(() => state.get("a")?.degrees).toBe(12);
      expect(state.get("b")).toBeUndefined();
    }
    expect(sender.incidents).toContain("store-failed");
    expect(bridge.incidents).toEqual([]);
  },
);
