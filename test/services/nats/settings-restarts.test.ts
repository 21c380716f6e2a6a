/** A replica that restarts compares its file with the bucket. */
import { execFile } from "node:child_process";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import * as plexo from "plexo";
import { ClientServer } from "plexo/client/server";
import { fileStore } from "plexo/store";
import { expect, onTestFinished, test } from "vitest";
import { systemClock } from "../../../src/io/clock.ts";
import { makeGanglion } from "../../../src/plexus/open-ganglion.ts";
import { deleteDurable, storeDurable } from "../../../src/server/store/durable-changes.ts";
import { SentStore } from "../../../src/server/store/sent-store.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { makeFolder } from "../../support/console/running-serve.ts";
import { freePort } from "../../support/free-port.ts";
import {
  delayedUrlOf,
  expectAll,
  startProgram,
  startReplica,
  startStream,
  Target,
  topic,
} from "./settings-site.ts";

/** The store has A and B, and A was deleted while its server was down. */
async function outdatedStore() {
  const stream = await startStream();
  const store = makeFolder()("store");
  const [one, two] = [await startReplica(stream.url, { store }), await startReplica(stream.url)];
  const state = (await startProgram(stream.plainUrl)).plexus.state(Target);
  for (const tank of ["A", "B"]) await one.set(tank, 12);
  await expectAll([state], { A: 12, B: 12 });
  await one.plexus.close();
  await two.remove("A");
  await expectAll([state], { B: 12 });
  await two.plexus.close();
  await expectAll([state], { B: [12, "closed"] });
  return { ...stream, store, state };
}

test.each([
  ["its server is mounted", startReplica],
  ["no server is mounted yet", startProgram],
])("a file does not revive a deleted value on a slow link, if %s", async (_when, start) => {
  const { nats, store, state } = await outdatedStore();
  const changedKeys = new Set();
  state.on("change", ({ key }) => void changedKeys.add(key));

  const { plexus, type } = await start(await delayedUrlOf(nats, 100), { store });
  const own = plexus.state(type);
  expect(own.entry("A")).toMatchObject({ value: { degrees: 12 }, isStale: false });
  const handled = [];
  plexus.react(type, ({ tank }) => void handled.push(tank), { kept: true });
  await own.ready;
  expect([...own.entries()]).toMatchObject([{ key: "B", isStale: false }]);
  await expectAll([state], { B: 12 });
  expect([[...changedKeys], handled]).toEqual([["B"], ["B"]]);
});

test("a restarted gateway does not revive a deleted value, if the bucket takes seconds", async () => {
  const { nats, store, state } = await outdatedStore();
  const changedKeys = new Set();
  state.on("change", ({ key }) => void changedKeys.add(key));
  const request = (await startReplica(await delayedUrlOf(nats, 300), { store })).openGateway();
  expect(await request("GET", `/state/${topic}/A`)).toMatchObject({ status: 404 });
  await expectAll([state], { B: 12 });
  expect([...changedKeys]).toEqual(["B"]);
});

test("a program that closes before it has read the bucket still follows a deletion", async () => {
  const { url, store } = await outdatedStore();
  await (await startProgram(url, { store })).plexus.close({ lingerMs: Infinity });
  await using plexus = new plexo.Plexus({ store: fileStore(store) });
  expect([...plexus.state(Target).keys()]).toEqual(["B"]);
});

test("a file that is no longer used with a bucket delivers its values, and waits only once", async () => {
  const { store } = await outdatedStore();
  const program = `import { Neuron, Plexus } from "plexo";
    import { jsonCodec } from "plexo/json";
    import { fileStore } from "plexo/store";
    const Target = new Neuron("Target", "dev.brewery", jsonCodec(), { keep: "tank", durable: true });
    new Plexus({ store: fileStore(process.argv[1]) }).react(Target, ({ tank }) => console.log(tank), { kept: true });`;
  const ran = await promisify(execFile)(process.execPath, [
    "--input-type=module",
    "-e",
    program,
    store,
  ]);
  expect(ran).toEqual({ stdout: "A\nB\n", stderr: "" });
  await using plexus = new plexo.Plexus({ store: fileStore(store) });
  expect(plexus.state(Target).entry("B")?.isStale).toBe(false);
});

test("a bucket that is attached after the file's values were served causes an incident", async () => {
  const { url, store } = await outdatedStore();
  await using plexus = new plexo.Plexus({ store: fileStore(store) });
  const incidents = [];
  plexus.on("incident", ({ message }) => incidents.push(message));
  const state = plexus.state(Target);
  await state.ready;
  plexus.infuse(await plexo.openGanglion(url));
  await expectAll([state], { B: 12 });
  expect(incidents).toEqual([expect.stringContaining("NATS was attached late")]);
});

