/** Messages, state and schemas through the client server. */
import { readFileSync } from "node:fs";
import { Neuron, openGanglion, Plexus } from "plexo";
import { avroCodec } from "plexo/avro";
import { Network } from "plexo/network";
import { fileStore } from "plexo/store";
import { WebSocketServerGanglion } from "plexo/websocket/server";
import { expect, onTestFinished, test } from "vitest";
import { makeFolder } from "../../support/console/running-serve.ts";
import {
  brewery,
  Celsius,
  Fahrenheit,
  Note,
  reading,
  schemaOf,
  session,
  startServer,
} from "./wire.ts";

/** A program behind a transport, which shares the path of the client server. */
async function remoteOf({ plexus, server, url }: Awaited<ReturnType<typeof startServer>>) {
  plexus.infuse(new WebSocketServerGanglion({ server }));
  const ganglia = [await openGanglion(url as "ws://")];
  const remote = new Plexus({ name: "office", ganglia, lingerMs: 50 });
  remote.on("incident", () => {});
  onTestFinished(() => remote.close());
  return remote;
}

test("a payload keeps its digits, and one with a line break cannot inject a line", async () => {
  const { connect, plexus } = await startServer();
  const page = await connect();
  const type = page.declare(Note);
  const { id } = await page.command({ op: "subscribe", type });
  await page.publish(type, "[11.40, 9007199254740993]");
  await plexus.transmitRaw(Note, Buffer.from('1\n{"op":"gap"}'));
  page.send({ op: "end", id });
  await page.publish(type, "2");
  expect(page.all({ op: "message" })).toMatchObject([
    { text: "[11.40, 9007199254740993]" },
    { text: btoa('1\n{"op":"gap"}'), isBase64: true },
  ]);
});

test("clients can read a topic with 256 different staleAfterMs at a time", async () => {
  const { connect } = await startServer();
  const page = await connect();
  const type = page.declare(Celsius);
  const first = await page.state(type, { staleAfterMs: 1 });
  for (let staleAfterMs = 2; staleAfterMs <= 256; staleAfterMs += 1)
    page.start({ op: "state", type, staleAfterMs });
  const open = (members: object) => page.command({ op: "state", type, ...members });
  expect(await open({ staleAfterMs: 257 })).toMatchObject({ code: "limit", field: "staleAfterMs" });
  page.send({ op: "end", id: first });
  expect(await open({ staleAfterMs: 257 })).toMatchObject({ op: "ready" });
  const other = page.declare(Celsius, { staleAfterMs: 2 });
  expect(await open({ type: other })).toMatchObject({ op: "ready" });
  expect(await open({})).toMatchObject({ op: "ready" });
});

test("a client is a node with its own name and schema, and a reader is none", async () => {
  const served = await startServer();
  const network = new Network(await remoteOf(served));
  const [sensor, page] = [await served.connect({ name: "cellar" }), await served.connect()];
  await page.state(page.declare(Celsius, { staleAfterMs: 5, mismatch: "accept" }));
  await sensor.publish(sensor.declare(Fahrenheit), reading("A", 50));
  const { sender } = await page.line({ op: "entry", name: "cellar" });
  await expect
    .poll(() => network.type(Celsius.name))
    .toMatchObject({
      senders: [{ node: sender, schema: schemaOf(Fahrenheit), kept: { keyField: "tank" } }],
      listeners: [],
    });
  await expect
    .poll(() => network.nodes.map(({ name }) => name).sort())
    .toEqual(["cellar", "office", "server"]);
});

test.each(["closed", "connection-lost"])(
  "values are stale as %s, also after a reload",
  async (stale) => {
    const served = await startServer();
    const remote = (await remoteOf(served)).state(Celsius);
    const sensor = await served.connect({ name: "cellar" });
    await sensor.publish(sensor.declare(Celsius), reading("A", 1));
    await expect.poll(() => remote.entry("A")?.senderName).toBe("cellar");
    if (stale === "closed") sensor.socket.close(1000);
    else sensor.socket.terminate();
    await expect.poll(() => remote.entry("A")?.stale?.reason).toBe(stale);
    const page = await served.connect();
    await page.state(page.declare(Celsius));
    expect(page.all({ op: "entry" })).toMatchObject([{ key: "A", name: "cellar", stale }]);
  },
);

