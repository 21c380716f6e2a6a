/** Requests from and to clients. */
import { AnswerError } from "plexo";
import { Network } from "plexo/network";
import { expect, test } from "vitest";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import {
  Celsius,
  Fahrenheit,
  type Line,
  reading,
  SetTarget,
  schemaOf,
  startServer,
  Target,
} from "./wire.ts";

const patient = { timeoutMs: 60_000 };
const ask = { op: "ask", ...patient };
const inFahrenheit = { schema: schemaOf(Fahrenheit) };
const clockMs = () => Math.round(performance.now()) + 100_000;
const order = { tank: "A", value: 1 };

async function startDevice(request?: Line, reply?: Line) {
  const served = await startServer();
  const device = await served.connect();
  const question = device.question(request, reply);
  const answer = (key: string) => device.command({ op: "answer", ...question, keys: [key] });
  expect(await answer("A")).toMatchObject({ op: "ok" });
  return { ...served, device, answer };
}

test("a handler knows the user, and its errors reach the client", async () => {
  const { connect, plexus, clients } = await startServer({
    authorize: (_, user) => ({ user, send: [SetTarget] }),
  });
  plexus.answer(SetTarget, ({ value }, call) => {
    if (value < 0) throw new AnswerError("too cold", { status: 422, data: [0] });
    return { tank: clients.userOf(call) ?? "nobody", value };
  });
  const page = await connect({ token: "ada" });
  const header = { ...ask, ...page.question() };
  expect(await page.command(header, order)).toMatchObject({ text: reading("ada", 1) });
  const failure = { code: "answer", message: "too cold", status: 422, text: "[0]" };
  expect(await page.command(header, reading("A", -1))).toMatchObject(failure);
  expect(await plexus.ask(SetTarget, order, patient)).toMatchObject({ tank: "nobody" });
  const otherRequest = { ...ask, ...page.question(inFahrenheit) };
  expect(await page.command(otherRequest, order)).toMatchObject({ code: "answer", status: 400 });
  const otherReply = { ...ask, ...page.question({}, inFahrenheit) };
  expect(await page.command(otherReply, order)).toMatchObject({ code: "payload" });
});

test.for([
  { cause: "the client's clock has paused", pausedMs: 90_000, expected: [1, 2] },
  { cause: "the link has stalled", pausedMs: 0, expected: [2] },
])("a request seems expired because $cause", async ({ pausedMs, expected }) => {
  const { connect, plexus } = await startServer();
  const handled: number[] = [];
  plexus.answer(SetTarget, (request) => {
    handled.push(request.value);
    return request;
  });
  const page = await connect({ clockMs: clockMs() });
  page.clock = () => clockMs() - pausedMs;
  const header = { ...ask, ...page.question(), clockMs: clockMs() - 90_000 };
  const first = page.command(header, reading("A", 1));
  await page.command({ ...header, timeoutMs: 600_000 }, reading("A", 2));
  expect(await first).toMatchObject(pausedMs ? { op: "reply" } : { reason: "unheard" });
  expect(handled).toEqual(expected);
});

test("deadlines follow a responder's clock that has paused", async () => {
  const { connect, plexus } = await startServer();
  const device = await connect({ clockMs: clockMs() + 90_000 });
  device.clock = clockMs;
  await device.command({ op: "answer", ...device.question(), keys: ["A"] });
  await device.line({ op: "ping" });
  await device.roundTrip();
  const reply = plexus.ask(SetTarget, order, patient);
  const { call, deadlineMs } = await device.line({ op: "request" });
  expect(deadlineMs).toBeLessThan(clockMs() + patient.timeoutMs + 45_000);
  device.send({ op: "result", call }, order);
  await reply;
});

test("a request goes to the responder of its key", async () => {
  const { connect, plexus, device, answer } = await startDevice();
  const [{ id }, page] = [await answer("B"), await connect()];
  const header = { ...ask, ...page.question() };
  const reply = page.command(header, reading("B", 1));
  const { call } = await device.line({ op: "request", id });
  device.send({ op: "result", call }, reading("B", 2));
  expect(await reply).toMatchObject({ op: "reply", text: reading("B", 2) });
  expect(await page.command(header, reading("C", 1))).toMatchObject({ reason: "nobody" });
  const network = new Network(plexus);
  await expect
    .poll(() => network.type(Target.name)?.listeners)
    .toMatchObject([{ requestKeyField: "tank", schema: schemaOf(Celsius) }]);
});

