/** Bad input, limits, slow clients and silent ones. */
import { ClientServer } from "plexo/client/server";
import { expect, onTestFinished, test, vi } from "vitest";
import { Celsius, type Line, Note, reading, startServer, Wire } from "./wire.ts";

const hello = '{"op":"hello"}\n';
const typeLine = (id: number) => `{"op":"type","id":${id},"topic":"${Note.name}"}\n`;
const jsonSchema = (length: number) => ({ notation: "json-schema", text: "{}".padEnd(length) });

test.each([
  ["a binary frame", Buffer.from(hello), 4400],
  ["a header that is no object", `${hello}[]`, 4400],
  ["no hello", typeLine(1), 4400],
  ["a second hello", hello + hello, 4400],
  ["a short session", '{"op":"hello","session":"1"}', 4400],
  ["a long hello", JSON.stringify({ op: "hello", name: "x".repeat(17_000) }), 4400],
  ["a type's id in use", hello + typeLine(1) + typeLine(1), 4400],
  ["an id in use", hello + typeLine(1) + '{"op":"subscribe","id":2,"type":1}\n'.repeat(2), 4400],
  ["too many types", hello + [1, 2, 3].map(typeLine).join(""), 4400],
  ["a large frame", "x".repeat(2 ** 20 + 21), 1009],
])("%s closes the connection", async (_, frame, code) => {
  const { url } = await startServer({ subscriptionsMax: 2, messageBytesMax: 10 });
  const wire = await Wire.open(url);
  wire.socket.send(frame);
  expect(await wire.closed).toBe(code);
});

test("parts count with their frames, which they keep in memory", async () => {
  const { connect } = await startServer({ messageBytesMax: 100 });
  const wire = await connect();
  const type = wire.declare(Note);
  const sendPart = () => wire.socket.send(`{"op":"part"}\t1${"\n".repeat(600_000)}`);
  for (let round = 0; round < 3; round++) {
    sendPart();
    expect(await wire.publish(type, "2")).toMatchObject({ op: "ack" });
  }
  sendPart();
  sendPart();
  expect(await wire.closed).toBe(4400);
});

test("a bad change gets a code and its field, and the connection stays usable", async () => {
  const { connect } = await startServer({ messageBytesMax: 500, ignored: [Note.name] });
  const wire = await connect();
  const good = reading("A", 1);
  const cases: [type: Line, header: Line, payload: unknown, code: string, field?: string][] = [
    [{ topic: "dev.brewery.>" }, {}, good, "invalid", "topic"],
    [{ topic: "$plexo.network.json" }, {}, good, "invalid", "topic"],
    [{ topic: Note.name }, {}, good, "forbidden", "topic"],
    [{ keep: null }, {}, good, "invalid", "keep"],
    [{ keep: undefined, isDurable: true }, {}, good, "invalid", "keep"],
    [{ keep: "*" }, {}, good, "invalid", "key"],
    [{ schema: jsonSchema(65_537) }, {}, good, "limit", "schema"],
    [{}, { type: 999 }, good, "invalid", "type"],
    [{}, { ageMs: -1 }, good, "invalid", "ageMs"],
    [{}, { isBase64: true }, good, "payload"],
    [{}, {}, undefined, "payload"],
    [{}, {}, "{", "payload"],
    [{}, {}, "{}", "payload", "/tank"],
    [{}, {}, reading("A".repeat(257), 1), "limit", "key"],
    [{}, {}, good.padEnd(501), "limit"],
  ];
  for (const [type, header, payload, code, field] of cases) {
    const error = await wire.publish(wire.declare(Celsius, type), payload, header);
    expect([error["code"], error["field"]]).toEqual([code, field]);
  }
  expect(await wire.publish(wire.declare(Celsius), good)).toMatchObject({ op: "ack" });
  const large = Array.from({ length: 65 }, () =>
    wire.declare(Celsius, { schema: jsonSchema(65_536) }),
  );
  expect(await wire.publish(large[64], good)).toMatchObject({ code: "limit", field: "schema" });
});

test("clients, states and keys are limited, and ending one makes room", async () => {
  const { url, connect } = await startServer({ clientsMax: 1, subscriptionsMax: 1 });
  const [page, second] = [await connect(), await Wire.open(url)];
  second.send({ op: "hello" });
  expect(await second.closed).toBe(4429);
  const type = page.declare(Celsius);
  const keys = Array.from({ length: 1_025 }, String);
  expect(await page.command({ op: "state", type, keys })).toMatchObject({ code: "limit" });
  const id = await page.state(type);
  expect(await page.command({ op: "subscribe", type })).toMatchObject({ code: "limit" });
  page.send({ op: "end", id });
  expect(await page.command({ op: "subscribe", type })).toMatchObject({ op: "ok" });
});