test("the value of a client that closes at once is published", async () => {
  const { connect } = await startServer();
  const [sensor, page] = [await connect(), await connect()];
  sensor.send({ op: "publish", type: sensor.declare(Celsius), seq: 1 }, reading("A", 1));
  sensor.socket.close(1000);
  await page.state(page.declare(Celsius));
  expect(await page.line({ stale: "closed" })).toMatchObject({ text: reading("A", 1) });
});

test("a state gets its keys, with all senders, their names and their withdrawals", async () => {
  const served = await startServer();
  const [page, remote] = [await served.connect(), await remoteOf(served)];
  await served.plexus.transmit(Celsius, { tank: "B", value: 0 });
  const type = page.declare(Celsius);
  await page.state(type, { keys: ["A"] });
  await remote.transmit(Celsius, { tank: "A", value: 1 });
  await page.line({ op: "entry", name: "office" });
  await page.publish(type, reading("A", 2));
  await page.line({ op: "other", text: reading("A", 1) });
  remote.withdraw(Celsius, "A");
  await page.publish(type, undefined, { op: "withdraw", key: "A" });
  await page.line({ op: "removed", key: "A" });
  expect(page.all({ key: "B" })).toEqual([]);
});

test("a reader's time limit, key and schema affect no other reader", async () => {
  const { connect, plexus } = await startServer();
  const page = await connect();
  const single = await page.state(page.declare(Celsius, { keep: true }));
  const brief = await page.state(page.declare(Celsius), { staleAfterMs: 1 });
  const strict = await page.state(page.declare(Fahrenheit));
  const refusing = await page.state(page.declare(Fahrenheit, { mismatch: "refuse" }));
  const accepting = await page.state(page.declare(Fahrenheit, { mismatch: "accept" }));
  const usual = await page.state(page.declare(Celsius));
  await plexus.transmit(Celsius, { tank: "A", value: 1 });
  await page.line({ id: single, key: "" });
  await page.line({ id: brief, stale: "expired" });
  for (const id of [strict, refusing])
    expect(await page.line({ id, key: "A" })).toMatchObject({ op: "unreadable" });
  for (const id of [accepting, usual])
    expect(page.all({ id, key: "A" }).at(-1)).not.toHaveProperty("stale");
  expect(page.all({ op: "incident" })).toMatchObject([{ kind: "schema-mismatch" }]);
});

test("programs and subscriptions refuse a client's other unit", async () => {
  const { connect, plexus } = await startServer();
  const [page, state] = [await connect(), plexus.state(Celsius)];
  await page.command({ op: "subscribe", type: page.declare(Celsius) });
  await page.publish(page.declare(Fahrenheit), reading("A", 68));
  await page.line({ op: "incident", kind: "schema-mismatch" });
  await expect.poll(() => plexus.statsOf(Celsius).dropped.undecodable).toBe(1);
  expect([page.all({ op: "message" }), state.size]).toEqual([[], 0]);
});

test.each(["state", "subscribe"])(
  "the manual's sample sensor is named to a %s in another unit",
  async (op) => {
    const manual = readFileSync("docs/protocols/client.md", "utf8");
    const { schema } = JSON.parse(/^> (.*"op":"type".*)/m.exec(manual)?.[1] ?? "");
    const { connect } = await startServer();
    const [sensor, reader] = [await connect({ name: "cellar" }), await connect()];
    const type = reader.declare(Fahrenheit);
    await (op === "state" ? reader.state(type) : reader.command({ op, type }));
    await sensor.publish(sensor.declare(Celsius, { schema }), reading("A", 11));
    expect(await reader.line({ op: "incident" })).toMatchObject({
      kind: "schema-mismatch",
      message: expect.stringMatching(/°C.*\(sender "cellar", key "A"\)$/),
    });
  },
);

