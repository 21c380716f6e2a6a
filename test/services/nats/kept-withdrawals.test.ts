/** Nothing that was withdrawn comes back from a server, and nothing else looks withdrawn. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join as joinPath } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Impulse } from "../../../src/core/impulse.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { fileStore } from "../../../src/store/index.ts";
import { memoryStore } from "../../support/memory-store.ts";
import { quietPlexus, untilStatus, wire } from "../../support/wired.ts";
import { join, manage } from "./brewery.ts";
import { bucketName, StoreClient } from "./bucket.ts";
import { startServer } from "./server.ts";

const SetPoint = new Neuron("SetPoint", new Namespace("dev.brewery"), jsonCodec(), {
  keep: ({ tank }) => tank,
  durable: true,
});

async function program(server, options = {}, stream = {}) {
  return quietPlexus({ ganglia: [(await join(server, stream)).ganglion], ...options });
}

async function valuesIn(plexus) {
  const state = plexus.state(SetPoint);
  await state.ready;
  return Object.fromEntries([...state.entries()].map(({ key, value }) => [key, value.celsius]));
}

async function setBoth(plexus) {
  await plexus.transmit(SetPoint, { tank: "A", celsius: 12 });
  await plexus.transmit(SetPoint, { tank: "B", celsius: 13 });
  await plexus.flush();
}

test.each([{ from: "all" }, { service: "panel" }])(
  "a withdrawn value that a stream delivers by %o is not in a state",
  async (stream) => {
    const server = await startServer({ jetstream: true });
    const earlier = await program(server, {}, stream);
    await earlier.react(SetPoint, () => {}).ready;
    await earlier.close();
    const controller = await program(server);
    await setBoth(controller);
    controller.withdraw(SetPoint, "B");
    await controller.close();
    const panel = await program(server, {}, stream);
    const state = panel.state(SetPoint);
    const replayed = [];
    panel.react(SetPoint, ({ tank }) => void replayed.push(tank));
    await expect.poll(() => replayed).toEqual(["A", "B"]);
    await state.ready;
    expect([...state.entries()]).toMatchObject([{ key: "A", stale: { reason: "restored" } }]);
  },
);

test("changes that only the file has reach the server after a restart", async () => {
  const server = await startServer({ jetstream: true });
  const directory = mkdtempSync(joinPath(tmpdir(), "plexo-both-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const store = fileStore(directory);
  const first = await program(server, { store });
  await setBoth(first);
  await server.stop("SIGKILL");
  first.withdraw(SetPoint, "B");
  await first.transmit(SetPoint, { tank: "A", celsius: 99 });
  await first.close({ lingerMs: 0 });
  await server.restart();
  const second = await program(server, { store });
  await second.flush();
  expect(await valuesIn(second)).toEqual({ A: 99 });
  await second.close();
  expect(await valuesIn(await program(server))).toEqual({ A: 99 });
});

test("changes from a run without the server reach it in the next run", async () => {
  const [server, store] = [await startServer({ jetstream: true }), memoryStore()];
  const before = quietPlexus({ store });
  await setBoth(before);
  await before.close();
  await (await program(server, { store, lingerMs: 30_000 })).close();
  expect(await valuesIn(await program(server))).toEqual({ A: 12, B: 13 });
  const without = quietPlexus({ store });
  await without.transmit(SetPoint, { tank: "A", celsius: 4 });
  without.withdraw(SetPoint, "B");
  await without.close();
  const again = await program(server, { store });
  await again.flush();
  await again.close();
  expect(await valuesIn(await program(server))).toEqual({ A: 4 });
});

test("a restarted program leaves the newer values of another on the server, and in states", async () => {
  const [server, store] = [await startServer({ jetstream: true }), memoryStore()];
  const first = await program(server, { store });
  await setBoth(first);
  await first.close();
  const without = quietPlexus({ store });
  without.withdraw(SetPoint, "B");
  await without.close();
  const second = await program(server);
  for (const tank of ["A", "B"]) await second.transmit(SetPoint, { tank, celsius: 4 });
  await second.close();
  const again = await program(server, { store });
  await again.flush();
  expect(again.state(SetPoint).entry("A").stale.reason).toBe("replaced");
  const panel = await program(server);
  expect(await valuesIn(panel)).toEqual({ A: 4, B: 4 });
  const state = panel.state(SetPoint);
  await state.ready;
  expect(state.size).toBe(2);
  await again.transmit(SetPoint, { tank: "A", celsius: 5 });
  await expect.poll(() => valuesIn(panel)).toEqual({ A: 5, B: 4 });
});

test("a newer value on the server that a panel cannot read makes the older one stale", async () => {
  const server = await startServer({ jetstream: true });
  const [first, client] = [await program(server), await StoreClient.open(server)];
  await first.transmit(SetPoint, { tank: "A", celsius: 20 });
  const codec = jsonCodec(z.object({ tank: z.string(), celsius: z.number().max(30) }));
  const Narrow = new Neuron("SetPoint", SetPoint.namespace, codec, { keep: "tank", durable: true });
  const state = (await program(server)).state(Narrow);
  await untilStatus(state, "A", "fresh");
  const newer = client.impulseOf('{"tank":"A","celsius":99}', "A");
  const metadata = { key: "A", version: (Date.now() + 1) * 1_000 };
  const versioned = Impulse.ofBytes(SetPoint.name, newer.bytes, undefined, newer.label, metadata);
  await client.store.put(SetPoint.name, "A", versioned);
  await untilStatus(state, "A", "unreadable");
  expect(state.get("A").celsius).toBe(20);
});

test("the keys of an encrypted type stay off the server when a store is compared with it", async () => {
  const [server, store] = [await startServer({ jetstream: true }), memoryStore()];
  const options = { keep: "tank", durable: true };
  const Secret = new Neuron(
    "Secret",
    SetPoint.namespace,
    { ...jsonCodec(), isSecret: true },
    options,
  );
  const before = quietPlexus({ store });
  for (const neuron of [SetPoint, Secret]) await before.transmit(neuron, { tank: "A" });
  await before.close();
  await (await program(server, { store })).flush();
  const { streams } = await manage(server.address);
  const { state } = await streams.info(`KV_${bucketName}`, { subjects_filter: ">" });
  expect(Object.keys(state.subjects)).toEqual([expect.stringContaining("SetPoint")]);
});

test("a value that was withdrawn behind a bridge does not return with the stream", async () => {
  const server = await startServer({ jetstream: true });
  const [controller, bridge] = [quietPlexus({ store: memoryStore() }), await program(server)];
  await wire(controller, bridge);
  await bridge.adapt(SetPoint);
  await controller.ready(SetPoint);
  await setBoth(controller);
  controller.withdraw(SetPoint, "A");
  const replay = async () => {
    const [panel, replayed] = [await program(server, {}, { from: "all" }), []];
    const state = panel.state(SetPoint);
    panel.react(SetPoint, ({ tank }) => void replayed.push(tank));
    await expect.poll(() => replayed).toEqual(["A", "B"]);
    await state.ready;
    return () => [...state.keys()];
  };
  await expect.poll(await replay()).toEqual(["B"]);
  await controller.close();
  expect((await replay())()).toEqual([]);
});

test("a server that has lost its bucket does not withdraw the values of senders", async () => {
  const server = await startServer({ jetstream: true });
  const controller = await program(server);
  await setBoth(controller);
  const state = (await program(server)).state(SetPoint);
  await state.ready;
  await untilStatus(state, "B", "fresh");
  await controller.close();
  await untilStatus(state, "B", "closed");
  await (await manage(server.address)).streams.delete(`KV_${bucketName}`);
  await server.stop("SIGKILL");
  await server.restart();
  // Only the bucket gets this value, so its arrival shows that the state has read the new bucket.
  const client = await StoreClient.open(server);
  await client.store.put(SetPoint.name, "C", client.impulseOf('{"tank":"C"}', "C"));
  await untilStatus(state, "C", "restored");
  expect([...state.keys()].map(String).sort()).toEqual(["A", "B", "C"]);
});

test("a plexus uses the server of a plexus inside it", async () => {
  const server = await startServer({ jetstream: true });
  const nested = async () => quietPlexus({ ganglia: [await program(server)] });
  const controller = await nested();
  await setBoth(controller);
  await controller.close();
  expect(await valuesIn(await nested())).toEqual({ A: 12, B: 13 });
});
