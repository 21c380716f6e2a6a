/** A running gateway, while the programs around it change their types. */

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Neuron, Plexus, Question } from "plexo";
import { avroCodec } from "plexo/avro";
import { capnpCodec } from "plexo/capnp";
import { jsonCodec } from "plexo/json";
import { fileStore } from "plexo/store";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { ignoreSchemasInMessages } from "../../support/missing-schemas.ts";
import { brewery, openSite, Pour, reading, Temperature } from "./site.ts";

const topic = Temperature.name;
const version = (options, schema = reading()) =>
  new Neuron("Temperature", brewery, jsonCodec(schema), options);
const post = async ({ call }, tank, degrees = 1, query = "") =>
  (await call(`/topics/${topic}${query}`, { body: { tank, degrees } })).json;
const entriesOf =
  ({ call }) =>
  async () =>
    (await call(`/state/${topic}`)).json.entries;
const described =
  ({ call }) =>
  async () =>
    (await call("/topics")).json.find((each) => each.topic === topic);
const expired = { stale: { reason: "expired" } };

test("a subscriber's longer limit does not outlast that of the gateway or of a sender", async () => {
  const site = await openSite({}, "&staleAfter=200ms");
  site.program.state(version({ keep: "tank", staleAfterMs: 600_000 }));
  await post(site, "A");
  const probe = await site.join("probe");
  await probe.transmit(version({ keep: "tank", staleAfterMs: 100 }), { tank: "B", degrees: 1 });
  await expect.poll(entriesOf(site)).toMatchObject([expired, expired]);
});

test("a limit that the type gains applies to earlier values, open streams and other subscribers", async () => {
  const site = await openSite();
  const unlimited = site.program.state(Temperature);
  await post(site, "A");
  const stream = await site.events(topic);
  const strict = await site.join("strict");
  strict.state(version({ keep: "tank", staleAfterMs: 100 }));
  await expect.poll(entriesOf(site)).toMatchObject([expired]);
  await expect.poll(() => stream.at(-1)).toMatchObject(["entry", expired]);
  await post(site, "B");
  await expect.poll(() => unlimited.entry("B")).toMatchObject(expired);
  const count = stream.length;
  await strict.close();
  await expect.poll(() => stream.slice(count).some(([, { key }]) => key === "A")).toBe(true);
  expect(await entriesOf(site)()).toMatchObject([expired, expired]);
});

test("a posted value keeps its unit, and is a mismatch for a subscriber with another", async () => {
  const site = await openSite();
  const second = await site.addGateway();
  const old = site.program.state(Temperature);
  await post(site, "A", 11);
  const celsius = { value: { degrees: 11 }, units: { degrees: "°C" }, isStale: false };
  await expect.poll(entriesOf(second)).toMatchObject([celsius]);
  const updated = await site.join("new");
  const fahrenheit = updated.state(version({ keep: "tank" }, reading("°F")));
  await expect.poll(() => updated.stats().dropped.undecodable).toBeGreaterThan(0);
  expect(fahrenheit.size).toBe(0);
  await expect.poll(() => post(site, "A", 11)).toMatchObject({ status: 409, reason: "conflict" });
  expect(old.entry("A").isStale).toBe(false);
  await site.program.close();
  // Neither gateway counts as a subscriber in °C.
  await expect.poll(async () => (await post(second, "B", 50)).warnings).toEqual([]);
  await expect.poll(async () => (await post(site, "C", 52)).warnings).toEqual([]);
  const [b, c] = [50, 52].map((degrees) => ({ value: { degrees }, units: { degrees: "°F" } }));
  for (const each of [site, second])
    await expect.poll(entriesOf(each)).toMatchObject([celsius, b, c]);
  await expect.poll(() => fahrenheit.entry("C")?.isStale).toBe(false);
});

test("a posted message names the schema that accepted it", async () => {
  const site = await openSite();
  await site.program.react(version({}), () => {}).ready;
  const stream = await site.events(topic);
  const mismatches = [];
  const hidden = await site.join("hidden", { visibility: "hidden" });
  hidden.on("incident", ({ kind, message }) => {
    if (kind === "schema-mismatch") mismatches.push(message);
  });
  await hidden.react(version({}, reading("°F")), () => {}).ready;
  await post(site, "A");
  await expect.poll(() => mismatches).toEqual([expect.stringContaining("at /degrees")]);
  await expect.poll(() => stream.at(-1)).toMatchObject(["message", { units: { degrees: "°C" } }]);
});

test("a responder with another unit refuses a posted request", async () => {
  const site = await openSite();
  const pourOf = (amount) =>
    new Question(new Neuron("Pour", brewery, jsonCodec(z.object({ amount }))), Pour.answered);
  const inMillilitres = pourOf(z.number().meta({ unit: "ml" }));
  await site.program.react(inMillilitres.asked, () => {}).ready;
  const poured = [];
  // Its own schema does not accept 500, so the gateway sends the value in ml.
  const inLitres = pourOf(z.number().max(9).meta({ unit: "l" }));
  const tap = await site.join("tap");
  await tap.answer(inLitres, ({ amount }) => ({ left: poured.push(amount) })).ready;
  const ask = () => site.call(`/ask/${Pour.asked.name}`, { body: { amount: 500 } });
  await expect.poll(async () => (await ask()).json.detail).toMatch(/another schema.*ml/);
  expect(poured).toEqual([]);
});

