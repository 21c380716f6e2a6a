import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { InprocGanglion } from "../../../src/ganglion/inproc.ts";
import { Plexus } from "../../../src/plexus/plexus.ts";
import { fileStore } from "../../../src/store/index.ts";
import { untilChanged } from "../../../src/testing/ganglion/until-changed.ts";
import { incidentsOf } from "../../support/pairs.ts";
import { quietPlexus, untilStatus, wire } from "../../support/wired.ts";

const brewery = new Namespace("dev.brewery");
const neuronWith = (options, codec = jsonCodec()) =>
  new Neuron("SetPoint", brewery, codec, { keep: ({ tank }) => tank, durable: true, ...options });
const SetPoint = neuronWith();

/** Returns a store that an earlier run has left with two set-points. */
async function usedStore(neuron = SetPoint) {
  const directory = mkdtempSync(join(tmpdir(), "plexo-durable-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const store = fileStore(pathToFileURL(directory));
  await inRun(store, async (plexus) => {
    await plexus.transmit(neuron, { tank: "A", celsius: 12 });
    await plexus.transmit(neuron, { tank: "B", celsius: 40 });
  });
  return store;
}

async function inRun(store, run, options = {}) {
  const plexus = new Plexus({ store, ...options });
  try {
    return await run(plexus);
  } finally {
    await plexus.close();
  }
}

const keysIn = (store, neuron = SetPoint) =>
  inRun(store, (plexus) => [...plexus.state(neuron).keys()].map(String).sort());

test("values are there at once after a restart, fresh and with their original time", async () => {
  const before = Date.now();
  const store = await usedStore();
  const after = Date.now();
  await inRun(store, async (plexus) => {
    const state = plexus.state(SetPoint);
    const early = state.entry("A");
    expect(early).toMatchObject({ value: { celsius: 12 }, isStale: false, isStored: false });
    expect(early.sentAt.getTime()).toBeGreaterThanOrEqual(before);
    expect(early.sentAt.getTime()).toBeLessThanOrEqual(after);
    await state.ready;
    expect(state.entry("A")).toMatchObject(early);
  });
});

test("a withdrawal lasts, also of a restored value", async () => {
  const store = await usedStore();
  await inRun(store, (plexus) => expect(plexus.withdraw(SetPoint, "A")).toBe(true));
  expect(await keysIn(store)).toEqual(["B"]);
});

test("running subscribers see restored values as fresh, but not as news", async () => {
  const store = await usedStore();
  const panel = quietPlexus();
  const [plain, kept] = [[], []];
  panel.react(SetPoint, ({ tank }) => void plain.push(tank));
  panel.react(SetPoint, ({ tank }) => void kept.push(tank), { kept: true });
  const state = panel.state(SetPoint);
  await state.ready;
  for (const tank of ["C", "D", "E"]) {
    await inRun(store, async (controller) => {
      await wire(controller, panel);
      // The controller has not named the neuron yet.
      await untilStatus(state, "A", "fresh");
      await controller.ready(SetPoint);
      await controller.transmit(SetPoint, { tank, celsius: 1 });
      await untilStatus(state, tank, "fresh");
    });
    await untilStatus(state, "A", "closed");
  }
  expect(plain).toEqual(["C", "D", "E"]);
  expect(kept).toEqual(["A", "B", "C", "D", "E"]);
  expect(state.all("A")).toHaveLength(1);
});

test("a value that does not fit its schema is reported, not served, and stays on disk", async () => {
  const store = await usedStore();
  const Strict = neuronWith(
    {},
    jsonCodec(z.object({ tank: z.string(), celsius: z.number().max(30) })),
  );
  await inRun(store, async (plexus) => {
    const incidents = incidentsOf(plexus);
    expect([...plexus.state(Strict).keys()]).toEqual(["A"]);
    const { message, topic } = await incidents.next("store-failed");
    expect(topic).toBe(Strict.name);
    expect(message).toContain(`with the key "B" in ${store.location}`);
  });
  expect(await keysIn(store)).toEqual(["A", "B"]);
  await inRun(store, (plexus) => {
    incidentsOf(plexus);
    plexus.withdraw(Strict, "B");
  });
  expect(await keysIn(store)).toEqual(["A"]);
});

test("values move to the keys of a changed keep", async () => {
  const store = await usedStore();
  const Lower = neuronWith({ keep: ({ tank }) => tank.toLowerCase() });
  await inRun(store, (plexus) => expect(plexus.withdraw(Lower, "a")).toBe(true));
  expect(await keysIn(store, Lower)).toEqual(["b"]);
});

test("when a type stops being durable, no replaced value comes back", async () => {
  const store = await usedStore();
  const Plain = neuronWith({ durable: false });
  await inRun(store, (plexus) => plexus.transmit(Plain, { tank: "A", celsius: 13 }));
  expect(await keysIn(store, Plain)).toEqual(["B"]);
});

test("a value keeps its age across a restart", async () => {
  const Brief = neuronWith({ staleAfterMs: 1 });
  const store = await usedStore(Brief);
  await new Promise((resolve) => setTimeout(resolve, 5));
  await inRun(store, (plexus) =>
    expect(plexus.state(Brief).entry("A").stale.reason).toBe("expired"),
  );
});

test("a value that is transmitted on an in-process ganglion is stored too", async () => {
  const store = await usedStore();
  const inner = new InprocGanglion();
  const run = async (plexus) => {
    await plexus.adapt(SetPoint);
    await inner.transmit(SetPoint, { tank: "C", celsius: 3 });
  };
  await inRun(store, run, { ganglia: [inner] });
  expect(await keysIn(store)).toEqual(["A", "B", "C"]);
});

test("a plexus that cannot be created releases its store", async () => {
  const store = await usedStore();
  expect(() => new Plexus({ store, ganglia: ["multicast://"] })).toThrow(/ganglion/);
  expect(await keysIn(store)).toEqual(["A", "B"]);
});

test("durable without a store is an error for the sender, and nothing is sent", async () => {
  const plexus = quietPlexus();
  const state = plexus.state(SetPoint);
  await expect(plexus.transmit(SetPoint, { tank: "A" })).rejects.toThrow(
    /no place to store it.*fileStore/,
  );
  expect(state.size).toBe(0);
});

test("a wrong store or directory is explained", () => {
  expect(() => new Plexus({ store: {} })).toThrow(/fileStore\(".\/state"\)/);
  expect(() => fileStore("")).toThrow(/directory given to fileStore/);
});

test("all values are restored even beyond the limits, which then refuse new keys", async () => {
  const run = async (plexus) => {
    expect(plexus.state(SetPoint).size).toBe(2);
    await expect(plexus.transmit(SetPoint, { tank: "C" })).rejects.toThrow(/kept.keysMax/);
    await plexus.transmit(SetPoint, { tank: "A", celsius: 1 });
  };
  await inRun(await usedStore(), run, { kept: { keysMax: 1 } });
});

test("of values that get the same key, the newest is used, and a withdrawal removes all", async () => {
  const store = await usedStore();
  await new Promise((resolve) => setTimeout(resolve, 5));
  await inRun(store, (plexus) => plexus.transmit(SetPoint, { tank: "A", celsius: 13 }));
  const Single = neuronWith({ keep: () => "all" });
  await inRun(store, (plexus) => {
    incidentsOf(plexus);
    expect(plexus.state(Single).entry("all").value.celsius).toBe(13);
  });
  expect(await keysIn(store)).toEqual(["A", "B"]);
  await inRun(store, (plexus) => {
    incidentsOf(plexus);
    plexus.withdraw(Single, "all");
  });
  expect(await keysIn(store)).toEqual([]);
});

test("a restored value does not expire by a staleAfterMs that its neuron has lost", async () => {
  const store = await usedStore(neuronWith({ staleAfterMs: 1 }));
  await new Promise((resolve) => setTimeout(resolve, 5));
  await inRun(store, async (plexus) => {
    const state = plexus.state(SetPoint);
    await state.ready;
    expect(state.entry("A").isStale).toBe(false);
  });
});

test("a subscriber learns of a withdrawal that a restarted sender made before it was connected", async () => {
  const store = await usedStore();
  const panel = quietPlexus();
  const state = panel.state(SetPoint);
  await inRun(store, async (controller) => {
    await wire(controller, panel);
    await untilStatus(state, "B", "fresh");
  });
  await inRun(store, async (controller) => {
    controller.withdraw(SetPoint, "B");
    await wire(controller, panel);
    await untilChanged(state, () => state.entry("B") === undefined);
    expect(state.entry("A").isStale).toBe(false);
  });
});

test.each(["has sent", "has restored"])(
  "a value that a program without a state %s stays replaced after the newer one's publisher has gone",
  async (way) => {
    const panel = quietPlexus({ store: await usedStore() });
    if (way === "has sent") await panel.transmit(SetPoint, { tank: "A", celsius: 20 });
    else await panel.adapt(SetPoint);
    const scheduler = quietPlexus({ store: await usedStore() });
    await wire(panel, scheduler);
    await scheduler.ready(SetPoint);
    await scheduler.transmit(SetPoint, { tank: "A", celsius: 4 });
    await scheduler.flush();
    await scheduler.close();
    const thermostat = quietPlexus();
    await wire(panel, thermostat);
    const state = thermostat.state(SetPoint);
    await expect.poll(() => state.entry("A")?.stale?.reason).toBe("replaced");
  },
);
