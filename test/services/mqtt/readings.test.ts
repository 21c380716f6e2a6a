/** The readings of discovery and routes reach the other programs of a real mosquitto, each once. */
import { expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import {
  ispindelRoutes,
  Reading,
  routeIn,
  routeOut,
  shellyRoutes,
  tasmotaRoutes,
} from "../../../src/ganglion/mqtt.ts";
import { Namespace, Neuron, openGanglion } from "../../../src/index.ts";
import { Relay } from "../../support/relay.ts";
import { quietPlexus, wire } from "../../support/wired.ts";
import { startMosquitto } from "./broker.ts";
import { connectDevices, expectSoon, startHouse } from "./house.ts";

const Level = new Neuron("Level", new Namespace("dev.brewery"), jsonCodec());
const routes = [routeIn("tank", Level, { field: "value", publish: true })];
const config = { stat_t: "tank", unit_of_meas: "°C" };

async function join(url, options = {}, plexusOptions = {}) {
  const plexus = quietPlexus({ ganglia: [await openGanglion(url, options)], ...plexusOptions });
  const [got, incidents] = [{ readings: [], levels: [] }, []];
  plexus.on("incident", ({ kind }) => incidents.push(kind));
  await plexus.react(Reading, ({ value }) => got.readings.push(value)).ready;
  await plexus.react(Level, ({ value }) => got.levels.push(value)).ready;
  return { plexus, got, incidents };
}

const both = (values) => ({ readings: values, levels: values });

test("two adapters and a passive one deliver each reading once, also after the first closes", async () => {
  const { broker, announce, send } = await startHouse();
  await announce("sensor/tank", config);
  const adapter = { discover: true, routes };
  const first = await join(broker.url, adapter);
  const second = await join(broker.url, adapter);
  const passive = await join(broker.url, adapter, { watches: "messages" });
  const logger = await join(broker.url);
  const [behind, bridged] = [quietPlexus(), []];
  behind.react(Reading, ({ value }) => bridged.push(value));
  for (const { plexus } of [first, second]) await wire(plexus, behind, "pair");
  const state = behind.state(Reading);
  await state.ready;

  for (const value of [10, 10, 20]) await send("tank", value);
  for (const { got } of [first, second, passive, logger])
    await expectSoon(() => got).toEqual(both([10, 10, 20]));
  // On a busy machine, the close may report unconfirmed messages.
  const beforeClose = [...first.incidents];
  await first.plexus.close();
  const entry = () => state.entry("sensor/tank");
  await expectSoon(entry).toMatchObject({
    value: { value: 20 },
    isStale: false,
    sender: second.plexus.nodeId,
  });
  await send("tank", 30);
  for (const { got } of [second, passive, logger])
    await expectSoon(() => got).toEqual(both([10, 10, 20, 30]));
  await expectSoon(() => bridged).toEqual([10, 10, 20, 30]);
  expect([beforeClose, second.incidents, passive.incidents]).toEqual([
    ["commands-doubled"],
    expect.arrayContaining(["commands-doubled"]),
    [],
  ]);
});

test("a second adapter sends what the first does not", async () => {
  const { broker, send } = await startHouse();
  const read = (value) => (value < 20 ? { value } : undefined);
  await join(broker.url, { routes: [routeIn("tank", Level, { read, publish: true })] });
  await join(broker.url, { routes });
  const { got } = await join(broker.url);
  for (const value of [10, 20]) await send("tank", value);
  await expectSoon(() => got.levels).toEqual([10, 20]);
});

test("a leader whose link has stalled sends no old readings", async () => {
  const { broker, send } = await startHouse();
  const link = await Relay.open();
  onTestFinished(() => link.close());
  link.target = { host: "127.0.0.1", port: broker.port };
  const leader = await join(`mqtt://127.0.0.1:${link.address.port}`, { routes });
  await join(broker.url, { routes });
  const { got } = await join(broker.url);
  await leader.plexus.flush();
  link.stall();
  // The other adapter holds each reading for half a second, so the stall lasts two seconds.
  for (const value of [1, 2, 3, 4, 5]) {
    if (value === 5) link.resume();
    await send("tank", value);
    await expect.poll(() => got.levels, { interval: 10, timeout: 5_000 }).toContain(value);
  }
  await expectSoon(() => leader.got.levels).toContain(5);
  for (const { levels } of [got, leader.got]) expect(levels).toEqual([1, 2, 3, 4, 5]);
});

test("an ACL that forbids plexo's topics causes no incident, also at QoS 1", async () => {
  const broker = await startMosquitto({ acl: "topic tank\ntopic homeassistant/#" });
  const { announce, send } = await connectDevices(broker);
  await announce("sensor/tank", config);
  const { plexus, got, incidents } = await join(broker.url, { discover: true, routes, qos: 1 });
  await send("tank", 10);
  await expectSoon(() => got).toEqual(both([10]));
  await plexus.flush();
  expect(incidents).toEqual([]);
});

test.each([
  [
    "reads its own plexo topic",
    [routeIn("dev/brewery/Level/json", Level, { read: (each) => each }), ...routes],
  ],
  ["goes both ways", [routeOut(Level, "tank", { field: "value" }), ...routes]],
])("a route that %s does not repeat a reading", async (_, given) => {
  const { broker, send } = await startHouse();
  const { plexus, got } = await join(broker.url, { routes: given });
  for (const value of [10, 20]) {
    await send("tank", value);
    await expectSoon(() => got.levels).toContain(value);
    await plexus.flush();
  }
  expect(got.levels).toEqual([10, 20]);
});

test("without publish, routes of several programs neither loop nor repeat a reading", async () => {
  const house = await startHouse();
  const { broker, send } = house;
  const field = "value";
  const programs = [
    await join(broker.url, { routes: [routeIn("tank/+", Level, { field })] }),
    await join(broker.url, { routes: [routeIn("tank/a", Level, { field })] }),
  ];
  const writer = await join(broker.url, { routes: [routeOut(Level, "tank/a", { field })] });
  const published = await house.record("dev/#");
  for (const value of [10, 20]) {
    await send("tank/a", value);
    for (const { plexus, got } of programs) {
      await expectSoon(() => got.levels).toContain(value);
      await plexus.flush();
    }
  }
  await send("dev/end", 0);
  await expectSoon(() => published).toEqual(["dev/end 0"]);
  expect([...programs, writer].map(({ got }) => got.levels)).toEqual([[10, 20], [10, 20], []]);
});

test.each([tasmotaRoutes, shellyRoutes, ispindelRoutes])("%o passes publish on", (routesOf) => {
  const flags = (options) => new Set(routesOf(options).flatMap(({ publishes }) => publishes ?? []));
  expect([flags(), flags({ publish: true })]).toEqual([new Set([false]), new Set([true])]);
});

test("a route without publish reports a state of another program, once", async () => {
  const { broker, send } = await startHouse();
  const Kept = new Neuron("Kept", new Namespace("dev.brewery"), jsonCodec(), { keep: true });
  const adapter = await join(broker.url, { routes: [routeIn("tank", Kept, { field: "value" })] });
  const own = adapter.plexus.state(Kept);
  await send("tank", 10);
  await expectSoon(() => own.get()).toEqual({ value: 10 });
  expect(adapter.incidents).toEqual([]);
  for (const { plexus } of [await join(broker.url), await join(broker.url)]) {
    const state = plexus.state(Kept);
    await expectSoon(() => state.get()).toEqual({ value: 10 });
  }
  expect(adapter.incidents).toEqual(["route-unpublished"]);
});
