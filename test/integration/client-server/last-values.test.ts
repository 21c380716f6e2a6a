/** `plexo serve --log` shows a last value until it is replaced or removed. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { gunzipSync, gzipSync } from "node:zlib";
import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { openRecording } from "plexo/record";
import { fileStore } from "plexo/store";
import { WebSocketGanglion } from "plexo/websocket";
import { expect, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import { LastValueTable } from "../../../src/server/last-values/table.ts";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { freePort } from "../../support/free-port.ts";
import { needs } from "../../support/platform.ts";
import { message } from "../../support/recording-files.ts";
import { Relay } from "../../support/relay.ts";
import { reading, Wire } from "./wire.ts";

const codec = jsonCodec(z.object({ tank: z.string(), value: z.number().meta({ unit: "°C" }) }));
const typeWith = (options: object = {}) =>
  new Neuron("Air", "dev.test", codec, { keep: "tank", ...options });
const Air = typeWith();
const topic = Air.name;
/** A stalled server still gets the last messages of a program that closes. */
const patient = { lingerMs: 30_000 };

async function start(file: (name: string) => string, oldPort?: string) {
  needs("POSIX signals");
  const port = oldPort ?? `${await freePort()}`;
  const serve = await startServe([
    "pubsub://127.0.0.1:0",
    ...["--log", file("log.mcap"), "--max-size", "1GB", "--store", file("store"), "--port", port],
    ...["--token-file", file("token"), "--read-token-file", file("read-token")],
  ]);
  const entries = async () => (await serve.json(`/state/${topic}`)).entries ?? [];
  const views = async () => {
    const { cards } = await serve.call("overview", { search: "", limit: 9, selected: [] });
    const metrics = await (await serve.request("/metrics")).text();
    const textOf = ({ key, stale }) => `${key} ${stale?.reason ?? "fresh"}`;
    return {
      state: (await entries()).map(textOf),
      overview: cards.flatMap(({ rows }) => rows.map(textOf)),
      seriesCount: metrics.match(/^plexo_value_stale\{/gm)?.length ?? 0,
    };
  };
  return {
    ...serve,
    entries,
    shows: async (...all: string[]) =>
      await expect
        .poll(views, { timeout: 20_000 })
        .toEqual({ state: all, overview: all, seriesCount: all.length }),
    port,
    program(options: object = {}, url = serve.socketUrl) {
      const ganglia = [new WebSocketGanglion({ url, token: serve.token })];
      const plexus = new Plexus({ name: "shed", ganglia, ...options });
      onTestFinished(() => plexus.close().catch(() => {}));
      return plexus;
    },
    async client(hello: object = {}, type: object = {}) {
      const wire = await Wire.connect(serve.socketUrl, {
        token: serve.token,
        name: "probe",
        ...hello,
      });
      wire.declare(Air, type);
      return wire;
    },
    async remove(key: string, token = serve.token) {
      const request = { method: "DELETE", headers: { authorization: `Bearer ${token}` } };
      return (await fetch(`${serve.origin}/state/${topic}/${key}`, request)).status;
    },
    async restart(signal: NodeJS.Signals, meanwhile?: () => unknown) {
      serve.command.child.kill(signal);
      await serve.command.exitCode;
      meanwhile?.();
      return await start(file, port);
    },
  };
}

/** Puts a folder in the place of the server's temporary file, which may exist for a moment. */
async function obstruct(path: string): Promise<void> {
  await vi.waitFor(() => mkdirSync(path), { timeout: 20_000 });
}

test("a dead program's value survives a kill, is not published, and stays until it is removed", async () => {
  const file = makeFolder();
  let serve = await start(file);
  const shed = serve.program();
  for (const tank of "ABC") await shed.transmit(Air, { tank, value: 1 });
  await serve.shows("A fresh", "B fresh", "C fresh");
  expect(await serve.remove("A")).toBe(409);
  shed.withdraw(Air, "C");
  await serve.shows("A fresh", "B fresh");
  const beforeMs = Date.now();
  for (const tank of "AB") await shed.transmit(Air, { tank, value: 2 });
  await shed.close(patient);
  const isLogged = async () => {
    await using recording = await openRecording(file("log.mcap"));
    for await (const event of recording.events()) if (event.status === "closed") return true;
    return false;
  };
  await expect.poll(isLogged).toBe(true);
  const afterMs = Date.now();

  serve = await serve.restart("SIGKILL");
  await serve.shows("A restored", "B restored");
  const [entry] = await serve.entries();
  expect(entry).toMatchObject({ value: { value: 2 }, units: { value: "°C" }, senderName: "shed" });
  expect(Date.parse(entry.sentAt)).toBeGreaterThan(beforeMs - 100);
  expect(Date.parse(entry.sentAt)).toBeLessThan(afterMs);
  expect(await serve.remove("A", serve.reader.token)).toBe(403);
  expect(await serve.remove("A")).toBe(202);

  serve = await serve.restart("SIGKILL");
  await serve.shows("B restored");
  expect(await serve.remove("A")).toBe(404);
  const plot = () => serve.call("plot", { topic, key: "A", field: "value", bucketCount: 1_000 });
  await expect.poll(async () => (await plot()).lines.flatMap(({ values }) => values)).toContain(2);
  const repaired = serve.program();
  const state = repaired.state(Air);
  await state.ready;
  expect(state.size).toBe(0);
  await repaired.transmit(Air, { tank: "A", value: 2 });
  await serve.shows("A fresh", "B restored");
  await repaired.close(patient);
  await serve.shows("A closed", "B restored");
});

test("an expired value stays removed while its publisher runs, and a withdrawal during an outage holds", async () => {
  const Brief = typeWith({ staleAfterMs: 100 });
  let serve = await start(makeFolder());
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = { host: "127.0.0.1", port: Number(serve.port) };
  const shed = serve.program({}, serve.socketUrl.replace(serve.port, `${relay.address.port}`));
  for (const tank of "ABC") await shed.transmit(Brief, { tank, value: 1 });
  await (await serve.client({ sleeps: true }, { staleAfterMs: 100 })).publish(1, reading("D", 1));
  await serve.shows("A expired", "B expired", "C expired", "D expired");
  for (const tank of "AD") expect(await serve.remove(tank)).toBe(202);
  await serve.shows("B expired", "C expired");

  // The snapshot is delayed, so that its values seem newer than their removal.
  relay.delayMs = 700;
  serve = await serve.restart("SIGKILL", () => shed.withdraw(Brief, "C"));
  const probe = await serve.client({}, { staleAfterMs: 100 });
  probe.send({ op: "restore", type: 1, ageMs: 60_000 }, reading("D", 1));
  await serve.shows("B expired");
  await shed.transmit(Brief, { tank: "A", value: 1 });
  await serve.shows("A expired", "B expired");
});

test("only the end of its sender's snapshot shows that a restored value was withdrawn", async () => {
  const Water = new Neuron("Water", "dev.test", codec, { keep: "tank" });
  let serve = await start(makeFolder());
  const shed = serve.program();
  const waterCount = async () => (await serve.json(`/state/${Water.name}`)).entries?.length ?? 0;
  await shed.transmit(Air, { tank: "A", value: 1 });
  await serve.shows("A fresh");
  await shed.transmit(Water, { tank: "B", value: 1 });
  await expect.poll(waterCount).toBe(1);

  const driver = shed.internals.control.obtain().router.driverOf(topic);
  const receive = driver.receive.bind(driver);
  serve = await serve.restart("SIGTERM", () => {
    shed.withdraw(Water, "B");
    // The program describes both types, but misses every request for the snapshot of Air.
    driver.receive = (input) => (input.message.topic === topic ? undefined : receive(input));
  });
  await expect.poll(waterCount, { timeout: 20_000 }).toBe(0);
  await shed.close();
  serve = await serve.restart("SIGTERM");
  await serve.shows("A restored");
});

test("a dead program's set-point stays until it is removed", async () => {
  const file = makeFolder();
  let serve = await start(file);
  const thermostat = serve.program({ store: fileStore(file("thermostat")) });
  const Durable = typeWith({ durable: true });
  for (const tank of "AB") await thermostat.transmit(Durable, { tank, value: 1 });
  await serve.shows("A fresh", "B fresh");
  await thermostat.close(patient);
  await serve.shows("A closed", "B closed");
  expect(await serve.remove("A")).toBe(202);
  serve = await serve.restart("SIGKILL");
  await serve.shows("B restored");
});

test("a damaged file costs only stale values, an old value stays, and an unsaved removal fails", async () => {
  const file = makeFolder();
  const path = file("log.last.json.gz");
  let serve = await start(file);
  const shed = serve.program();
  await shed.transmit(Air, { tank: "A", value: 1 });
  await (await serve.client()).publish(1, reading("B", 1));
  await serve.shows("A fresh", "B fresh");
  await shed.close();
  serve = await serve.restart("SIGTERM", () => writeFileSync(path, "damaged"));
  await serve.shows("B restored");
  expect(String(serve.command.stderr)).toContain("log.last.json.gz is ignored");

  const yearMs = 365 * 86_400_000;
  serve = await serve.restart("SIGTERM", () => {
    const saved = JSON.parse(String(gunzipSync(readFileSync(path))));
    saved.values[0].sentAtMs -= yearMs;
    writeFileSync(path, gzipSync(JSON.stringify(saved)));
  });
  await obstruct(`${path}.new`);
  expect(await serve.remove("B")).toBeGreaterThanOrEqual(500);
  await serve.shows("B restored");
  expect((await serve.entries())[0].ageMs).toBeGreaterThan(yearMs);
});

test("the log has the last word if the file cannot be written, and deleting it clears the values", async () => {
  const file = makeFolder();
  const obstacle = file("log.last.json.gz.new");
  let serve = await start(file);
  const probe = await serve.client();
  for (const tank of "AB") await probe.publish(1, reading(tank, 1));
  await serve.shows("A fresh", "B fresh");
  serve = await serve.restart("SIGTERM");
  await serve.shows("A restored", "B restored");
  expect(await serve.remove("A")).toBe(202);

  await obstruct(obstacle);
  expect(await serve.remove("B")).toBe(202);
  await (await serve.client()).publish(1, reading("A", 2));
  await serve.shows("A fresh");
  serve = await serve.restart("SIGTERM", () => rmSync(obstacle, { recursive: true }));
  await serve.shows("A restored");

  serve = await serve.restart("SIGTERM", () => {
    for (const name of readdirSync(file("."))) if (name.endsWith(".mcap")) rmSync(file(name));
  });
  expect(await serve.entries()).toEqual([]);
});

test("a snapshot of unknown age, as after a gap, replaces the last value", () => {
  const table = new LastValueTable("serve");
  table.isLive = true;
  table.add(message(0, { key: "A" }));
  const snapshot = message(1_000, { key: "A", role: "snapshot" });
  table.add(snapshot);
  expect(table.values()).toMatchObject([{ payload: snapshot.payload, sentAtMs: snapshot.timeMs }]);
});
