/** A command reaches its device once, and now or never. */
import { expect, test } from "vitest";
import { routeOut, SetFlag, SetNumber } from "../../../src/brokers/mqtt/index.ts";
import {
  Namespace,
  Neuron,
  type OpenMqttOptions,
  openGanglion,
  Question,
  stringCodec,
} from "../../../src/index.ts";
import { quietPlexus, wire } from "../../support/wired.ts";
import { plainClient } from "./clients.ts";
import { expectSoon, startHouse } from "./house.ts";

const plugOn = { entity: "switch/plug", value: true };
const level = { entity: "number/level", value: 1 };
const Pump = new Neuron("Pump", new Namespace("dev.brewery"), stringCodec);
const routes = [routeOut(Pump, "cmnd/pump/POWER")];

async function startPlug() {
  const house = await startHouse();
  await house.announce("switch/plug", { cmd_t: "cmnd/plug", stat_t: "plug" });
  return house;
}

async function join(url: `mqtt://${string}`, options: OpenMqttOptions = {}) {
  const ganglion = await openGanglion(url, { retryMinMs: 10, retryMaxMs: 50, ...options });
  return { ganglion, plexus: quietPlexus({ ganglia: [ganglion] }) };
}

test.for(["flush", "close"] as const)("%s waits for discovery to start", async (call) => {
  const house = await startPlug();
  const commands = await house.record("cmnd/#");
  const { plexus } = await join(house.broker.url, { discover: true });
  for (let count = 0; count < 3; count++) await plexus.transmit(SetFlag, plugOn);
  if (call === "flush") await plexus.flush();
  await plexus.close({ lingerMs: call === "flush" ? 0 : 20_000 });
  expect(plexus.stats().dropped).toEqual({});
  await expectSoon(() => commands).toEqual(Array(3).fill("cmnd/plug ON"));
});

test.for(["flush", "close"] as const)(
  "%s waits for the queued commands of routes",
  async (call) => {
    const house = await startHouse();
    const commands = await house.record("cmnd/#");
    const { plexus } = await join(house.broker.url, { routes });
    for (let count = 0; count < 300; count++) await plexus.transmit(Pump, "ON");
    if (call === "flush") await plexus.flush();
    await plexus.close({ lingerMs: call === "flush" ? 0 : 20_000 });
    expect(plexus.stats().dropped).toEqual({});
    await expectSoon(() => commands.length).toBe(300);
  },
);

test("close gives up on a silent broker, and counts the command as closed", async () => {
  const { broker } = await startPlug();
  const ganglion = await openGanglion(`${broker.url}?discover`);
  broker.pause();
  const plexus = quietPlexus({ ganglia: [ganglion] });
  await plexus.transmit(SetFlag, plugOn);
  await plexus.close({ lingerMs: 50 });
  broker.resume();
  expect(ganglion.stats().dropped.closed).toBe(1);
  expect(ganglion.stats().dropped.refused).toBeUndefined();
});

/** A bridge from the broker to a program that subscribes to everything. */
async function bridge(url: `mqtt://${string}`, target: string) {
  const { ganglion, plexus } = await join(url);
  const far = quietPlexus();
  const topics: string[] = [];
  await plexus.adapt(target);
  await wire(plexus, far);
  await far.reactRaw(">", (_bytes, { topic }) => void topics.push(topic)).ready;
  await plexus.ready("any.topic");
  await ganglion.flush();
  return { ganglion, far, topics };
}

test("a bridge for > leaves messages without an id to narrower patterns and subscribers", async () => {
  const { broker, send } = await startHouse();
  const [all, narrow] = [await bridge(broker.url, ">"), await bridge(broker.url, "cmnd.>")];
  const { plexus } = await join(broker.url);
  const echoed: string[] = [];
  await plexus.reactRaw(">", (_bytes, { topic }) => void echoed.push(topic)).ready;
  // A topic that the bridge knows from an earlier message is no exception.
  await plexus.transmitRaw("cmnd.pump.POWER", new Uint8Array(1));
  await plexus.flush();
  await send("cmnd/pump/POWER", "TOGGLE");
  await plexus.transmitRaw("cmnd.end", new Uint8Array(1));
  await expectSoon(() => all.topics).toEqual(["cmnd.pump.POWER", "cmnd.end"]);
  expect(all.ganglion.stats().dropped.unclaimed).toBe(1);
  await expectSoon(() => narrow.topics).toEqual(["cmnd.pump.POWER", "cmnd.pump.POWER", "cmnd.end"]);
  await expectSoon(() => echoed.length).toBe(3);
});

test("a bridge for one topic forwards another client's message, but not its request", async () => {
  const { broker } = await startHouse();
  const pumps = new Namespace("dev.pumps");
  const Start = new Neuron("Start", pumps, stringCodec);
  const { far } = await bridge(broker.url, Start.name);
  const started: string[] = [];
  await far.answer(new Question(Start, new Neuron("Started", pumps, stringCodec)), (name) => {
    started.push(name);
    return name;
  }).ready;
  const { client } = await plainClient(broker.url);
  const topic = Start.name.replaceAll(".", "/");
  await client.publishAsync(topic, "request", { properties: { responseTopic: "reply" } });
  await client.publishAsync(topic, "message");
  await expectSoon(() => started).toEqual(["message"]);
});

test("a command is dropped while the broker is away, and other messages wait", async () => {
  const { broker } = await startHouse();
  const { ganglion, plexus } = await join(broker.url);
  const kinds: string[] = [];
  plexus.on("incident", ({ kind }) => void kinds.push(kind));
  await broker.stop();
  await expectSoon(() => kinds).toContain("connection-lost");
  await plexus.transmit(SetFlag, plugOn);
  await plexus.transmit(SetNumber, level);
  await plexus.transmitRaw("dev.other", new Uint8Array(1));
  expect(ganglion.stats()).toMatchObject({ queueDepth: 1, dropped: { unsendable: 2 } });
});

test("a command that is queued when the connection breaks is not sent on the next", async () => {
  const { broker } = await startHouse();
  const { ganglion, plexus } = await join(broker.url, { qos: 1 });
  broker.pause();
  while (ganglion.stats().queueDepth === 0)
    await plexus.transmitRaw("dev.other", new Uint8Array(1));
  await plexus.transmit(SetFlag, plugOn);
  await broker.restart();
  await expectSoon(() => ganglion.stats().queueDepth).toBe(0);
  expect(ganglion.statsOf(SetFlag).dropped).toEqual({ unsendable: 1 });
});

test("only a command that no adapter of the ganglion takes goes to its plexo topic", async () => {
  const house = await startPlug();
  const messages = await house.record("#");
  const { plexus } = await join(house.broker.url, { discover: true, routes });
  const other = await join(house.broker.url, { prefix: "other" });
  await plexus.transmit(SetFlag, plugOn);
  await plexus.flush();
  await plexus.transmit(Pump, "ON");
  await plexus.flush();
  await other.plexus.transmit(SetNumber, level);
  const topics = () =>
    messages.map((each) => each.split(" ")[0]).filter((each) => /^cmnd|\/(?:Set|Pump)/.test(each));
  await expectSoon(topics).toEqual([
    "cmnd/plug",
    "cmnd/pump/POWER",
    "other/plexo/devices/SetNumber/json",
  ]);
});
