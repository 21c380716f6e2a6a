/** State, event streams and metrics over HTTP. */
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import { Values } from "../../../src/server/http/values.ts";
import { Bubble, brewery, openSite, Pour, reading, Temperature } from "./site.ts";

const samplesIn = ({ text }) => text.split("\n").filter((line) => line.startsWith("plexo_value"));
const labels = `topic="${Temperature.name}"`;

test("each value has its sender's unit, and turns stale with its sender in every route", async () => {
  const { program, join, call, events } = await openSite();
  const probe = await join("probe");
  await program.transmit(Temperature, { tank: "A/1", degrees: 10, isOn: true });
  const Fahrenheit = new Neuron("Temperature", brewery, jsonCodec(reading("°F")), { keep: "tank" });
  await probe.transmit(Fahrenheit, { tank: 'B"', degrees: 50 });
  const entries = async () => (await call(`/state/${Temperature.name}`)).json.entries;
  await expect.poll(entries).toMatchObject([
    {
      key: "A/1",
      value: { degrees: 10 },
      isStale: false,
      senderName: "cellar",
      units: { degrees: "°C" },
    },
    {
      key: 'B"',
      value: { degrees: 50 },
      isStale: false,
      senderName: "probe",
      units: { degrees: "°F" },
    },
  ]);
  expect((await call(`/state/${Temperature.name}/A%2F1`)).json.key).toBe("A/1");
  expect((await call(`/state/${Temperature.name}/C`)).json).toMatchObject({
    status: 404,
    reason: "unknown-key",
  });
  const stream = await events(Temperature.name);
  await expect.poll(() => stream.map(([name]) => name)).toEqual(["entry", "entry", "ready"]);
  await probe.close();
  const stale = {
    key: 'B"',
    isStale: true,
    stale: { since: expect.any(String) },
    units: { degrees: "°F" },
  };
  await expect.poll(() => stream.at(-1)).toMatchObject(["entry", stale]);
  expect((await entries())[1]).toMatchObject(stale);
  expect(samplesIn(await call("/metrics")).sort()).toEqual([
    "plexo_value_series_omitted 0",
    `plexo_value_stale{${labels},key="A/1"} 0`,
    `plexo_value_stale{${labels},key="B\\""} 1`,
    `plexo_value{${labels},key="A/1",field="degrees",unit="°C"} 10`,
    `plexo_value{${labels},key="A/1",field="isOn",unit=""} 1`,
  ]);
  program.withdraw(Temperature, "A/1");
  await expect.poll(() => stream.at(-1)).toEqual(["withdrawn", { key: "A/1" }]);
});

test("a posted value is kept for late subscribers, also while no subscriber runs, and expires", async () => {
  const { program, join, call } = await openSite({}, "&staleAfter=2s");
  program.state(Temperature);
  const post = async (tank, query = "") =>
    (await call(`/topics/${Temperature.name}${query}`, { body: { tank, degrees: 5 } })).json;
  expect(await post("A")).toEqual({ topic: Temperature.name, kept: true, key: "A", warnings: [] });
  expect(await post("A", "?key=B")).toMatchObject({ status: 400 });
  await program.close();
  await expect.poll(async () => (await call("/topics")).json).toEqual([]);
  expect(await post("B")).toMatchObject({ kept: true, key: "B" });
  const late = (await join("late")).state(Temperature);
  await expect.poll(() => [...late.keys()].sort()).toEqual(["A", "B"]);
  await expect.poll(() => late.entry("B").stale?.reason).toBe("expired");
  await expect
    .poll(async () => (await call(`/state/${Temperature.name}/B`)).json)
    .toMatchObject({ stale: { reason: "expired" }, units: { degrees: "°C" } });
});

test("a posted value does not return when the sender of a newer one ends", async () => {
  const { program, join, call } = await openSite();
  const state = program.state(Temperature);
  await call(`/topics/${Temperature.name}`, { body: { tank: "A", degrees: 1 } });
  const panel = await join("panel");
  await panel.transmit(Temperature, { tank: "A", degrees: 2 });
  await expect.poll(() => state.all("A").map(({ value }) => value.degrees)).toEqual([2]);
  await panel.close();
  await expect
    .poll(async () => (await call(`/state/${Temperature.name}/A`)).json)
    .toMatchObject({ value: { degrees: 2 }, isStale: true });
});

test("without a known key, a value is published but not kept, and the response says so", async () => {
  const { program, call } = await openSite();
  const Level = new Neuron("Level", brewery, jsonCodec(reading()), { keep: ({ tank }) => tank });
  const state = program.state(Level);
  const post = async (tank, query = "") =>
    (await call(`/topics/${Level.name}${query}`, { body: { tank, degrees: 5 } })).json;
  const unkept = { kept: false, warnings: [expect.stringMatching(/key is unknown/)] };
  expect(await post("A")).toMatchObject(unkept);
  expect(await post("B", "?key=B")).toMatchObject({ kept: true, key: "B" });
  await expect.poll(() => [...state.keys()].sort()).toEqual(["A", "B"]);
  expect((await call(`/state/${Level.name}`)).json).toMatchObject({ entries: [{ key: "B" }] });
});

