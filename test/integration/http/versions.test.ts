/** A running gateway, while the programs around it change their types. */
import { Neuron } from "plexo";
import { capnpCodec } from "plexo/capnp";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import * as z from "zod";
import { brewery, openSite, reading, Temperature } from "./site.ts";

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

test("a posted value turns stale for all when a subscriber would read it in another unit", async () => {
  const site = await openSite();
  const second = await site.addGateway();
  site.program.state(Temperature);
  await post(site, "A", 11);
  const celsius = { value: { degrees: 11 }, units: { degrees: "°C" } };
  await expect.poll(entriesOf(second)).toMatchObject([{ ...celsius, isStale: false }]);
  const fahrenheit = (await site.join("new")).state(version({ keep: "tank" }, reading("°F")));
  await expect.poll(() => fahrenheit.entry("A")?.stale?.reason).toBe("marked");
  for (const each of [site, second])
    await expect.poll(entriesOf(each)).toMatchObject([{ ...celsius, isStale: true }]);
  expect(await post(site, "B")).toMatchObject({ status: 409, reason: "conflict" });
  await site.program.close();
  await expect.poll(async () => (await post(site, "A", 52)).warnings).toEqual([]);
  await expect
    .poll(async () => (await entriesOf(second)())[0])
    .toMatchObject({ value: { degrees: 52 }, units: { degrees: "°F" }, isStale: false });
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
  const { key: oldKey = "" } = await post(site, "A");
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
        [oldKey, true],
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

test("a sender with two versions has only the units that they share", async () => {
  const site = await openSite();
  const litres = z.number().meta({ unit: "l" });
  const send = (unit, degrees) =>
    site.program.transmit(version({ keep: "tank" }, reading(unit).extend({ litres })), {
      tank: "A",
      degrees,
      litres: 1,
    });
  const units = async () => (await entriesOf(site)())?.[0]?.units;
  await send("°C", 10);
  await expect.poll(units).toEqual({ degrees: "°C", litres: "l" });
  const stream = await site.events(topic);
  await send("°F", 50);
  await expect.poll(units).toEqual({ litres: "l" });
  await expect.poll(() => stream.at(-1)?.[1]?.units).toEqual({ litres: "l" });
});

test("the value of a sender that gains a second binary schema is unreadable", async () => {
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
  await expect.poll(state).toMatchObject({ entries: [], unreadableKeys: [""] });
  await expect.poll(() => stream.at(-1)).toEqual(["unreadable", { key: "" }]);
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