test("each reply is read by its own schema", async () => {
  const site = await openSite();
  const amounts = { left: 7, spilled: 1 };
  const names = new Set();
  for (const order of [Object.keys(amounts), Object.keys(amounts).toReversed()]) {
    const fields = order.map((name) => ({ name, type: "int" }));
    const codec = avroCodec({ type: "record", name: "Poured", fields });
    const question = new Question(Pour.asked, new Neuron("Poured", brewery, codec));
    const tap = await site.join(order[0]);
    await tap.answer(question, () => (names.add(order[0]), amounts)).ready;
  }
  const ask = async () =>
    (await site.call(`/ask/${Pour.asked.name}`, { body: { litres: 1 } })).json;
  for (let count = 0; count < 1_000 && names.size < 2; count++) {
    expect(await Promise.all([ask(), ask(), ask()])).toEqual([amounts, amounts, amounts]);
  }
  expect(names.size).toBe(2);
});

test("a harmless change of the type leaves a posted value fresh", async () => {
  const site = await openSite();
  site.program.state(Temperature);
  await post(site, "A");
  await site.program.close();
  const wider = reading().extend({ note: z.string().optional() });
  const state = (await site.join("new")).state(version({ keep: "tank" }, wider));
  await expect.poll(async () => (await described(site)())?.schema.text).toContain("note");
  await post(site, "B");
  await expect
    .poll(() => [...state.entries()].map(({ isStale }) => isStale))
    .toEqual([false, false]);
});

test.for([
  [true, "tank", "B"],
  ["tank", true, ""],
  ["tank", "degrees", "2"],
])("keep changes from %s to %s", async ([before, after, key]) => {
  const site = await openSite();
  site.program.state(version({ keep: before }));
  await post(site, "A");
  await site.program.close();
  const state = (await site.join("new")).state(version({ keep: after }));
  await expect
    .poll(async () => (await described(site)())?.kept)
    .toEqual(after === true ? { hasKeys: false } : { hasKeys: true, keyField: after });
  expect(await post(site, "B", 2)).toMatchObject({ kept: true, ...(key && { key }) });
  await expect.poll(() => state.entry(key)).toMatchObject({ value: { tank: "B" }, isStale: false });
  await expect
    .poll(async () => (await entriesOf(site)()).map((each) => [each.key, each.isStale]))
    .toEqual(
      [
        ["A", true],
        [key, false],
      ].sort(([a], [b]) => (a < b ? -1 : 1)),
    );
});

test("a key field that a function has replaced is forgotten", async () => {
  const site = await openSite();
  site.program.state(Temperature);
  await post(site, "A");
  await site.program.close();
  (await site.join("new")).state(version({ keep: ({ tank }) => `x${tank}` }));
  await expect.poll(() => post(site, "B", 1, "?key=xB")).toMatchObject({ kept: true, key: "xB" });
});

test("a stream that was opened before its type was kept reports staleness", async () => {
  const site = await openSite();
  await site.program.react(version({}), () => {}).ready;
  const stream = await site.events(topic);
  const probe = await site.join("probe");
  await probe.transmit(Temperature, { tank: "A", degrees: 1 });
  await expect.poll(() => stream.at(-1)).toMatchObject(["entry", { key: "A", isStale: false }]);
  await probe.close();
  await expect.poll(() => stream.at(-1)).toMatchObject(["entry", { key: "A", isStale: true }]);
});

test("a unit that the value names itself labels its number", async () => {
  const { program, call } = await openSite();
  const schema = z.object({ value: z.number(), unit: z.string() });
  await program.transmit(version({ keep: true }, schema), { value: 9.5, unit: "°C" });
  await expect.poll(async () => (await call("/metrics")).text).toContain('unit="°C"} 9.5');
});

test("a value of a union has the unit of its own branch", async () => {
  const site = await openSite();
  const branch = (tank, unit) =>
    z.object({ tank: z.literal(tank), degrees: z.number().meta({ unit }).nullable() });
  site.program.state(
    version({ keep: "tank" }, z.union([branch("A", "°C"), branch("B", "°F"), branch("C")])),
  );
  for (const tank of "ABC") await post(site, tank);
  await expect
    .poll(async () => (await entriesOf(site)()).map(({ units }) => units))
    .toEqual([{ degrees: "°C" }, { degrees: "°F" }, {}]);
});

