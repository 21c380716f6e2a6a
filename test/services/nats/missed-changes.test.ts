/** A state that is cut off from a stream while keys are set and withdrawn. */
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "@nats-io/transport-node";
import { ClientServer } from "plexo/client/server";
import { expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Plexus } from "../../../src/plexus/plexus.ts";
import { silenceMsMax } from "../../../src/protocol/kept/sender-liveness.ts";
import { paceClock } from "../../support/paced-clock.ts";
import { Relay } from "../../support/relay.ts";
import { join, streamName } from "./brewery.ts";
import { startServer } from "./server.ts";
import { pageOf, startReplica, Target } from "./settings-site.ts";

const brewery = new Namespace("dev.brewery");
const keep = ({ tank }) => tank;
const SetPoint = new Neuron("SetPoint", brewery, jsonCodec(), { keep, durable: true });
const Level = new Neuron("Level", brewery, jsonCodec(), { keep });

async function program(server) {
  const plexus = new Plexus({ ganglia: [(await join(server)).ganglion] });
  plexus.on("incident", () => {});
  onTestFinished(() => plexus.close());
  return plexus;
}

async function readerOf(server, neuron) {
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  const reconnect = () => (relay.target = { host: "127.0.0.1", port: server.port });
  reconnect();
  const plexus = await program({ address: `127.0.0.1:${relay.address.port}` });
  const state = plexus.state(neuron);
  const received = [];
  await Promise.all([state.ready, plexus.react(neuron, ({ tank }) => received.push(tank)).ready]);
  const disconnect = () => {
    relay.target = undefined;
    relay.cut();
  };
  return { plexus, state, received, disconnect, reconnect };
}

test.each([
  ["a setting", "before", SetPoint],
  ["a setting", "during", SetPoint],
  ["a reading", "before", Level],
  ["a reading", "during", Level],
])("%s stays withdrawn if its sender starts %s an outage, and ends", async (_, start, neuron) => {
  const server = await startServer({ jetstream: true });
  const { state, received, disconnect, reconnect } = await readerOf(server, neuron);
  if (start === "during") disconnect();
  const sender = await program(server);
  await sender.transmit(neuron, { tank: "old" });
  if (start === "before") await expect.poll(() => state.entry("old")?.isStale).toBe(false);
  disconnect();
  for (const tank of ["old", "new", "again"]) {
    await sender.transmit(neuron, { tank });
    await sender.flush();
    sender.withdraw(neuron, tank);
  }
  for (const tank of ["again", "last"]) await sender.transmit(neuron, { tank });
  await sender.flush();
  await sender.close();
  reconnect();
  await expect.poll(() => new Set(received)).toEqual(new Set(["old", "new", "again", "last"]));
  await expect.poll(() => [...state.keys()].sort()).toEqual(["again", "last"]);
});

test("a reading that has outlived another sender's withdrawal outlives its own sender", async () => {
  const server = await startServer({ jetstream: true });
  const { state, disconnect, reconnect } = await readerOf(server, Level);
  const [spare, main] = [await program(server), await program(server)];
  await spare.transmit(Level, { tank: "A", probe: "spare" });
  await spare.flush();
  await main.transmit(Level, { tank: "A", probe: "main" });
  await expect.poll(() => state.all("A").length).toBe(2);
  main.withdraw(Level, "A");
  await main.flush();
  const bare = await connect({ servers: server.address });
  onTestFinished(() => bare.close());
  /** Only the bucket has this key, so it shows that the state has read the entries before it. */
  const readBucket = async (tank) => {
    await bare.request(`$KV.plexo_${streamName}.${Level.name}.${tank}`, JSON.stringify({ tank }));
    await expect.poll(() => state.entry(tank)?.value).toEqual({ tank });
  };
  await readBucket("B");
  await expect.poll(() => state.entry("A")?.value.probe).toBe("spare");
  await spare.close();
  await expect.poll(() => state.entry("A")?.isStale).toBe(true);
  disconnect();
  reconnect();
  await readBucket("C");
  expect(state.entry("A")?.value.probe).toBe("spare");
});

test("a setting returns if an override begins and ends during an outage", async () => {
  const server = await startServer({ jetstream: true });
  const { state, received, disconnect, reconnect } = await readerOf(server, Target);
  const replica = await startReplica(`nats://${server.address}?stream=${streamName}`);
  const ofPage = replica.page.state(Target);
  const setting = { value: { degrees: 12 }, isStale: false };
  await replica.set("A", 12);
  await expect.poll(() => state.entry("A")).toMatchObject(setting);
  disconnect();
  const script = await program(server);
  await script.transmit(Target, { tank: "A", degrees: 4 });
  await expect.poll(() => ofPage.entry("A")?.value.degrees).toBe(4);
  script.withdraw(Target, "A");
  await script.transmit(Target, { tank: "last", degrees: 4 });
  await script.close({ lingerMs: 30_000 });
  await expect.poll(() => ofPage.entry("A")).toMatchObject(setting);
  reconnect();
  await expect.poll(() => received).toContain("last");
  await expect.poll(() => state.entry("A")).toMatchObject(setting);
});

/** The stream dates its messages by the real clock. The margin allows for a stall at the reader's start. */
const letMessagesAge = () => sleep(silenceMsMax + 2_500);

