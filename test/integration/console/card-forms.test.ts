/** Which schema checks a setting's posts and forms, and what the card offers for a refused setting. */
import { randomUUID } from "node:crypto";
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import * as z from "zod";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { follow, topic } from "../../support/console/setting-site.ts";

const degrees = (unit = "°C") => z.number().meta({ unit });
const setPointWith = (fields: z.ZodRawShape = {}) => {
  const codec = jsonCodec(z.object({ tank: z.string(), target: degrees(), ...fields }));
  const options = { keep: "tank", durable: true } as const;
  return new Neuron("SetPoint", "dev.brewery", codec, options) as Neuron;
};
const upTo = (max: number) => setPointWith({ target: degrees().max(max) });

async function startSite() {
  const path = makeFolder();
  const url = `mesh://${randomUUID().slice(0, 8)}`;
  const tokens = ["--token-file", path("admin"), "--read-token-file", path("read")];
  const start = () => startServe([url, "--store", path("store"), ...tokens]);
  let served = await start();
  const cards = async () =>
    (await served.call("overview", { search: "", limit: 10, selected: [] })).cards;
  const rowOf = async (key: string) =>
    (await cards()).flatMap(({ rows }) => rows).find((row) => row.key === key);
  return {
    cards,
    rowOf,
    served: () => served,
    writer: (name: string, type: Neuron) => follow(served, name, type),
    reader: (name: string, type: Neuron) => follow({ ...served, ...served.reader }, name, type),
    /** Saves a value from a client that then leaves. */
    async save(type: Neuron, value: object) {
      const { client } = await follow(served, "office", type);
      await client.transmit(type, value);
      await client.close();
    },
    /** Afterwards, posts have the schema of the newest stored value. */
    async restart() {
      served.command.child.kill("SIGTERM");
      await served.command.exitCode;
      served = await start();
    },
    async expectLimit(key: string, max: number) {
      await expect
        .poll(async () => (await rowOf(key))?.durableSchema)
        .toContain(`"maximum": ${max}`);
    },
    async post(tank: string, target: number) {
      await expect.poll(() => rowOf(tank)).toMatchObject({ durableSchema: expect.any(String) });
      return (await served.request(`/topics/${topic}`, { tank, target })).status;
    },
    /** Makes the calls of the Change button. */
    async change(key: string, target: number) {
      await expect.poll(() => rowOf(key)).toMatchObject({ durableSchema: expect.any(String) });
      const { durableJson = "", durableSchema: schema } = (await rowOf(key)) ?? {};
      const json = JSON.stringify({ ...JSON.parse(durableJson), target });
      return served.call("send", { topic, key, json, schema });
    },
  };
}

async function upgradedSite(old: Neuron, current: Neuron, fields = {}) {
  const site = await startSite();
  await site.save(old, { tank: "A", target: 20, ...fields });
  await site.save(current, { tank: "B", target: 20, ...fields });
  await site.restart();
  return site;
}

test.each([true, false])("a post has its key's range; controller runs: %s", async (isRunning) => {
  const Ale = setPointWith({ target: degrees().min(15).max(25) });
  const site = await startSite();
  await site.save(Ale, { tank: "A", target: 18 });
  await site.save(upTo(14), { tank: "B", target: 2 });
  await site.restart();
  if (isRunning) await site.writer("ale", Ale);
  const posts = [site.post("A", 20), site.post("A", 8), site.post("B", 8), site.post("B", 20)];
  expect(await Promise.all(posts)).toEqual([202, 422, 202, 422]);
  expect((await site.writer("ale", Ale)).state.fresh("A")).toMatchObject({ target: 20 });
});

test("a post has the raised limit of its key's running controller", async () => {
  const site = await upgradedSite(upTo(30), upTo(40));
  await site.writer("thermostat", upTo(40));
  await site.expectLimit("A", 40);
  expect(await site.post("A", 35)).toBe(202);
});

test("Change accepts what a raised limit allows", async () => {
  const site = await upgradedSite(upTo(30), upTo(40));
  const { state } = await site.writer("thermostat", upTo(40));
  await site.expectLimit("A", 40);
  await site.change("A", 35);
  await expect.poll(() => state.fresh("A")).toMatchObject({ target: 35 });
});

test("Change refuses what a lowered limit forbids", async () => {
  const site = await upgradedSite(upTo(40), upTo(30));
  await site.writer("thermostat", upTo(30));
  await site.expectLimit("A", 30);
  await expect(site.change("A", 35)).rejects.toThrow(/30/);
});

test("a key keeps its range while no writer follows it", async () => {
  const site = await upgradedSite(upTo(40), upTo(30));
  await site.reader("display", upTo(30));
  await site.change("A", 35);
  const { state } = await site.writer("ale", upTo(40));
  expect(state.fresh("A")).toMatchObject({ target: 35 });
});