test("a client streams its reply, and fails with data", async () => {
  const { plexus, device } = await startDevice();
  const replies = plexus.askAll(SetTarget, order, patient);
  const first = replies.next();
  const { call } = await device.line({ op: "request" });
  device.send({ op: "result", call, hasMore: true }, order);
  await device.line({ op: "next", call });
  device.send({ op: "fail", call, name: "ValueError", message: "no", status: 409 }, "[1]");
  expect((await first).value).toMatchObject({ value: order });
  const error = { thrownName: "ValueError", status: 409, data: [1] };
  expect((await replies.next()).value).toMatchObject({ error });
});

test("a call is cancelled with its request or its requester, and gone with its responder", async () => {
  const { connect, plexus, device } = await startDevice();
  const page = await connect();
  const [id] = [1, 2].map(() => page.start({ ...ask, ...page.question() }, order));
  await device.line({ op: "request", call: 2 });
  page.send({ op: "end", id });
  await device.line({ op: "cancel", call: 1 });
  page.socket.terminate();
  await device.line({ op: "cancel", call: 2 });
  const reply = plexus.ask(SetTarget, order, patient);
  await device.line({ op: "request", call: 3 });
  device.socket.terminate();
  await expect(reply).rejects.toMatchObject({ reason: "gone" });
});

test("a request in another unit never reaches the client", async () => {
  const { plexus, device } = await startDevice(inFahrenheit);
  await expect(plexus.ask(SetTarget, order, patient)).rejects.toMatchObject({ status: 400 });
  await device.line({ op: "incident", kind: "schema-mismatch" });
  expect(device.all({ op: "request" })).toEqual([]);
});

test.each([
  [{}, /°F/],
  [{ isBase64: true }, /base64/],
])("a reply in another unit, or a malformed one, fails its request: %j", async (members, text) => {
  const { plexus, device } = await startDevice({}, inFahrenheit);
  const reply = plexus.ask(SetTarget, order, patient);
  const { call } = await device.line({ op: "request" });
  device.send({ op: "result", call, ...members }, order);
  await expect(reply).rejects.toThrow(text);
});

test("a client can have 1,000 open requests", async () => {
  const { connect } = await startDevice();
  const page = await connect();
  const header = { ...ask, ...page.question() };
  const ids = Array.from({ length: 1_001 }, () => page.start(header, order));
  expect(await page.line({ op: "error" })).toMatchObject({ id: ids.at(-1), reason: "busy" });
});

test("a closing server lets a running handler reply", async () => {
  const { connect, plexus, clients } = await startServer();
  plexus.answer(SetTarget, async (value) => {
    await new Promise(setImmediate);
    void clients.close();
    await new Promise(setImmediate);
    return value;
  });
  const page = await connect();
  expect(await page.command({ ...ask, ...page.question() }, order)).toMatchObject({ op: "reply" });
});

test("a request that expires behind earlier lines does not run", async () => {
  const { connect, plexus } = await startServer({ messagesPerSecondMax: 10 });
  const handled: unknown[] = [];
  await plexus.answer(SetTarget, (value) => {
    handled.push(value);
    return value;
  }).ready;
  const page = await connect();
  const header = JSON.stringify({ op: "ask", id: 99, ...page.question(), timeoutMs: 500 });
  page.socket.send(`${'{"op":"pong"}\n'.repeat(20)}${header}\t${reading("A", 1)}`);
  expect(await page.line({ id: 99 })).toMatchObject({ reason: "unheard" });
  expect(handled).toEqual([]);
});

test("while a login is renewed, a late request can start, and a cancellation reaches its handler", async () => {
  const { plexus, clients, device } = await startDevice();
  const started = makeLatch();
  const cancelled = makeLatch();
  const untilCancelled = (value, { signal }) => {
    signal.addEventListener("abort", () => cancelled.open());
    started.open();
    return cancelled.opened.then(() => value);
  };
  plexus.answer(SetTarget, untilCancelled, { keys: ["B"] });
  const id = device.start({ ...ask, ...device.question() }, reading("B", 1));
  const reply = plexus.ask(SetTarget, order, patient);
  const { call } = await device.line({ op: "request" });
  await started.opened;

  clients.clients[0].reauthorize();
  device.send({ op: "check", call });
  device.send({ op: "end", id });
  // The end of the connection also cancels, but too late for this reply.
  void cancelled.opened.then(() => device.send({ op: "result", call }, order));
  expect(await reply).toEqual(order);
  await device.closed;
  expect(device.all({ op: "start", call })).toHaveLength(1);
});