test("a value that fits no schema is reported as unreadable, in place of the one before", async () => {
  const { program, join, call } = await openSite();
  program.state(Temperature);
  const script = await join("script");
  const Untyped = new Neuron("Temperature", brewery, jsonCodec(), { keep: "tank" });
  await script.transmit(Untyped, { tank: "A", degrees: 5 });
  const read = async () => (await call(`/state/${Temperature.name}`)).json;
  await expect
    .poll(read)
    .toMatchObject({ entries: [{ value: { degrees: 5 }, units: { degrees: "°C" } }] });
  await script.transmit(Untyped, { tank: "A", degrees: "n/a" });
  await expect.poll(read).toEqual({ entries: [], isComplete: false, unreadableKeys: ["A"] });
  expect((await call(`/state/${Temperature.name}/A`)).status).toBe(502);
  expect(samplesIn(await call("/metrics"))).toEqual([
    `plexo_value_stale{${labels},key="A"} 1`,
    "plexo_value_series_omitted 0",
  ]);
});

test("the list has a key that has taken another's place since the last request", async () => {
  const { program, call } = await openSite();
  const keys = async () =>
    (await call(`/state/${Temperature.name}`)).json.entries?.map(({ key }) => key);
  for (const tank of ["C", "B"]) await program.transmit(Temperature, { tank, degrees: 1 });
  await expect.poll(keys).toEqual(["B", "C"]);
  program.withdraw(Temperature, "C");
  await program.transmit(Temperature, { tank: "A", degrees: 1 });
  await expect.poll(async () => (await call(`/state/${Temperature.name}/A`)).status).toBe(200);
  expect(await keys()).toEqual(["A", "B"]);
});

test("a read weighs only the keys that have several values or a doubt", async () => {
  const Cool = new Neuron(
    "Temperature",
    brewery,
    jsonCodec(reading().refine(({ degrees }) => degrees < 30)),
    { keep: "tank" },
  );
  const { program, join, call } = await openSite({ types: [Cool] });
  const probe = await join("probe");
  const read = async () => (await call(`/state/${Temperature.name}`)).json;
  for (const tank of ["A", "B", "C"]) await program.transmit(Temperature, { tank, degrees: 1 });
  await probe.transmit(Temperature, { tank: "B", degrees: 2 });
  await expect.poll(async () => (await read()).entries[1]?.value.degrees).toBe(2);
  await program.transmit(Temperature, { tank: "C", degrees: 99 });
  await expect.poll(read).toMatchObject({ unreadableKeys: ["C"] });
  await program.transmit(Temperature, { tank: "A", degrees: 3 });

  const readLater = vi.spyOn(Values.prototype, "readLater");
  onTestFinished(() => readLater.mockRestore());
  await expect.poll(read).toMatchObject({
    entries: [{ value: { degrees: 3 }, units: { degrees: "°C" } }, { value: { degrees: 2 } }],
    unreadableKeys: ["C"],
  });
  expect(new Set(readLater.mock.calls.map(([, { key }]) => key))).toEqual(new Set(["B", "C"]));
});

test("series beyond the limit are counted", async () => {
  const { program, call } = await openSite({ seriesMax: 4 });
  for (const tank of "ABC") await program.transmit(Temperature, { tank, degrees: 1 });
  await expect
    .poll(async () => samplesIn(await call("/metrics")).slice(4))
    .toEqual(["plexo_value_series_omitted 2"]);
});

test("an event stream has each message, in order", async () => {
  const { program, call, events } = await openSite();
  await program.react(Bubble, () => {}).ready;
  const stream = await events(Bubble.name);
  expect((await call(`/state/${Bubble.name}`)).json.reason).toBe("not-kept");
  await call(`/topics/${Bubble.name}`, { body: '{\n\n"count": 0\n}' });
  for (let count = 1; count < 100; count++) await program.transmit(Bubble, { count });
  await expect.poll(() => stream.length).toBe(101);
  expect(stream.slice(1).map(([, { value }]) => value.count)).toEqual([...Array(100).keys()]);
});

test("a client that is not trusted does not see the requests of others", async () => {
  const { program, call, events } = await openSite({
    authorize: () => ({ send: [">"], receive: [">"] }),
  });
  await program.answer(Pour, () => ({ left: 0 })).ready;
  const stream = await events(Pour.asked.name);
  await call(`/ask/${Pour.asked.name}`, { body: { litres: 1 } });
  await call(`/topics/${Pour.asked.name}`, { body: { litres: 2 } });
  await expect.poll(() => stream.slice(1)).toMatchObject([["message", { value: { litres: 2 } }]]);
});

test("the stream of a reader that falls behind ends, and the loss is counted", async () => {
  const { program, plexus, open } = await openSite();
  const Photo = new Neuron("Photo", brewery, jsonCodec(z.string()));
  await program.react(Photo, () => {}).ready;
  const response = await open(`/events/${Photo.name}`);
  const photo = "x".repeat(500_000);
  const lostCount = () => plexus.statsOf(Photo).dropped["queue-full"] ?? 0;
  for (let count = 0; count < 200 && lostCount() === 0; count++) {
    await program.transmit(Photo, photo);
    await program.flush();
  }
  await expect.poll(lostCount).toBeGreaterThan(0);
  await expect(response.toArray()).rejects.toThrow("aborted");
  expect(plexus.reports.join()).toMatch(/event stream fell behind/);
});