test("the store of serve waits for its transports, however long its start takes", async () => {
  const { url, store } = await outdatedStore();
  await using plexus = new plexo.Plexus();
  const sentStore = new SentStore(plexus, fileStore(store));
  sentStore.open();
  const added = makeLatch();
  sentStore.expectTransports(added.opened);
  const state = plexus.state(Target);
  const changedKeys = new Set();
  state.on("change", ({ key }) => void changedKeys.add(key));
  // It times out later than a file without a transport.
  await state.ready;
  plexus.infuse(await plexo.openGanglion(url));
  added.open();
  await expectAll([state], { B: 12 });
  expect([...changedKeys]).toEqual(["B"]);
});

test("a bucket is read to its end while one of its keys keeps changing", async () => {
  const { nats, url } = await startStream();
  const { plexus: writer } = await startProgram(url);
  for (const tank of ["A", "B"]) await writer.transmit(Target, { tank, degrees: 0 });
  let degrees = 0;
  const timer = setInterval(
    () => void writer.transmit(Target, { tank: "A", degrees: ++degrees }).catch(() => {}),
    30,
  );
  onTestFinished(() => clearInterval(timer));
  // An entry is replaced before its first pull, which NATS 2.9 counts as pending for ever.
  const { plexus } = await startProgram(await delayedUrlOf(nats, 50));
  const state = plexus.state(Target);
  await expect.poll(() => state.source.readiness, { timeout: 30_000 }).toBeDefined();
  expect([...state.keys()].sort()).toEqual(["A", "B"]);
});

test("a restarted server does not publish a value that it has deleted during an outage", async () => {
  const { nats, url } = await startStream();
  const store = makeFolder()("store");
  const first = await startReplica(url, { store });
  for (const tank of ["A", "B"]) await first.set(tank, 12);
  await first.plexus.flush();
  await nats.stop();
  await first.remove("A");
  await first.plexus.close({ lingerMs: 0 }).catch(() => {});
  await nats.restart();

  const { plexus, type } = await startReplica(await delayedUrlOf(nats, 50), { store });
  const state = plexus.state(type);
  const freshKeys = [];
  state.on(
    "change",
    ({ key }) => void (state.entry(key)?.isStale === false && freshKeys.push(key)),
  );
  await expectAll([state, (await startProgram(url)).plexus.state(Target)], { B: 12 });
  expect(freshKeys).toEqual(["B"]);
});

test("changes during an outage keep their order, and stay shared, when their server restarts", async () => {
  const { url } = await startStream();
  const store = makeFolder()("store");
  const first = await startReplica(url, { store });
  for (const tank of ["A", "B", "C"]) await first.set(tank, 12);
  await first.plexus.close({ lingerMs: Infinity });
  const change = (key, session) => ({
    topic,
    hasKeys: true,
    key,
    client: { session, seq: 1, sentMs: systemClock.nowMs() },
  });
  const queuedDeletion = change("A", "phone");
  const other = await startReplica(url);
  const state = other.page.state(Target);
  // Changes through different servers are ordered by their times.
  await sleep(500);
  await other.set("A", 22);

  const ganglia = [
    await makeGanglion(`nats://127.0.0.1:${await freePort()}?stream=SITE&waitForServer`, {}),
  ];
  const cutOff = new plexo.Plexus({ ganglia, store: fileStore(store) });
  cutOff.on("incident", () => {});
  void new ClientServer(cutOff, { server: createServer(), types: [Target] });
  const valueOf = (tank) => ({
    ...change(tank, "desk"),
    payload: Target.codec.encode({ tank, degrees: 4 }),
  });
  await deleteDurable(cutOff, queuedDeletion);
  await deleteDurable(cutOff, change("B", "phone"));
  await storeDurable(cutOff, valueOf("C"));
  await cutOff.close({ lingerMs: 0 }).catch(() => {});
  await sleep(500);
  const queuedValue = valueOf("B");
  await sleep(500);

  const restarted = await startReplica(url, { store });
  await expectAll([state], { A: 22, C: 4 });
  await storeDurable(other.plexus, queuedValue);
  await restarted.plexus.close({ lingerMs: Infinity });
  await expectAll([(await startProgram(url)).plexus.state(Target)], { A: 22, B: 4, C: 4 });
});

test("a program without a server has its stored values fresh immediately", async () => {
  const { url } = await startStream();
  const store = makeFolder()("store");
  const first = await startProgram(url, { store });
  await first.plexus.transmit(Target, { tank: "A", degrees: 12 });
  await first.plexus.close();
  const { plexus, type } = await startProgram(url, { store });
  expect(plexus.state(type).entry("A")?.isStale).toBe(false);
});
