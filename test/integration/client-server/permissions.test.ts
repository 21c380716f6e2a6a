/** Who may connect to the client server, and permissions with keys. */
import { once } from "node:events";
import { Neuron, Plexus } from "plexo";
import type { Authorize } from "plexo/websocket/server";
import { expect, test } from "vitest";
import {
  brewery,
  Celsius,
  Done,
  Note,
  reading,
  SetTarget,
  session,
  startServer,
  Target,
  Wire,
} from "./wire.ts";

/** The token names the permitted key. */
const authorize: Authorize<string> = (_, user = "") => {
  if (user === "all") return { user, send: [">"], receive: [">"] };
  const only = <Type>(type: Type) => ({ type, keys: [user] });
  const [values, requests] = [only(Celsius), only(SetTarget)];
  return { user, send: [values, requests], receive: [values], answer: [requests] };
};
const types = [Celsius, SetTarget];
const forbidden = { code: "forbidden" };

test("a wrong token, another origin and a refused client are turned away", async () => {
  const { url, connect, clients, incidents } = await startServer({ token: "secret" });
  const guest = await Wire.open(url);
  guest.send({ op: "hello", token: "wrong" });
  expect(await guest.closed).toBe(4403);
  const { socket } = new Wire(url, { origin: "http://localhost:1" });
  await expect(once(socket, "open")).rejects.toThrow("403");
  const page = await connect({ token: "secret" });
  clients.clients[0].refuse();
  expect(await page.closed).toBe(4403);
  expect(incidents[0]).toMatchObject({ kind: "peer-refused", code: "client-refused" });
});

test("a client writes only its key, whatever it declares or names", async () => {
  const { connect, plexus, clients } = await startServer({ authorize, types });
  const [device, state] = [await connect({ token: "A" }), plexus.state(Celsius)];
  const type = device.declare(Celsius, { keep: "mine" });
  const other = { tank: "B", mine: "A", value: 1 };
  for (const each of [type, device.declare(Celsius, { keep: undefined }), device.declare(Note)])
    expect(await device.publish(each, other, { key: "A" })).toMatchObject(forbidden);
  expect(await device.publish(type, undefined, { op: "withdraw", key: "B" })).toMatchObject(
    forbidden,
  );
  device.send({ op: "restore", type, key: "A", ageMs: 0 }, other);
  await device.line({ op: "incident", kind: "transmit-failed" });
  const twice = String.raw`{"tank":"B","t\u0061nk":"A","value":1}`;
  expect(await device.publish(type, twice)).toMatchObject({ code: "payload", field: "/tank" });
  await device.publish(type, { tank: "A", value: 1, next: { tank: "B" } }, { key: "B" });
  expect([...state.entries()].map((it) => [it.key, clients.userOf(it)])).toEqual([["A", "A"]]);
});

test("a reader gets nothing of other keys, even under its own", async () => {
  const { connect } = await startServer({ authorize, types });
  const [page, writer] = [await connect({ token: "A" }), await connect({ token: "all" })];
  const type = page.declare(Celsius);
  expect(await page.command({ op: "state", type, keys: ["other"] })).toMatchObject(forbidden);
  await page.state(type);
  await page.state(page.declare(Celsius, { keep: true }));
  await page.command({ op: "subscribe", type, kept: true });
  const written = writer.declare(Celsius);
  for (const key of ["other", "A"]) await writer.publish(written, reading("other", 1), { key });
  await page.publish(type, reading("A", 2));
  for (const op of ["entry", "message"]) await page.line({ op, text: reading("A", 2) });
  expect(page.frames.join()).not.toContain("other");
});

test("without types, only trusted programs that agree give the key field", async () => {
  const { connect, plexus } = await startServer({ authorize });
  const writer = await connect({ token: "all" });
  await writer.publish(writer.declare(Celsius, { keep: "value" }), reading("A", 1));
  const attempt = async () => {
    const device = await connect({ token: "A" });
    const { op, message = op } = await device.publish(device.declare(Celsius), reading("A", 1));
    return message;
  };
  expect(await attempt()).toContain("key field is unknown");
  plexus.state(Celsius);
  await expect.poll(attempt).toBe("ack");
  const second = new Plexus();
  plexus.infuse(second);
  second.state(new Neuron("Temperature", brewery, Celsius.codec, { keep: "value" }));
  await expect.poll(attempt).toContain("disagree");
});

test("a client asks and answers only for its key, and subscribers see no calls", async () => {
  const { connect, plexus } = await startServer({ authorize, types });
  const [device, watcher] = [await connect({ token: "A" }), await connect({ token: "all" })];
  for (const each of [Target, Done])
    await watcher.command({ op: "subscribe", type: watcher.declare(each) });
  const question = device.question({ key: "value" });
  const answer = { op: "answer", ...question };
  const ask = { op: "ask", ...question, timeoutMs: 60_000, key: "A" };
  const replyType = device.declare(Celsius);
  expect(await device.command({ ...answer, keys: ["B"] })).toMatchObject(forbidden);
  expect(await device.command({ ...answer, replyType })).toMatchObject(forbidden);
  expect(await device.command(ask, reading("B", 1))).toMatchObject(forbidden);
  expect(await device.command({ ...ask, replyType }, reading("A", 1))).toMatchObject({
    field: "replyType",
  });
  await device.command(answer);
  const reply = device.command(ask, reading("A", 1));
  device.send(
    { op: "result", call: (await device.line({ op: "request" }))["call"] },
    reading("A", 1),
  );
  expect(await reply).toMatchObject({ op: "reply" });
  await watcher.roundTrip();
  expect(watcher.all({ op: "message" })).toEqual([]);
  await watcher.publish(watcher.declare(Target), reading("B", 1));
  await expect(plexus.ask(SetTarget, { tank: "B", value: 1 })).rejects.toMatchObject({
    reason: "nobody",
  });
  expect(device.all({ op: "request" })).toHaveLength(1);
});

test("another user cannot take over a session", async () => {
  const { connect, clients } = await startServer({ authorize, types });
  const first = await connect({ token: "A", session });
  await first.publish(first.declare(Celsius), reading("A", 1));
  expect((await connect({ token: "B", session })).lines).toMatchObject([{ seq: 0 }]);
  expect(clients.clients).toMatchObject([{ user: "A" }, { user: "B" }]);
});

test.each(["before", "after"])(
  "a reader's wrong key fields %s a value hide it from nobody",
  async (order) => {
    const { connect } = await startServer({ authorize, types });
    const [other, device] = [await connect({ token: "B" }), await connect({ token: "A" })];
    const misread = async () => {
      for (const keep of "abcdefghi")
        await other.command({ op: "state", type: other.declare(Celsius, { keep }) });
    };
    if (order === "before") await misread();
    await device.publish(device.declare(Celsius), reading("A", 1));
    device.socket.terminate();
    if (order === "after") await misread();
    const page = await connect({ token: "A" });
    const first = await page.command({ op: "state", type: page.declare(Celsius) });
    expect(first).toMatchObject({ op: "entry", text: reading("A", 1) });
  },
);
