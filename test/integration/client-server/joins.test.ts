/** A device that joins or leaves a fleet costs no work for the others, and is known at once. */
import { Neuron, Question } from "plexo";
import { avroCodec } from "plexo/avro";
import { connect } from "plexo/client";
import { serveHttp } from "plexo/http";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import { Network } from "../../../src/inspect/network/network.ts";
import { SubscriberView } from "../../../src/protocol/kept/subscriber-view.ts";
import { schemaOfReply } from "../../../src/server/catalog/replies.ts";
import { ServedType } from "../../../src/server/catalog/served-type.ts";
import { clientOf, openSite } from "../http/site.ts";
import { brewery, Celsius, SetTarget, startServer, Target } from "./wire.ts";

async function startFleet(deviceCount: number) {
  const { plexus, url } = await startServer();
  const gateway = await serveHttp(plexus, "http://127.0.0.1:0?bind");
  onTestFinished(() => gateway.close());
  const { call } = clientOf(gateway.url);
  const join = async (tank: string, question: Question = SetTarget) => {
    const client = connect(url, { name: tank });
    onTestFinished(() => client.close());
    await client.transmit(Celsius, { tank, value: 1 });
    await client.answer(question, () => ({ tank, value: 2 }), { keys: [tank] }).ready;
    return client;
  };
  const devices = await Promise.all(Array.from({ length: deviceCount }, (_, n) => join(`${n}`)));
  const ask = (body: object) => call(`/ask/${Target.name}`, { body });
  const network = new Network(plexus, { skipsCounters: true });
  await expect
    .poll(() => network.type(Target.name)?.listeners.filter((it) => it.answerTopic).length)
    .toBe(deviceCount);
  return { network, devices, join, ask, call };
}

/** Collects the senders whose descriptions the server reads from now on. */
function watchVisits(): Set<unknown> {
  const visited = new Set<unknown>();
  for (const method of ["all", "find"] as const) {
    const read = SubscriberView.prototype[method];
    const spy = vi.spyOn(SubscriberView.prototype, method);
    spy.mockImplementation(function (this: SubscriberView<unknown>, ...args) {
      const result = Reflect.apply(read, this, args);
      for (const entry of [result ?? []].flat())
        if (["type", "schema"].includes(entry.value?.kind)) visited.add(entry.sender);
      return result;
    });
    onTestFinished(() => spy.mockRestore());
  }
  return visited;
}

test("a join and a departure read the descriptions of only a few devices", async () => {
  const { network, join } = await startFleet(16);
  const visited = watchVisits();
  const client = await join("new");
  await expect.poll(() => network.nodes.map(({ name }) => name)).toContain("new");
  const { id = "" } = network.nodes.find(({ name }) => name === "new") ?? {};
  const uses = () => network.descriptionsOf(Target.name, [id]).size;
  await expect.poll(uses).toBe(1);
  await client.close();
  await expect.poll(uses).toBe(0);
  // The device itself, the server, and two representatives for each of the three topics.
  expect(visited.size).toBeLessThanOrEqual(8);
});

test("a join does not review the values of the other devices", async () => {
  const { network, join, call } = await startFleet(16);
  expect(await call(`/state/${Celsius.name}`)).toMatchObject({ status: 200 });
  const all = vi.spyOn(SubscriberView.prototype, "all");
  onTestFinished(() => all.mockRestore());
  await join("new");
  await expect.poll(() => network.type(Celsius.name)?.senders).toHaveLength(17);
  expect(all.mock.calls.flat()).not.toContain("7");
});

test("a request finds a device that has just joined", async () => {
  const { join, ask } = await startFleet(70);
  await join("new");
  expect(await ask({ tank: "new", value: 1 })).toMatchObject({
    status: 200,
    json: { tank: "new", value: 2 },
  });
});

test("a new schema counts as soon as its device is described, and until it leaves", async () => {
  const { network, join, ask } = await startFleet(5);
  const fields = z.object({ tank: z.string(), program: z.string() });
  const Newer = new Neuron("Target", brewery, jsonCodec(fields));
  const request = { tank: "new", program: "lager" };
  const responderCount = () =>
    network.type(Target.name)?.listeners.filter((it) => it.answerTopic).length;
  expect((await ask(request)).status).toBe(422);
  const client = await join("new", new Question(Newer, SetTarget.answered, { key: "tank" }));
  await expect.poll(responderCount).toBe(6);
  expect((await ask(request)).status).toBe(200);
  await client.close();
  await expect.poll(responderCount).toBe(5);
  expect((await ask(request)).status).toBe(422);
});

test("a type stays known when the devices that have represented it leave", async () => {
  const { call, join, plexus } = await openSite();
  const network = new Network(plexus, { skipsCounters: true });
  const readers = [];
  for (let count = 1; count <= 3; count++) {
    readers.push(await join("reader"));
    readers.at(-1)?.react(Target, () => {});
    await expect
      .poll(() => network.type(Target.name)?.listeners.filter((it) => it.schema))
      .toHaveLength(count);
  }
  const warnings = async () =>
    (await call(`/topics/${Target.name}`, { body: { tank: "A", value: 1 } })).json.warnings;
  for (const reader of readers.splice(0, 2)) await reader.close();
  await expect
    .poll(() => network.type(Target.name)?.listeners.filter((it) => it.schema))
    .toHaveLength(1);
  expect(await warnings()).toEqual([]);
  await readers[0]?.close();
  await expect.poll(warnings).toEqual([expect.stringContaining("no known program")]);
});

test("a reply without a schema id has the schema of its responder, also of an unlisted one", async () => {
  const { program, plexus } = await openSite();
  const Level = new Neuron("Level", brewery, avroCodec({ type: "array", items: "int" }));
  program.answer(new Question(Target, Level), () => [1]);
  const network = new Network(plexus);
  const responder = () => network.type(Target.name)?.listeners.find((it) => it.answerSchema);
  await expect.poll(responder).toBeDefined();
  const origin = { sender: responder()?.node, schemaId: undefined };
  const reply = { topic: Level.name, payload: new Uint8Array(0), ...origin };
  const schema = await schemaOfReply(plexus, new ServedType(Target.name), reply, network);
  expect(schema).toMatchObject({ notation: "avro" });
});
