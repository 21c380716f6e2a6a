/** The commands `check`, `send` and `ask` of the console, with real receivers. */
import { Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import * as z from "zod";
import { identityOf } from "../../../src/core/schema-identity.ts";
import { namespace, ping, startBrewery, valve } from "../../support/console/brewery.ts";
import { openNetwork } from "../../support/console/network.ts";
import { startConsole } from "../../support/console/running-console.ts";
import { degreesIn, heat, heatWith } from "../../support/heat.ts";

async function start() {
  const { via, program } = await openNetwork();
  const [server, cellar] = await Promise.all([startConsole(["--via", via]), program("cellar")]);
  const receiversOf = async ({ name: topic }: Neuron) => {
    const detail = await server.call("type", { topic });
    const hasSchema = detail?.schema !== undefined;
    return hasSchema ? [...new Set([...detail.receivers, ...detail.responders])].sort() : [];
  };
  return { server, cellar, program, receiversOf };
}

test("a value that its receiver would refuse is not sent, and the error names the field", async () => {
  const { server, cellar } = await start();
  const brewery = await startBrewery(cellar);
  await brewery.seenBy(server);
  const send = (json: string, topic = valve.name) => server.call("send", { topic, json });
  await expect(send('{"percent":101}')).rejects.toThrow("/percent must be at most 100");
  const check = (json: string) => server.call("check", { topic: valve.name, json });
  expect(await check('{"percent":101}')).toEqual([
    { pointer: "/percent", detail: "must be at most 100" },
  ]);
  expect(await check('{"percent":1}')).toEqual([]);
  await expect(send("{")).rejects.toThrow("JSON");
  for (const topic of ["dev.brewery.Unknown.json", "dev.brewery.>", ""]) {
    await expect(send("1", topic)).rejects.toThrow("nothing was sent");
  }
  await expect(send('{"command":"SetFlag"}', "plexo.devices.Flag.json")).rejects.toThrow(
    "only its device reports this state; to change it, send plexo.devices.SetFlag.json",
  );
  await expect(server.call("ask", { topic: ping.name, json: '"1"' })).rejects.toThrow(
    "of type number",
  );
  await send('{"percent":100}');
  await expect.poll(() => brewery.valves).toEqual([{ percent: 100 }]);
  expect(cellar.stats().decodeErrors).toBe(0);
});

test("a value that only some receivers accept is sent with a warning", async () => {
  const { server, cellar, program, receiversOf } = await start();
  const brewery = await startBrewery(cellar);
  await brewery.seenBy(server);
  const older = new Neuron("Valve", namespace, jsonCodec(z.object({ isOpen: z.boolean() })));
  (await program("logger")).react(older, () => {});
  await expect.poll(() => receiversOf(valve)).toEqual(["cellar", "logger"]);
  await expect
    .poll(() => server.call("send", { topic: valve.name, json: '{"percent":1}' }))
    .toMatchObject({
      warnings: [expect.stringContaining("/isOpen is required"), "logger does not accept this"],
    });
  await expect.poll(() => brewery.valves).toContainEqual({ percent: 1 });
});

test("each reply is read by its own schema, and names its responder", async () => {
  const { server, cellar, program, receiversOf } = await start();
  const asked = degreesIn("°C");
  cellar.answer(new Question(asked, heatWith({ actual: 2 })), () => heat({ actual: 20 }));
  const newer = new Question(asked, heatWith({ target: 2, actual: 3 }));
  (await program("attic")).answer(newer, () => heat({ actual: 21, target: 4 }));
  await expect.poll(() => receiversOf(asked)).toEqual(["attic", "cellar"]);
  const actuals = {};
  const askOnce = async () => {
    const json = '{"tank":"A","degrees":1}';
    const { reply, responderName } = await server.call("ask", { topic: asked.name, json });
    actuals[responderName] = reply.kind === "json" ? JSON.parse(reply.json).actual : reply.kind;
    return actuals;
  };
  await expect.poll(askOnce, { timeout: 10_000 }).toEqual({ cellar: 20, attic: 21 });
});

test("a message and a request name the schema that has accepted them", async () => {
  const { server, cellar, receiversOf } = await start();
  const [told, asked] = [degreesIn("°C"), degreesIn("°C", {}, "Wanted")];
  const ids = {};
  for (const neuron of [told, asked]) {
    cellar.reactRaw(neuron, (_, { schemaId }) => void (ids[neuron.name] = schemaId));
  }
  cellar.answer(new Question(asked, degreesIn("°C", {}, "Reached")), (request) => request);
  const json = '{"tank":"A","degrees":1}';
  for (const [command, neuron] of [
    ["send", told],
    ["ask", asked],
  ]) {
    await expect.poll(() => receiversOf(neuron)).toEqual(["cellar"]);
    await server.call(command, { topic: neuron.name, json });
    await expect.poll(() => ids[neuron.name]).toBe(identityOf(neuron.codec).id);
  }
});

test("a request that fails runs once, and gives its reason", async () => {
  const { server, cellar } = await start();
  const brewery = await startBrewery(cellar);
  await brewery.seenBy(server);
  expect(await server.call("ask", { topic: ping.name, json: "-1" })).toMatchObject({
    reason: "error",
    message: expect.stringContaining("too low"),
  });
  expect(brewery.pings).toEqual([-1]);
  const json = '{"percent":1}';
  expect(await server.call("ask", { topic: valve.name, json })).toMatchObject({
    reason: "nobody",
  });
});

test("a kept value gets its key, reaches a late subscriber, and is stale after the console", async () => {
  const { server, cellar, program } = await start();
  const codec = jsonCodec(z.object({ tank: z.string(), celsius: z.number() }));
  const setPoint = new Neuron("SetPoint", namespace, codec, { keep: ({ tank }) => tank });
  const topic = setPoint.name;
  await cellar.transmit(setPoint, { tank: "A", celsius: 12 });
  await expect
    .poll(() => server.call("type", { topic }))
    .toMatchObject({ kept: { keyField: "tank" }, schema: { notation: "json-schema" } });
  const json = '{"tank":"B","celsius":4}';
  await expect(server.call("send", { topic, json, key: "A" })).rejects.toThrow("tank");
  await server.call("send", { topic, json });
  await expect
    .poll(() => server.call("values", { topic, limit: 10 }))
    .toMatchObject({ entries: [{ key: "A" }, { key: "B", content: { json } }] });

  const state = (await program("cooler")).state(setPoint);
  await expect.poll(() => state.entry("B")?.value).toEqual({ tank: "B", celsius: 4 });
  expect(state.entry("B")?.isStale).toBe(false);
  await server.stop();
  await expect.poll(() => state.entry("B")?.isStale).toBe(true);
});

test("a sensor's value becomes stale when it ends, after the console has given up the same key", async () => {
  const { server, cellar, program, receiversOf } = await start();
  const codec = jsonCodec(z.object({ tank: z.string(), celsius: z.number() }));
  const reading = new Neuron("Reading", namespace, codec, { keep: ({ tank }) => tank });
  const topic = reading.name;
  const [state, sensor] = [cellar.state(reading), await program("sensor")];
  const celsiusOf = (tank: string) => () => state.all(tank).map(({ value }) => value.celsius);
  await sensor.transmit(reading, { tank: "B", celsius: 2 });
  await expect.poll(celsiusOf("B")).toEqual([2]);
  await expect.poll(() => receiversOf(reading)).toEqual(["cellar"]);
  await expect
    .poll(() => server.call("values", { topic, limit: 9 }))
    .toMatchObject({ totalCount: 1 });
  await expect
    .poll(() => server.call("type", { topic }))
    .toMatchObject({ kept: { keyField: "tank" }, schema: { notation: "json-schema" } });
  // Multicast may leave the key out of a sender's first message, and the sensor ends before a repair.
  await sensor.transmit(reading, { tank: "B", celsius: 2 });
  await sensor.flush();
  await server.call("send", { topic, json: '{"tank":"A","celsius":9}' });
  await server.call("send", { topic, json: '{"tank":"B","celsius":9}' });
  await expect.poll(celsiusOf("A")).toEqual([9]);
  await expect.poll(celsiusOf("B")).toEqual([2, 9]);

  // The sensor overwrites one value, and the operator withdraws the other.
  await sensor.transmit(reading, { tank: "A", celsius: 1 });
  await server.call("withdraw", { topic, key: "B" });
  await expect.poll(celsiusOf("A")).toEqual([1]);
  await expect.poll(celsiusOf("B")).toEqual([2]);
  await sensor.close();
  const stale = { stale: { reason: "closed" } };
  await expect.poll(() => [state.entry("A"), state.entry("B")]).toMatchObject([stale, stale]);
  await expect
    .poll(() => server.call("values", { topic, limit: 9 }))
    .toMatchObject({ entries: [{ text: "1", ...stale }, { text: "2" }] });
});