test.each([
  ["has that range", upTo(40)],
  ["has another range since", upTo(41)],
])("beside another key's writer, a key keeps its range if its controller %s", async (_, type) => {
  const site = await upgradedSite(upTo(40), upTo(30));
  await site.writer("lager", upTo(30));
  await site.expectLimit("A", 30);
  const { state } = await site.writer("ale", type);
  await site.expectLimit("A", 40);
  await site.change("A", 35);
  await expect.poll(() => state.fresh("A")).toMatchObject({ target: 35 });
});

test("a reader's wider range admits no value that the only writer would refuse", async () => {
  const site = await upgradedSite(upTo(40), upTo(30));
  const { state } = await site.writer("thermostat", upTo(30));
  await site.expectLimit("A", 30);
  await site.reader("display", upTo(40));
  await site.expectLimit("A", 40);
  await expect(site.change("A", 35)).rejects.toThrow("must be at most 30");
  expect(state.fresh("A")).toMatchObject({ target: 20 });
});

test("a key keeps a unit that only its description names", async () => {
  const described = (unit: string) => setPointWith({ target: z.number().describe(unit) });
  const site = await upgradedSite(described("Celsius"), described("Fahrenheit"));
  await site.writer("new thermostat", described("Fahrenheit"));
  await site.change("A", 10);
  expect((await site.rowOf("A"))?.durableSchema).toContain("Celsius");
});

test("a key keeps its own schema if that of posts lists only other keys", async () => {
  const only = (tank: string) => setPointWith({ tank: z.literal(tank) });
  const site = await upgradedSite(only("A"), only("B"));
  await site.writer("lager", only("B"));
  await site.change("A", 10);
  const { state } = await site.writer("ale", only("A"));
  expect(state.fresh("A")).toMatchObject({ target: 10 });
});

const steps = (unit: string) => ({ steps: z.array(z.object({ target: degrees(unit) })) });
test.each([
  ["a number", {}, { target: degrees("°F") }, {}],
  ["a number whose unit is gone", {}, { target: z.number() }, {}],
  ["the elements of an array", steps("°C"), steps("°F"), { steps: [{ target: 4 }] }],
])("Change keeps the stored unit of %s", async (_, old, current, fields) => {
  const site = await upgradedSite(setPointWith(old), setPointWith(current), fields);
  await site.writer("new thermostat", setPointWith(current));
  await site.change("A", 10);
  await expect.poll(() => site.rowOf("A")).toMatchObject({ unit: "°C", text: /^10/ });
  const { state } = await site.writer("thermostat", setPointWith(old));
  expect(state.fresh("A")).toMatchObject({ target: 10, ...fields });
});

test("a reader's form has its name, and a writer's form goes first", async () => {
  const site = await startSite();
  await site.save(setPointWith(), { tank: "A", target: 12 });
  const repair = async () => (await site.rowOf("A"))?.repair;
  await site.reader("display", setPointWith({ target: degrees("°F") }));
  await expect.poll(repair).toMatchObject({ readerName: "display (client)" });
  await site.writer("thermostat", setPointWith({ batch: z.string() }));
  await site.reader("tablet", setPointWith({ target: degrees("K") }));
  await expect.poll(async () => (await site.rowOf("A"))?.warning).toMatch(/tablet/);
  expect(await repair()).toMatchObject({ schema: expect.stringContaining("batch") });
  expect(await repair()).not.toHaveProperty("readerName");
});

test.each([
  ["an enumeration", z.enum(["A", "B"])],
  ["a literal", z.literal("A")],
])("a key outside %s can be removed, and gets no form that cannot be saved", async (_, tank) => {
  const site = await startSite();
  for (const key of ["A", "Tank A"]) await site.save(setPointWith(), { tank: key, target: 12 });
  const { client } = await site.writer("thermostat", setPointWith({ tank }));
  client.state(setPointWith({ tank }));
  const codec = jsonCodec(z.object({ tank: z.string(), gravity: z.number() }));
  const Gravity = new Neuron("Gravity", "dev.brewery", codec, { keep: "tank" });
  await client.transmit(Gravity, { tank: "A", gravity: 1.05 });
  await expect.poll(async () => (await site.rowOf("Tank A"))?.warning).toMatch(/^thermostat/);
  await expect.poll(async () => (await site.cards())[0].rows.length).toBe(3);
  expect(await site.rowOf("Tank A")).not.toHaveProperty("repair");
  const [{ removal }] = await site.cards();
  expect(removal?.settings.map(({ label }) => label)).toEqual([
    expect.stringMatching(/ °C \(key "A"\)$/),
    expect.stringMatching(/ °C \(key "Tank A"\)$/),
  ]);
  const findings = await site.served().call("why", { topic });
  expect(findings.find(({ state }) => state === "wrong")?.remedy).toContain("Remove");
});