test("a client beyond its rate is slowed, and loses nothing", async () => {
  const { connect, plexus } = await startServer({ messagesPerSecondMax: 100 });
  const [wire, values] = [await connect(), [] as unknown[]];
  plexus.react(Note, (value) => values.push(value));
  const [startMs, type] = [performance.now(), wire.declare(Note)];
  const sent = Array.from({ length: 150 }, (_, index) => index + 1);
  for (const seq of sent) wire.send({ op: "publish", type, seq }, seq);
  await wire.line({ op: "ack", seq: 150 });
  expect(performance.now() - startMs).toBeGreaterThan(450);
  expect(values).toEqual(sent);
});

test("a payload that is too large for clients is a gap, or unreadable", async () => {
  const { connect, plexus } = await startServer({ messageBytesMax: 10 });
  const page = await connect();
  const type = page.declare(Celsius);
  await page.command({ op: "subscribe", type });
  await page.state(type);
  await plexus.transmit(Celsius, { tank: "A", value: 1 });
  expect(await page.line({ op: "gap" })).toMatchObject({ count: 1 });
  expect(await page.line({ op: "unreadable" })).toMatchObject({ key: "A" });
});

test("a slow client gets the latest value and counted gaps, and delays no other", async () => {
  const { connect, plexus } = await startServer({ queueBytesMax: 500_000 });
  const [slow, quick] = [await connect(), await connect()];
  for (const page of [slow, quick]) await page.state(page.declare(Celsius));
  await slow.command({ op: "subscribe", type: slow.declare(Celsius) });
  slow.socket.pause();
  const textOf = (value: number) => reading("A", value).padEnd(200_000);
  for (let value = 1; value <= 100; value++)
    await plexus.transmitRaw(Celsius, Buffer.from(textOf(value)));
  await quick.line({ op: "entry", text: textOf(100) });
  slow.socket.resume();
  await slow.line({ op: "entry", text: textOf(100) });
  const { count } = await slow.line({ op: "gap" });
  expect(slow.all({ op: "message" })).toHaveLength(100 - Number(count));
  expect(slow.all({ op: "entry" }).length).toBeLessThan(100);
  expect(plexus.statsOf(Celsius).dropped).toMatchObject({ "queue-full": count });
});

test("a client that reads none of its errors is disconnected", async () => {
  // Each error names the topic, so a long one fills the kernel's buffers sooner.
  const topic = `dev.brewery.${"N".repeat(220)}.json`;
  const { connect, incidents, clients } = await startServer({
    queueBytesMax: 1,
    messageBytesMax: 1,
    ignored: [topic],
  });
  const wire = await connect();
  const line = JSON.stringify({ op: "subscribe", id: 2, type: wire.declare(Note, { topic }) });
  wire.socket.pause();
  while (clients.clients.length > 0) {
    wire.socket.send(`${line}\n`.repeat(1_000));
    await new Promise(setImmediate);
  }
  expect(incidents[0].message).toContain("unread output");
});

test("silence ends a publisher and a connection without a hello, but no reader", async () => {
  const { url, connect } = await startServer();
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const [mute, page, idle, silent, alive] = [
    await Wire.open(url),
    await connect(),
    await connect(),
    await connect(),
    await connect(),
  ];
  await page.state(page.declare(Celsius));
  await silent.publish(silent.declare(Celsius), reading("A", 1));
  await alive.publish(alive.declare(Celsius), reading("B", 1));
  silent.socket.removeAllListeners("message");
  for (let second = 0; second < 11; second++) {
    await vi.advanceTimersByTimeAsync(1_000);
    await alive.roundTrip();
  }
  expect([await mute.closed, await silent.closed]).toEqual([4408, 4408]);
  expect(await page.line({ stale: "connection-lost" })).toMatchObject({ key: "A" });
  await idle.roundTrip();
  expect(idle.frames).toContain("");
  expect([page, alive].map((each) => each.all({ op: "ping" }).length > 0)).toEqual([false, true]);
});

test("a missing server and a path in use are usage errors", async () => {
  const { plexus, server } = await startServer();
  expect(() => new ClientServer(plexus, {} as never)).toThrow("the option server");
  expect(() => new ClientServer(plexus, { server })).toThrow("give another path");
});
