/** A stream's bucket has the schemas of its messages, so that they outlive their senders. */
import { expect, test } from "vitest";
import { z } from "zod";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { identityOf } from "../../../src/core/schema-identity.ts";
import { incidentsOf } from "../../support/pairs.ts";
import { quietPlexus, wire } from "../../support/wired.ts";
import { join, manage, streamName } from "./brewery.ts";
import { bucketName } from "./bucket.ts";
import { startPacingServer } from "./server.ts";

function temperatureIn(unit, options = {}) {
  const codec = jsonCodec(z.number().meta({ unit }));
  return new Neuron("Temperature", new Namespace("dev.brewery"), codec, options);
}

async function program(server, options = {}, stream = {}, natsOptions = {}) {
  return quietPlexus({ ganglia: [(await join(server, stream, natsOptions)).ganglion], ...options });
}

/** Reads the stream from its start in °C. */
async function readAll(server, natsOptions) {
  const panel = await program(server, {}, { from: "all" }, natsOptions);
  const [got, incidents] = [[], incidentsOf(panel)];
  panel.react(temperatureIn("°C"), (value) => void got.push(value));
  return { got, incidents };
}

async function expectRefusedUnit({ got, incidents }) {
  await expect.poll(() => incidents.of("schema-mismatch")).toHaveLength(1);
  expect([got, incidents.of("schema-mismatch")[0].message]).toEqual([
    [],
    expect.stringContaining("°F"),
  ]);
}

test.each([undefined, "site.north"])(
  "the schema is stored before the first message, once, with the prefix %s",
  async (prefix) => {
    const server = await startPacingServer({ jetstream: true });
    const [probe, Fahrenheit] = [await program(server, {}, {}, { prefix }), temperatureIn("°F")];
    for (const degrees of [68, 69]) await probe.transmit(Fahrenheit, degrees, { confirm: true });
    const { streams } = await manage(server.address);
    const entry = await streams.getMessage(`KV_${bucketName}`, { seq: 1 });
    const message = await streams.getMessage(streamName, { seq: 1 });
    await probe.close();
    const { id, schema } = identityOf(Fahrenheit.codec);
    const name = [prefix ?? [], "=schema", Fahrenheit.name, id].flat().join(".");
    expect([entry.subject, entry.json()]).toEqual([`$KV.${bucketName}.${name}`, schema]);
    expect(message.header.get("Plexo-Schema")).toBe(id);
    expect(entry.time.getTime()).toBeLessThanOrEqual(message.time.getTime());
    expect((await streams.info(`KV_${bucketName}`)).state.last_seq).toBe(1);
    await expectRefusedUnit(await readAll(server, { prefix }));
  },
);

test("a bridge stores the schema of the messages that it forwards", async () => {
  const server = await startPacingServer({ jetstream: true });
  const [probe, bridge] = [quietPlexus(), await program(server)];
  const Fahrenheit = temperatureIn("°F");
  await bridge.adapt("dev.brewery.>");
  await wire(probe, bridge);
  await probe.ready(Fahrenheit);
  await probe.transmit(Fahrenheit, 68);
  await probe.flush();
  await expect.poll(() => bridge.stats().topics[Fahrenheit.name]?.received).toBe(1);
  await bridge.flush();
  await Promise.all([probe.close(), bridge.close()]);
  await expectRefusedUnit(await readAll(server));
});

test("a hidden program stores its schema too", async () => {
  const server = await startPacingServer({ jetstream: true });
  const probe = await program(server, { visibility: "hidden" }, {}, { schemaBytesMax: 0 });
  await probe.transmit(temperatureIn("C"), 20, { confirm: true });
  await probe.close();
  const { got } = await readAll(server);
  await expect.poll(() => got).toEqual([20]);
});

test.each([
  ["°F", []],
  ["C", [{ value: 50, isStored: true, stale: { reason: "restored" } }]],
])("a value in %s that only the server has is compared", async (unit, entries) => {
  const server = await startPacingServer({ jetstream: true });
  const kept = { keep: true, durable: true };
  const controller = await program(server);
  await controller.transmit(temperatureIn(unit, kept), 50);
  await controller.close();
  const state = (await program(server)).state(temperatureIn("°C", kept));
  await state.ready;
  expect([...state.entries()]).toMatchObject(entries);
});

test("a handler beside a new state runs once for a message with a harmless other schema", async () => {
  const server = await startPacingServer({ jetstream: true });
  const probe = await program(server);
  await probe.transmit(temperatureIn("C", { keep: true }), 20, { confirm: true });
  await probe.close();
  const panel = await program(server, {}, { from: "all" });
  const [attempts, incidents] = [[], incidentsOf(panel)];
  const Celsius = temperatureIn("°C", { keep: true });
  const state = panel.state(Celsius);
  panel.react(Celsius, (_, { delivery }) => void attempts.push(delivery.attempt));
  await state.ready;
  await expect.poll(() => attempts.length).toBeGreaterThan(0);
  await panel.close();
  expect([attempts, incidents.of("dropped")]).toEqual([[1], []]);
});

test("a stream keeps its order while a schema is fetched", async () => {
  const server = await startPacingServer({ jetstream: true });
  const probe = await program(server, {}, {}, { schemaBytesMax: 0 });
  await probe.transmit(temperatureIn("C"), 1, { confirm: true });
  await probe.transmit(temperatureIn("°C"), 2, { confirm: true });
  await probe.close();
  const { got } = await readAll(server);
  await expect.poll(() => got).toEqual([1, 2]);
});

test("a reader refuses a doubtful value of the stream and of the bucket", async () => {
  const server = await startPacingServer({ jetstream: true });
  const kept = { keep: true, durable: true };
  const controller = await program(server);
  await controller.transmit(temperatureIn("°C", kept), 20);
  await controller.transmit(temperatureIn("marks", kept), 50);
  await controller.flush();
  await controller.close();
  const Celsius = temperatureIn("°C", kept);
  const state = (await program(server)).state(Celsius);
  await state.ready;
  expect(state.size).toBe(0);
  // A further attempt would be counted too.
  const stream = { from: "all", retryDelaysMs: [600_000] };
  const [worker, got] = [await program(server, {}, stream), []];
  worker.react(Celsius, (value) => void got.push(value));
  await expect.poll(() => [got, worker.stats().dropped.undecodable]).toEqual([[20], 1]);
});
