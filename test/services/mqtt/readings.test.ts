/** The readings of discovery and routes reach the other programs of a real mosquitto, each once. */
import { expect, onTestFinished, test } from "vitest";
import { Reading, routeIn, routeOut } from "../../../src/brokers/mqtt/index.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace, Neuron, openGanglion } from "../../../src/index.ts";
import { Relay } from "../../support/relay.ts";
import { quietPlexus, wire } from "../../support/wired.ts";
import { startMosquitto } from "./broker.ts";
import { connectDevices, discover, expectSoon, stale, startHouse } from "./house.ts";

const Level = new Neuron("Level", new Namespace("dev.brewery"), jsonCodec());
const routes = [routeIn("tank", Level, { field: "value" })];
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
  await join(broker.url, { routes: [routeIn("tank", Level, { read })] });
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

test("routes of several programs neither loop nor repeat a reading", async () => {
  const house = await startHouse();
  const { broker, send } = house;
  const field = "value";
  const [wide, narrow] = ["tank/+", "tank/a"].map((topic) => routeIn(topic, Level, { field }));
  const out = routeOut(Level, "tank/a", { field });
  const programs = [];
  for (const given of [[wide, out], [narrow], [wide], [narrow, out], []])
    programs.push(await join(broker.url, { routes: given }));
  const writer = await join(broker.url, { routes: [out] });
  const matched = [];
  const patterns = ["dev.>", "dev.*.Level.json", "dev.brewery.Level.json.>"];
  for (const pattern of patterns) {
    const other = quietPlexus({ ganglia: [await openGanglion(broker.url)] });
    await other.reactRaw(pattern, () => matched.push(pattern)).ready;
  }
  const onDevice = await house.record("tank/a");
  for (const value of [10, 20]) await send("tank/a", value);
  for (const each of programs) {
    await expectSoon(() => each.got.levels).toEqual([10, 20]);
    await each.plexus.flush();
  }
  await expectSoon(() => writer.incidents).toContain("readings-withheld");
  await writer.plexus.flush();
  await send("tank/a", 30);
  await expectSoon(() => onDevice).toEqual(["tank/a 10", "tank/a 20", "tank/a 30"]);
  for (const { got } of programs) await expectSoon(() => got.levels).toEqual([10, 20, 30]);
  const counts = () => patterns.map((each) => matched.filter((one) => one === each).length);
  await expectSoon(counts).toEqual([3, 3, 0]);
});

test("the smallest silence limit holds for all adapters, also after its own has closed", async () => {
  const { broker, announce, retain } = await startHouse();
  await announce("sensor/tank", { ...config, avty_t: "status" });
  await retain("status", "online");
  const early = await discover(broker);
  await retain("tank", 15);
  await expectSoon(early.values).toEqual({ "sensor/tank": 15 });
  const strict = await discover(broker, "discover&staleAfter=500ms");
  const late = await discover(broker, "discover&staleAfter=1h");
  const reader = await discover(broker, "");
  const expectAll = async (programs, value) => {
    for (const { values } of programs) await expectSoon(values).toEqual({ "sensor/tank": value });
  };
  await expectAll([reader, early, strict, late], stale(15));
  await strict.plexus.close();
  await retain("tank", 16);
  await expectAll([reader], 16);
  await expectAll([reader, early, late], stale(16));
});
