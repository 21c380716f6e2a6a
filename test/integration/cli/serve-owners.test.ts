/** `plexo serve` stores the durable values that it publishes, and its readers change nothing. */

import { existsSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { Neuron, openGanglion } from "plexo";
import { jsonCodec } from "plexo/json";
import { Network } from "plexo/network";
import { fileStore } from "plexo/store";
import { expect, test } from "vitest";
import { TestShell } from "../../support/cli/shell.ts";
import { openNetwork } from "../../support/console/network.ts";
import { startConsole } from "../../support/console/running-console.ts";
import { makeFolder, spawnServe, startServe } from "../../support/console/running-serve.ts";
import { paceClock } from "../../support/paced-clock.ts";
import { needs } from "../../support/platform.ts";
import { brewery, plexusOf, reading, Temperature } from "../http/site.ts";

const Target = new Neuron("Target", brewery, jsonCodec(reading()), { keep: "tank", durable: true });
const topic = Target.name;
const at = (degrees: number, tank = "A") => ({ tank, degrees });

async function openCellar(file = makeFolder()) {
  const { via } = await openNetwork();
  const join = async (name: string, options = {}) => {
    const plexus = plexusOf(name, [await openGanglion(via)], options);
    const state = plexus.state(Target);
    const entryOf = (tank: string) => [
      state.entry(tank)?.value.degrees,
      state.entry(tank)?.stale?.reason,
    ];
    const shows = async (degrees?: number, reason?: string, tank = "A") =>
      await expect.poll(() => entryOf(tank)).toEqual([degrees, reason]);
    return { plexus, shows };
  };
  const serve = async (...args: string[]) => {
    const served = await startServe([via, ...args], { cwd: file(".") });
    const knows = async (name: string) =>
      await expect.poll(async () => (await served.request(`/state/${name}`)).status).toBe(200);
    const post = async (value: object, name: string = topic) => {
      await knows(name);
      return await served.json(`/topics/${name}`, value);
    };
    const kill = async () => {
      served.command.child.kill("SIGKILL");
      await served.command.exitCode;
    };
    return { ...served, knows, post, kill };
  };
  const controller = () => join("controller", { store: fileStore(file("controller")) });
  return { via, file, join, serve, controller };
}

test.each(["serve", "controller"])("values survive a kill; %s restarts first", async (first) => {
  const cellar = await openCellar();
  const [served, before] = await Promise.all([cellar.serve(), cellar.controller()]);
  await before.plexus.transmit(Target, at(18));
  await served.knows(topic);
  expect(existsSync(cellar.file("plexo-store"))).toBe(false);
  await served.call("send", { topic, json: JSON.stringify(at(3, "B")) });
  expect(await served.post(at(2))).toMatchObject({ kept: true, warnings: [] });
  await served.kill();
  await before.plexus.close();

  const early = first === "controller" ? await cellar.controller() : undefined;
  const again = await cellar.serve();
  await expect
    .poll(() => again.json(`/state/${topic}/A`))
    .toMatchObject({ value: at(2), isStale: false, units: { degrees: "°C" } });
  const after = early ?? (await cellar.controller());
  await after.shows(2);
  await after.shows(3, undefined, "B");
  expect(JSON.stringify(await again.call("why", { topic }))).not.toContain("not connected");
  expect(await again.call("withdraw", { topic, key: "B" })).toBe(true);
  await after.shows(undefined, undefined, "B");
  expect(String(again.command.stderr)).toBe("");
});

test("a withdrawal in the console says that the value of another store remains", async () => {
  const cellar = await openCellar();
  const [served, controller] = await Promise.all([cellar.serve(), cellar.controller()]);
  await controller.plexus.transmit(Target, at(18));
  await expect.poll(() => served.json(`/state/${topic}/A`)).toMatchObject({ value: at(18) });
  await served.post(at(2));
  expect(await served.call("withdraw", { topic, key: "A" })).toEqual({
    warning: expect.stringContaining("also has a value"),
  });
});

test("a withdrawal in the console fails while the store cannot write, also on a retry", async () => {
  needs("POSIX file permissions");
  const cellar = await openCellar();
  const [served] = await Promise.all([cellar.serve(), cellar.controller()]);
  await served.knows(topic);
  await served.post(at(2));
  renameSync(cellar.file("plexo-store"), cellar.file("elsewhere"));
  const withdraw = () => served.call("withdraw", { topic, key: "A" });
  await expect(withdraw()).rejects.toThrow("cannot write the store");
  await expect(withdraw()).rejects.toThrow("cannot write the store");
  renameSync(cellar.file("elsewhere"), cellar.file("plexo-store"));
});

test("a message without a key replaces the stored value, and send refuses a durable type", async () => {
  const cellar = await openCellar();
  const [served, controller] = await Promise.all([cellar.serve(), cellar.controller()]);
  await served.post(at(12));
  await controller.shows(12);
  const device = plexusOf("device", [await openGanglion(cellar.via)]);
  await device.ready(topic, { receivers: 2, watchers: true });
  await device.transmitRaw(topic, Target.codec.encode(at(4)));
  await controller.shows(4);
  await (await cellar.join("panel")).shows(12, "replaced");
  // On multicast, send waits only briefly for the descriptions that say "durable".
  paceClock();
  const sent = await new TestShell().run("send", topic, JSON.stringify(at(5)), "--via", cellar.via);
  expect(sent).toMatchObject({ exitCode: 2, stderr: expect.stringContaining("has no store") });
  await controller.shows(4);
});

test("a stored value that was replaced while serve was down does not pass as fresh", async () => {
  const cellar = await openCellar();
  const [served, controller] = await Promise.all([cellar.serve(), cellar.controller()]);
  await served.post(at(2));
  await controller.shows(2);
  await served.stop();
  await controller.plexus.transmit(Target, at(18));
  const again = await cellar.serve();
  await expect.poll(() => again.json(`/state/${topic}/A`)).toMatchObject({ value: at(18) });
  await controller.shows(18);
  await controller.plexus.close();
  await again.stop();
  await cellar.serve();
  await (await cellar.join("panel")).shows(2, "replaced");
});

test("a second serve in the folder never takes the values of the first", async () => {
  const cellar = await openCellar();
  const office = await openCellar(cellar.file);
  const [first] = await Promise.all([cellar.serve(), cellar.join("panel"), office.join("panel")]);
  await first.post(at(2));
  const twin = spawnServe([cellar.via, "--store", cellar.file("plexo-store")]);
  expect(await twin.exitCode).toBe(1);
  await first.stop();
  const second = await office.serve();
  expect(await second.post(at(5, "B"))).toMatchObject({
    status: 502,
    detail: expect.stringMatching(/nothing was sent.*belongs to .*--store/),
  });
  expect(await second.json(`/state/${topic}`)).toMatchObject({ entries: [] });
});

test("a store that cannot be opened or written is reported, and fails only durable values", async () => {
  const cellar = await openCellar();
  const [served, panel] = await Promise.all([cellar.serve(), cellar.join("panel")]);
  panel.plexus.state(Temperature);
  writeFileSync(cellar.file("plexo-store"), "");
  expect(await served.post(at(2))).toMatchObject({ status: 502, reason: "unstored" });
  await expect(served.call("send", { topic, json: JSON.stringify(at(3)) })).rejects.toThrow(
    /nothing was sent/,
  );
  expect(await served.json(`/state/${topic}`)).toMatchObject({ entries: [] });
  expect((await served.request("/health")).status).toBe(503);
  rmSync(cellar.file("plexo-store"));
  expect(await served.post(at(4))).toMatchObject({ warnings: [] });
  expect((await served.request("/health")).status).toBe(200);
  rmSync(cellar.file("plexo-store"), { recursive: true });
  expect(await served.post(at(5))).toMatchObject({ status: 502, reason: "unstored" });
  expect((await served.request("/health")).status).toBe(503);
  expect(await served.post(at(6), Temperature.name)).toMatchObject({ kept: true, warnings: [] });
});

test("the console stores a durable value, with its unit, while its program is offline", async () => {
  const cellar = await openCellar();
  const [served, { plexus }] = await Promise.all([cellar.serve(), cellar.controller()]);
  await plexus.transmit(Target, at(18));
  const row = async () =>
    (await served.call("overview", { search: "", limit: 1, selected: [] })).cards[0]?.rows[0];
  await expect.poll(row).toMatchObject({ unit: "°C", durableJson: expect.any(String) });
  await plexus.close();
  await expect.poll(row).toMatchObject({ stale: { reason: "closed" } });
  await served.call("send", { topic, json: JSON.stringify(at(2)) });
  await expect
    .poll(row)
    .toMatchObject({ text: "2", unit: "°C", senderName: "plexo serve (store)" });
});

test("plexo console refuses a durable value", async () => {
  const cellar = await openCellar();
  const [page] = await Promise.all([startConsole(["--via", cellar.via]), cellar.join("panel")]);
  await expect
    .poll(() => page.call("send", { topic, json: JSON.stringify(at(3)) }).catch(String))
    .toMatch(/nothing was sent, because a restart would lose .* plexo serve/);
});

test("a read-only client's unit, key and time limit affect only that client", async () => {
  const cellar = await openCellar();
  const served = await cellar.serve("--read-token-file", cellar.file("read.token"));
  const { plexus } = await cellar.join("panel");
  const state = plexus.state(Temperature);
  const socket = await openGanglion(served.socketUrl as "ws://", { token: served.reader.token });
  const options = { keep: true, staleAfterMs: 1, durable: true } as const;
  plexusOf("display", [socket]).state(
    new Neuron("Temperature", brewery, jsonCodec(reading("°F")), options),
  );
  const network = new Network(plexus);
  const { name } = Temperature;
  await expect.poll(() => JSON.stringify(network.typeWithReaders(name))).toContain("°F");
  expect(JSON.stringify(network.type(name))).not.toMatch(/°F|"staleAfterMs"|"isDurable":true/);
  expect(await served.post(at(6), name)).toMatchObject({ key: "A", warnings: [] });
  expect(
    await served.call("send", { topic: name, json: JSON.stringify(at(7)) }),
  ).not.toHaveProperty("warnings");
  await expect.poll(() => state.entry("A")).toMatchObject({ value: at(7), isStale: false });
  expect(existsSync(cellar.file("plexo-store"))).toBe(false);
});
