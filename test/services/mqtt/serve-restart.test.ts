/** `plexo serve` restores the last readings from its log. */
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { Reading } from "plexo/mqtt";
import { expect, test } from "vitest";
import * as z from "zod";
import { namespace } from "../../support/console/brewery.ts";
import { openNetwork } from "../../support/console/network.ts";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { connectDevices, startHouse } from "./house.ts";

const schema = z.object({ tank: z.string(), plato: z.number().meta({ unit: "°P" }) });
const Gravity = new Neuron("Gravity", namespace, jsonCodec(schema), { keep: "tank" });
const restored = { isStale: true, stale: { reason: "restored" } };

test("readings and posts are back after each restart, stale and with their age", async () => {
  const [{ broker }, { via, program }] = [await startHouse(), await openNetwork()];
  const log = ["--log", makeFolder()("log.mcap"), "--max-size", "1GB"];
  const start = () => startServe([`${broker.url}?discover`, via, ...log]);
  let served = await start();
  const restart = async () => {
    await served.stop();
    expect(String(served.command.stderr)).not.toContain("not restored");
    served = await start();
  };
  const entries = async ({ name }: Neuron) => (await served.json(`/state/${name}`)).entries;
  const shown = async ({ name }: Neuron) =>
    (await served.call("values", { topic: name, limit: 9 })).entries;
  const post = (tank: string, plato: number) =>
    served.json(`/topics/${Gravity.name}`, { tank, plato });
  const { announce, send } = await connectDevices(broker);
  await announce("sensor/tank", { state_topic: "tank", unit_of_measurement: "°C" });
  const panel = await program("panel");
  panel.state(Gravity);
  const report = (text: string) => send("tank", text).then(() => shown(Reading));
  await expect.poll(() => report("11.5")).toMatchObject([{ text: "11.5" }]);
  for (const tank of ["A", "B", "C"])
    await expect.poll(() => post(tank, 12)).toMatchObject({ kept: true });
  await expect.poll(() => shown(Gravity)).toHaveLength(3);
  const [{ timeMs }] = await shown(Reading);

  await restart();
  const gravity = { ...restored, value: { plato: 12 }, units: { plato: "°P" } };
  await expect.poll(() => entries(Gravity)).toMatchObject([gravity, gravity, gravity]);
  await expect.poll(() => shown(Gravity)).toHaveLength(3);
  const headers = { authorization: `Bearer ${served.token}` };
  await fetch(`${served.origin}/state/${Gravity.name}/C`, { method: "DELETE", headers });
  await expect.poll(() => shown(Gravity)).toHaveLength(2);

  await restart();
  await expect.poll(() => entries(Gravity)).toMatchObject([gravity, gravity]);
  await expect
    .poll(() => shown(Reading))
    .toMatchObject([{ text: "11.5", stale: restored.stale, timeMs: expect.closeTo(timeMs, -1) }]);
  const ageMsMin = Date.now() - timeMs - 5;
  expect((await entries(Reading))[0].ageMs).toBeGreaterThan(ageMsMin);
  const late = (await program("late")).state(Reading);
  await expect.poll(() => late.entry("sensor/tank")).toMatchObject(restored);
  expect(await (await served.request("/metrics")).text()).not.toMatch(/^plexo_value\{/m);

  const forged = { entity: "sensor/tank", name: "Tank", platform: "sensor", value: 99 };
  expect(await served.json(`/topics/${Reading.name}?key=sensor/tank`, forged)).toMatchObject({
    status: 409,
  });

  await expect.poll(() => report("9.5")).toMatchObject([{ text: "9.5" }]);
  await expect.poll(() => late.entry("sensor/tank")?.isStale).toBe(false);
  await post("A", 8);
  await panel.transmit(Gravity, { tank: "B", plato: 7 });
  const states = async () => (await entries(Gravity)).map((it) => [it.value.plato, it.isStale]);
  await expect.poll(states).toContainEqual([7, false]);
  await panel.close();
  await expect.poll(states).toEqual([
    [8, false],
    [7, true],
  ]);

  const postOwn = () =>
    served.json(`/topics/${Reading.name}?key=float`, { ...forged, entity: "float" });
  await postOwn();
  await expect.poll(() => shown(Reading)).toHaveLength(2);
  await restart();
  await expect.poll(() => entries(Reading)).toMatchObject([restored, restored]);
  expect(await postOwn()).toMatchObject({ kept: true });
});

test("a retained message does not bring back a removed reading, but a new one does", async () => {
  const { broker, announce, retain } = await startHouse();
  const args = [`${broker.url}?discover`, "--log", makeFolder()("log.mcap"), "--max-size", "1GB"];
  let served = await startServe(args);
  const addSensor = async (name: string) => {
    await retain(name, "11");
    await announce(`sensor/${name}`, {
      state_topic: name,
      availability_topic: "status",
      unit_of_measurement: "°C",
    });
  };
  const states = async () => {
    const { entries = [] } = await served.json(`/state/${Reading.name}`);
    return entries.map(({ key, isStale }) => `${key} ${isStale ? "stale" : "fresh"}`);
  };
  await retain("status", "offline");
  await addSensor("old");
  await expect.poll(states).toEqual(["sensor/old stale"]);
  const headers = { authorization: `Bearer ${served.token}` };
  await fetch(`${served.origin}/state/${Reading.name}/sensor/old`, { method: "DELETE", headers });
  expect(await states()).toEqual([]);

  await served.stop();
  await addSensor("other");
  served = await startServe(args);
  await expect.poll(states).toEqual(["sensor/other stale"]);
  await retain("status", "online");
  await retain("old", "12");
  await expect.poll(states).toContain("sensor/old fresh");
});

test("the deletion of a stale post warns of a broker that has missed it", async () => {
  const [{ broker }, { via, program }] = [await startHouse(), await openNetwork()];
  const served = await startServe([broker.url, via, "--stale-after", "1s"]);
  (await program("panel")).state(Gravity);
  const post = () => served.json(`/topics/${Gravity.name}`, { tank: "A", plato: 12 });
  await expect.poll(post).toMatchObject({ kept: true });
  await broker.stop();
  await expect.poll(async () => (await served.request("/health")).status).toBe(503);
  const path = `/state/${Gravity.name}`;
  await expect.poll(() => served.json(path)).toMatchObject({ entries: [{ isStale: true }] });

  const headers = { authorization: `Bearer ${served.token}` };
  const response = await fetch(`${served.origin}${path}/A`, { method: "DELETE", headers });

  expect((await response.json()).warnings).toEqual([expect.stringContaining("is disconnected")]);
});