test.each([
  ["settings", SetPoint],
  ["readings", Level],
])("after a long outage, only the %s of running senders are ever fresh", async (_, neuron) => {
  const server = await startServer({ jetstream: true });
  const { plexus, state, received, disconnect, reconnect } = await readerOf(server, neuron);
  const [freshKeys, handled] = [new Set(), new Map()];
  state.on("change", ({ key }) => state.entry(key)?.isStale === false && freshKeys.add(key));
  await plexus.react(neuron, ({ tank, probe }) => handled.set(tank, probe), { kept: true }).ready;
  const spare = await program(server);
  await spare.transmit(neuron, { tank: "shared", probe: "spare" });
  await expect.poll(() => received).toContain("shared");
  disconnect();
  const [script, main] = [await program(server), await program(server)];
  for (const tank of ["shared", "running"]) await main.transmit(neuron, { tank, probe: "main" });
  for (const tank of ["withdrawn", "again"]) {
    await script.transmit(neuron, { tank });
    await script.flush();
    script.withdraw(neuron, tank);
  }
  for (const tank of ["again", "ended"]) await script.transmit(neuron, { tank });
  await script.close({ lingerMs: 30_000 });
  await letMessagesAge();
  reconnect();
  const keys = ["again", "ended", "running", "shared"];
  await expect.poll(() => new Set(received)).toEqual(new Set([...keys, "withdrawn"]));
  await expect.poll(() => [...state.keys()].sort()).toEqual(keys);
  const ofMain = { value: { probe: "main" }, isStale: false };
  await expect.poll(() => state.entry("shared")).toMatchObject(ofMain);
  await expect.poll(() => handled.get("shared")).toBe("main");
  await expect.poll(() => freshKeys).toEqual(new Set(["running", "shared"]));
});

test("a handler follows the state while the sender of a missed reading is lost and returns", async () => {
  const server = await startServer({ jetstream: true });
  const { plexus, disconnect, reconnect } = await readerOf(server, Level);
  const probes = [];
  await plexus.react(Level, ({ probe }) => probes.push(probe), { kept: true }).ready;
  const main = await program(server);
  await main.transmit(Level, { tank: "A", probe: "main" });
  await expect.poll(() => probes).toEqual(["main"]);
  disconnect();
  const mobile = await readerOf(server, SetPoint);
  await mobile.plexus.transmit(Level, { tank: "A", probe: "mobile" }, { confirm: true });
  mobile.disconnect();
  await letMessagesAge();
  reconnect();
  await expect.poll(() => probes.slice(-2)).toEqual(["mobile", "main"]);
  mobile.reconnect();
  await expect.poll(() => probes.at(-1)).toBe("mobile");
});

test("a page that subscribes while a sender is unheard gets its value when it returns", async () => {
  const server = await startServer({ jetstream: true });
  const { plexus, state, disconnect, reconnect } = await readerOf(server, Level);
  const http = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void http.close());
  await once(http, "listening");
  const pages = new ClientServer(plexus, { server: http, types: [Level] });
  onTestFinished(() => pages.close());
  const page = pageOf(`ws://127.0.0.1:${http.address().port}`);
  await page.state(Level).ready;
  disconnect();
  const mobile = await readerOf(server, SetPoint);
  for (const tank of ["A", "B"])
    await mobile.plexus.transmit(Level, { tank, percent: 1 }, { confirm: true });
  mobile.disconnect();
  await letMessagesAge();
  // The page must subscribe before the sender counts as lost.
  paceClock();
  reconnect();
  await expect.poll(() => state.entry("B")?.stale?.reason).toBe("silent");
  const handled = [];
  await page.react(Level, (level) => void handled.push(level), { kept: true }).ready;
  expect(handled).toEqual([]);
  mobile.reconnect();
  await expect.poll(() => state.entry("B")?.isStale).toBe(false);
  await mobile.plexus.transmit(Level, { tank: "B", percent: 2 });
  await expect.poll(() => handled.at(-1)).toEqual({ tank: "B", percent: 2 });
  expect(handled.map(({ tank, percent }) => `${tank}${percent}`)).toEqual(["A1", "B1", "B2"]);
});

test("the reading of a non-plexo sender ages during an outage", async () => {
  const server = await startServer({ jetstream: true });
  const { plexus, state, received, disconnect, reconnect } = await readerOf(server, Level);
  const recent = plexus.state(Level, { staleAfterMs: silenceMsMax });
  await recent.ready;
  const reasons = [];
  recent.on("change", ({ key }) => key === "A" && reasons.push(recent.entry(key).stale?.reason));
  const bare = await connect({ servers: server.address });
  onTestFinished(() => bare.close());
  // Gives the reader the server's time once more, in case of a stall at its start.
  bare.publish(Level.name, JSON.stringify({ tank: "first" }));
  await expect.poll(() => received).toContain("first");
  disconnect();
  bare.publish(Level.name, JSON.stringify({ tank: "A" }));
  await bare.flush();
  await letMessagesAge();
  reconnect();
  await expect.poll(() => received).toContain("A");
  await expect.poll(() => new Set(reasons)).toEqual(new Set(["expired"]));
  expect(state.entry("A").isStale).toBe(false);
  expect(state.entry("A").ageMs).toBeGreaterThan(silenceMsMax);
});