test("Avro of another schema is encoded again for the reader", async () => {
  const [writer, reader] = [
    ["a", "b"],
    ["b", "a"],
  ].map((names) => {
    const fields = names.map((name) => ({ name, type: "int" }));
    return new Neuron<unknown>(
      "Pair",
      brewery,
      avroCodec({ type: "record", name: "Pair", fields }),
    );
  });
  const { connect, plexus } = await startServer();
  const page = await connect();
  await page.command({ op: "subscribe", type: page.declare(reader) });
  await plexus.transmit(writer, { a: 1, b: 2 });
  const { text } = await page.line({ op: "message" });
  expect(reader.codec.decode(Buffer.from(String(text), "base64"))).toEqual({ a: 1, b: 2 });
});

test("a subscription with kept begins with the fresh values", async () => {
  const { connect, plexus } = await startServer();
  for (const tank of ["A", "B"]) await plexus.transmit(Celsius, { tank, value: 1 });
  plexus.markStale(Celsius, "B");
  const page = await connect();
  const type = page.declare(Celsius);
  page.start({ op: "subscribe", type, kept: true });
  await page.publish(type, reading("C", 1));
  expect(page.all({ op: "message" })).toMatchObject([{ key: "A" }, { key: "C" }]);
});

test("a late reading is neither fresh nor newer than another sender's", async () => {
  const served = await startServer();
  const programs = [served.plexus, await remoteOf(served)];
  const states = programs.map((each) => each.state(Celsius, { staleAfterMs: 600_000 }));
  const sensor = await served.connect();
  const type = sensor.declare(Celsius);
  await served.plexus.transmit(Celsius, { tank: "A", value: 2 });
  await sensor.publish(type, reading("C", 0));
  await expect.poll(() => states[1].entry("C")?.senderName).toBe("client");
  await sensor.publish(type, reading("A", 1), { ageMs: 60_000 });
  await sensor.publish(type, reading("B", 1), { ageMs: 3_600_000 });
  expect(states[0].entry("B")?.stale?.reason).toBe("expired");
  for (const state of states) {
    await expect.poll(() => state.entry("B")?.stale?.reason).toBe("expired");
    expect(state.all("A").map(({ value }) => value.value)).toEqual([1, 2]);
  }
});

test("a late reading keeps its age while its schema is checked", async () => {
  const { connect, plexus } = await startServer();
  const state = plexus.state(Celsius, { staleAfterMs: 600_000 });
  await state.ready;
  const reasons = new Set();
  state.on("change", () => reasons.add(state.entry("A")?.stale?.reason));
  const sensor = await connect();
  const schema = schemaOf(Celsius);
  const written = JSON.parse(schema.text);
  written.properties.battery = { type: "number" };
  const type = sensor.declare(Celsius, { schema: { ...schema, text: JSON.stringify(written) } });
  await sensor.publish(type, reading("A", 1), { ageMs: 3_600_000 });
  await expect.poll(() => reasons).toContain("expired");
  expect([...reasons]).toEqual(["expired"]);
});

test("the client's clock reveals the time that a line has spent in the network", async () => {
  const { connect, plexus } = await startServer();
  const [sensor, state] = [await connect({ clockMs: 90_000 }), plexus.state(Celsius)];
  await sensor.publish(sensor.declare(Celsius), reading("A", 1), { clockMs: 30_000 });
  expect(state.entry("A")?.ageMs).toBeGreaterThan(59_000);
});

test("a transport without a peer holds up no client, and counts what it drops", async () => {
  const ganglia = [await openGanglion("pair://127.0.0.1:0?bind", { queue: { limit: 1 } })];
  const { connect, plexus } = await startServer({}, { ganglia });
  const sensor = await connect();
  const type = sensor.declare(Note);
  for (const value of [1, 2, 3])
    expect(await sensor.publish(type, value)).toMatchObject({ op: "ack" });
  expect(plexus.statsOf(Note).dropped).toMatchObject({ "queue-full": 2 });
});

