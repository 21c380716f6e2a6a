/** Nothing that was withdrawn comes back from a server, and nothing else looks withdrawn. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join as joinPath } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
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

/** For a close that still has changes to send. */
const patiently = { lingerMs: 30_000 };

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
    await controller.close(patiently);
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

async function withdrawByScript(server, neuron, key) {
  const script = await program(server);
  script.withdraw(neuron, key, { ownOnly: false });
  await script.close(patiently);
}

test("a key that was withdrawn while its sender was down stays withdrawn", async () => {
  const server = await startServer({ jetstream: true });
  const directory = mkdtempSync(joinPath(tmpdir(), "plexo-both-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const store = fileStore(directory);
  const first = await program(server, { store });
  for (const tank of ["A", "B"]) await first.transmit(SetPoint, { tank, celsius: 12 });
  await first.close(patiently);
  const state = (await program(server)).state(SetPoint);
  await state.ready;
  await withdrawByScript(server, SetPoint, "B");
  await expect.poll(() => [...state.keys()]).toEqual(["A"]);
  const second = await program(server, { store });
  await second.flush();
  expect(await valuesIn(second)).toEqual({ A: 12 });
  await untilStatus(state, "A", "fresh");
  await expect.poll(() => [...state.keys()]).toEqual(["A"]);
  await second.close();
  expect(await valuesIn(await program(server))).toEqual({ A: 12 });
  expect(await valuesIn(quietPlexus({ store }))).toEqual({ A: 12 });
});

test("the value of a type without keys stays withdrawn too", async () => {
  const [server, store] = [await startServer({ jetstream: true }), memoryStore()];
  const Mode = new Neuron("Mode", SetPoint.namespace, jsonCodec(), { keep: true, durable: true });
  const first = await program(server, { store });
  await first.transmit(Mode, "heating");
  await first.flush();
  await first.close();
  await withdrawByScript(server, Mode);
  const second = await program(server, { store });
  await second.flush();
  expect(second.state(Mode).size).toBe(0);
});

test("a value that was set without the server after a withdrawal replaces the marker", async () => {
  const [server, store] = [await startServer({ jetstream: true }), memoryStore()];
  const first = await program(server, { store });
  await setBoth(first);
  await first.close();
  await withdrawByScript(server, SetPoint, "B");
  const without = quietPlexus({ store });
  const laterMs = Date.now() + 1;
  await expect.poll(() => Date.now()).toBeGreaterThan(laterMs);
  await without.transmit(SetPoint, { tank: "B", celsius: 4 });
  await without.close();
  await (await program(server, { store, lingerMs: 30_000 })).close();
  expect(await valuesIn(await program(server))).toEqual({ A: 12, B: 4 });
});

test("a sender's own marker does not remove its next value, although its clock is behind", async () => {
  const [server, store] = [await startServer({ jetstream: true }), memoryStore()];
  const first = await program(server, { store });
  await setBoth(first);
  first.withdraw(SetPoint, "B");
  await first.flush();
  await server.stop();
  const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() - 60_000);
  const stored = first.transmit(SetPoint, { tank: "B", celsius: 4 });
  clock.mockRestore();
  await Promise.allSettled([stored, first.close({ lingerMs: 0 })]);
  await server.restart();
  const second = await program(server, { store });
  await second.flush();
  expect(await valuesIn(second)).toEqual({ A: 12, B: 4 });
});

test("a value that was sent again after the withdrawal of a newer one survives a restart", async () => {
  const [server, store] = [await startServer({ jetstream: true }), memoryStore()];
  const [first, other] = [await program(server, { store }), await program(server)];
  await setBoth(first);
  const state = first.state(SetPoint);
  await state.ready;
  await other.transmit(SetPoint, { tank: "B", celsius: 4 });
  await expect.poll(() => state.entry("B").value.celsius).toBe(4);
  other.withdraw(SetPoint, "B");
  await other.flush();
  await expect
    .poll(() => state.entry("B"))
    .toMatchObject({ value: { celsius: 13 }, isStale: false });
  await Promise.all([first.close(patiently), other.close(patiently)]);
  const second = await program(server, { store });
  await second.flush();
  expect(await valuesIn(second)).toEqual({ A: 12, B: 13 });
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
  expect(state.entry("A").value.celsius).toBe(20);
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
  await controller.close(patiently);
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