test("OpenAPI asks for the subscriber's unit, although a sender has another", async () => {
  const site = await openSite();
  site.program.state(Temperature);
  await (await site.join("probe")).transmit(
    version({ keep: "tank" }, reading("degrees Fahrenheit")),
    { tank: "A", degrees: 50 },
  );
  await expect.poll(entriesOf(site)).toMatchObject([{ units: { degrees: "degrees Fahrenheit" } }]);
  const { schemas } = (await site.call("/openapi.json")).json.components;
  expect(schemas.Temperature.properties.degrees.unit).toBe("°C");
});

test("each message of a sender with two versions has its own unit, from the first on", async () => {
  const site = await openSite();
  await site.program.react(version({}), () => {}).ready;
  const stream = await site.events(topic);
  const probe = await site.join("probe");
  const units = ["°C", "°F", "°C", "K"];
  for (const unit of units)
    await probe.transmit(version({}, reading(unit)), { tank: "A", degrees: 1 });
  await expect.poll(() => stream.slice(1).map(([, data]) => data.units?.degrees)).toEqual(units);
});

test("each kept value of a sender with two binary schemas is read by its own", async () => {
  const site = await openSite();
  const [older, newer] = ["celsius", "kelvin"].map((name) => {
    const text = `struct Heat {  # 1 words, 0 pointers\n  ${name} :Int32;  # from bit 0\n}`;
    return new Neuron("Heat", brewery, capnpCodec(text), { keep: true });
  });
  const state = async () => (await site.call(`/state/${older.name}`)).json;
  await site.program.transmit(older, { celsius: 11 });
  await expect.poll(state).toMatchObject({ entries: [{ value: { celsius: 11 } }] });
  const stream = await site.events(older.name);
  await site.program.transmit(newer, { kelvin: 284 });
  await expect
    .poll(() => stream.map(([name, { value }]) => value ?? name))
    .toEqual([{ celsius: 11 }, "ready", { kelvin: 284 }]);
  expect(await state()).toMatchObject({ entries: [{ value: { kelvin: 284 } }] });
});

test("a stored value is not served after its program has changed the unit", async () => {
  const site = await openSite();
  const folder = await mkdtemp(join(tmpdir(), "plexo-http-"));
  const durableIn = (unit) => version({ keep: "tank", durable: true }, reading(unit));
  const before = new Plexus({ store: fileStore(folder) });
  await before.transmit(durableIn("°F"), { tank: "A", degrees: 50 });
  await before.close();
  const after = await site.join("controller", { store: fileStore(folder) });
  onTestFinished(() => after.close().then(() => rm(folder, { recursive: true })));
  await after.transmit(durableIn("°C"), { tank: "B", degrees: 11 });
  await expect
    .poll(entriesOf(site))
    .toMatchObject([
      { key: "B", value: { degrees: 11 }, units: { degrees: "°C" }, isStale: false },
    ]);
  const { text } = await site.call("/metrics");
  expect(text).toContain('key="B",field="degrees",unit="°C"} 11');
  expect(text).not.toContain('key="A",field');
});

test("the values of a sender whose schemas are missing are not read by a subscriber's", async () => {
  const site = await openSite();
  const heatOf = (name) => {
    const codec = avroCodec({ type: "record", name: "Heat", fields: [{ name, type: "int" }] });
    return new Neuron("Heat", brewery, codec, { keep: true });
  };
  const Heat = heatOf("target");
  site.program.state(Heat);
  site.program.state(Temperature);
  ignoreSchemasInMessages();
  const probe = await site.join("probe", { visibility: "hidden" });
  await probe.transmit(heatOf("actual"), { actual: 20 });
  await probe.transmit(version({ keep: "tank" }, reading("°F")), { tank: "A", degrees: 50 });
  await expect
    .poll(async () => (await site.call(`/state/${Heat.name}`)).json)
    .toMatchObject({ entries: [], unreadableKeys: [""] });
  await expect
    .poll(async () => (await entriesOf(site)()).map(({ value, units }) => [value.degrees, units]))
    .toEqual([[50, {}]]);
});

test("a stream repeats an entry whose schema arrives late", async () => {
  const site = await openSite();
  site.program.state(Temperature);
  const stream = await site.events(topic);
  const Fahrenheit = version({ keep: "tank" }, reading("°F"));
  ignoreSchemasInMessages();
  const probe = await site.join("probe", { visibility: "hidden" });
  await probe.transmit(Fahrenheit, { tank: "A", degrees: 50 });
  const units = () => stream.slice(1).map(([, data]) => data.units);
  await expect.poll(units).toEqual([{}]);
  (await site.join("panel")).state(Fahrenheit);
  await expect.poll(units).toEqual([{}, { degrees: "°F" }]);
});

test("a stream gets the units of an unchanged value once they are known", async () => {
  const site = await openSite();
  site.program.state(Temperature);
  await expect.poll(entriesOf(site)).toEqual([]);
  const stream = await site.events(topic);
  const schemaless = new Neuron("Temperature", brewery, jsonCodec(), { keep: "tank" });
  await (await site.join("probe")).transmit(schemaless, { tank: "A", degrees: 1 });
  await expect.poll(() => stream.at(-1)).toMatchObject(["entry", { units: { degrees: "°C" } }]);
});