test("a session continues: repeats have no effect, and a restore is no message", async () => {
  const { connect, plexus } = await startServer();
  const [first, state] = [await connect({ session }), plexus.state(Celsius)];
  const tanks: string[] = [];
  plexus.react(Celsius, ({ tank }) => tanks.push(tank));
  const type = first.declare(Celsius);
  for (const payload of [reading("A", 1), "{", reading("B", 1)]) await first.publish(type, payload);
  const second = await connect({ session });
  expect(await first.closed).toBe(4408);
  expect(second.lines).toMatchObject([
    { op: "error", seq: 2 },
    { op: "welcome", seq: 3 },
  ]);
  second.declare(Celsius);
  for (const tank of "AB") second.send({ op: "restore", type, ageMs: 5_000 }, reading(tank, 1));
  second.send({ op: "publish", type, seq: 3 }, reading("B", 1));
  second.send({ op: "withdraw", type, seq: 4, key: "B" });
  await expect.poll(() => [...state.keys()]).toEqual(["A"]);
  expect(state.all("A")).toMatchObject([{ isStale: false }]);
  expect(state.entry("A")?.ageMs).toBeGreaterThanOrEqual(5_000);
  expect(tanks).toEqual(["A", "B"]);
});

test("a durable value goes to the store of the plexus, if the server has its type", async () => {
  const Setpoint = new Neuron("Setpoint", brewery, Celsius.codec, { keep: "tank", durable: true });
  const folder = makeFolder()("state");
  const { connect, plexus } = await startServer(
    { types: [Setpoint] },
    { store: fileStore(folder) },
  );
  const page = await connect();
  const [known, other] = [Setpoint, Celsius].map((it) => page.declare(it, { isDurable: true }));
  for (const tank of "AB") await page.publish(known, reading(tank, 1));
  await page.publish(known, undefined, { op: "withdraw", key: "B" });
  expect(await page.publish(other, reading("A", 1))).toMatchObject({ code: "unavailable" });
  await plexus.close();
  expect(await page.closed).toBe(1001);
  await using next = new Plexus({ store: fileStore(folder) });
  expect([...next.state(Setpoint).keys()]).toEqual(["A"]);
});

test("a durable value from a client's queue does not replace a newer one of another writer", async () => {
  const Setpoint = new Neuron("Setpoint", brewery, Celsius.codec, { keep: "tank", durable: true });
  const store = fileStore(makeFolder()("state"));
  const { connect, plexus } = await startServer({ types: [Setpoint] }, { store });
  const state = plexus.state(Setpoint);
  const [phone, laptop] = [await connect(), await connect()];
  const types = new Map(
    [phone, laptop].map((it) => [it, it.declare(Setpoint, { isDurable: true })]),
  );
  const set = (client, tank, degrees, ageMs) =>
    client.publish(types.get(client), reading(tank, degrees), { ageMs });
  const valueOf = (tank, degrees) => JSON.parse(reading(tank, degrees));

  await set(laptop, "A", 1, 0);
  await plexus.transmit(Setpoint, valueOf("B", 1));
  await set(laptop, "C", 1, 900_000);
  for (const tank of "AB")
    expect(await set(phone, tank, 2, 600_000)).toMatchObject({ code: "invalid", field: "ageMs" });
  await set(phone, "C", 2, 600_000);
  // A client's own values keep their order, whatever their ages say.
  await set(phone, "D", 1, 0);
  await set(phone, "D", 2, 600_000);
  await state.ready;
  expect(["A", "B", "C", "D"].map((tank) => state.entry(tank)?.value)).toEqual([
    valueOf("A", 1),
    valueOf("B", 1),
    valueOf("C", 2),
    valueOf("D", 2),
  ]);
});

test("a state in another process learns the age of a late durable value", async () => {
  const options = { keep: "tank", durable: true, staleAfterMs: 300_000 };
  const Meter = new Neuron("Meter", brewery, Celsius.codec, options);
  const store = fileStore(makeFolder()("state"));
  const running = await startServer({ types: [Meter] }, { store });
  const state = (await remoteOf(running)).state(Meter);
  const sensor = await running.connect();
  const type = sensor.declare(Meter, { isDurable: true });
  await sensor.publish(type, reading("A", 1));
  await state.ready;
  await expect.poll(() => state.entry("A")).toBeDefined();
  await sensor.publish(type, reading("B", 1), { ageMs: 600_000 });
  await expect.poll(() => state.entry("B")?.ageMs).toBeGreaterThan(590_000);
  await expect.poll(() => state.entry("B")?.isStale).toBe(true);
});
