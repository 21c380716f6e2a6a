/** The server is scripted, so that a whole backlog arrives in one frame. */
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { Neuron } from "plexo";
import { type Client, connect } from "plexo/client";
import { expect, onTestFinished, test } from "vitest";
import { type WebSocket, WebSocketServer } from "ws";
import { readLines } from "../../../src/protocol/client/lines.ts";
import { countTo } from "../websocket/site.ts";
import { type Reading, SetTarget, Temperature, Tick } from "./site.ts";

type Work = (reading: Reading | undefined) => string;
const numbers = countTo(10);

async function connectToScript() {
  const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
  await once(server, "listening");
  const client = connect(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`);
  onTestFinished(() =>
    client
      .close({ lingerMs: 0 })
      .catch(() => {})
      .then(() => server.close()),
  );
  const [socket] = (await once(server, "connection")) as [WebSocket];
  await once(socket, "message");
  return { client, socket };
}

async function startBacklog(op: string, listen: (client: Client, work: Work) => unknown) {
  const { client, socket } = await connectToScript();
  const handled: unknown[] = [];
  /** For each `op`, how many handlers had run when the server first got it. */
  const countAt = new Map<unknown, number>();
  let id: unknown;
  socket.on("message", (frame: Buffer) =>
    readLines(String(frame), (header) => {
      id = header["id"] ?? id;
      if (!countAt.has(header["op"])) countAt.set(header["op"], handled.length);
    }),
  );
  listen(client, (reading) => {
    if (handled.push(reading?.celsius) === 1)
      socket.send(`{"op":"ping"}\n${JSON.stringify({ op: "cancel", call: numbers.at(-1) })}`);
    // Blocks for longer than a time slice.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 12);
    return "done";
  });
  socket.send('{"op":"welcome","seq":0,"messageBytesMax":1024,"binary":true}');
  await once(socket, "message");
  const lines = numbers.map(
    (call) => `${JSON.stringify({ op, id, call, key: `${call}` })}\t{"tank":"A","celsius":${call}}`,
  );
  socket.send(lines.join("\n"));
  await expect.poll(() => countAt.has("pong")).toBe(true);
  return { client, handled, countAt };
}

const afterAwait = (work: Work) => async (reading: Reading | undefined) =>
  work(await Promise.resolve(reading));

test.each<[string, string, (client: Client, work: Work) => unknown]>([
  ["plain handlers", "message", (client, work) => client.react(Temperature, work)],
  ["async handlers", "message", (client, work) => client.react(Temperature, afterAwait(work))],
  [
    "concurrent handlers",
    "message",
    (client, work) => client.react(Temperature, afterAwait(work), { concurrency: 10 }),
  ],
  [
    "listeners",
    "entry",
    (client, work) => client.state(Temperature).on("change", ({ value }) => work(value)),
  ],
  [
    "async listeners",
    "entry",
    (client, work) =>
      client.state(Temperature).on("change", ({ value }) => afterAwait(work)(value)),
  ],
  [
    "iterations",
    "entry",
    async (client, work) => {
      for await (const { value } of client.state(Temperature)) work(value);
    },
  ],
])("a pong overtakes a backlog of %s, which keep their order", async (_, op, listen) => {
  const { client, handled, countAt } = await startBacklog(op, listen);
  expect(countAt.get("pong")).toBeLessThanOrEqual(2);
  if (op === "message") await client.close({ lingerMs: Infinity });
  await expect.poll(() => handled).toEqual(numbers);
});

test.each([
  ["plain", (work: Work) => work],
  ["async", afterAwait],
])("a reply and a cancellation overtake a backlog of %s requests", async (_, wrap) => {
  const { client, handled, countAt } = await startBacklog("request", (each, work) =>
    each.answer(SetTarget, wrap(work)),
  );
  await client.close({ lingerMs: Infinity });
  expect(countAt.get("result")).toBeLessThanOrEqual(2);
  expect(handled).toEqual(numbers.slice(0, -1));
});

test("late requests wait for their confirmations, and no request overtakes them", async () => {
  const { client, socket } = await connectToScript();
  const received: Record<string, unknown>[] = [];
  socket.on("message", (frame: Buffer) => readLines(String(frame), (each) => received.push(each)));
  const linesOf = (op: string) => received.filter((header) => header["op"] === op);
  const handled: number[] = [];
  client.answer(SetTarget, ({ celsius }) => `${handled.push(celsius)}`, { concurrency: 10 });
  socket.send('{"op":"welcome","seq":0,"messageBytesMax":1024,"binary":true}');
  await expect.poll(() => linesOf("answer")).toHaveLength(1);
  const id = linesOf("answer")[0]?.["id"];
  const late = [1, 2, 3, 5];
  for (const call of [1, 2, 3, 4, 5, 6]) {
    const header = { op: "request", id, call, lateMs: late.includes(call) ? -1 : undefined };
    socket.send(`${JSON.stringify(header)}\t{"tank":"A","celsius":${call}}`);
  }
  await expect.poll(() => linesOf("check").map(({ call }) => call)).toEqual(late);
  expect(handled).toEqual([]);
  socket.send('{"op":"start","call":3}\n{"op":"start","call":1}');
  await expect.poll(() => handled).toEqual([1]);
  socket.send('{"op":"cancel","call":2}');
  await expect.poll(() => handled).toEqual([1, 3, 4]);
  socket.send('{"op":"start","call":5}');
  await expect.poll(() => handled).toEqual([1, 3, 4, 5, 6]);
});

test.each([
  ["reply", "stays"],
  ["error", "stays"],
  ["reply", "ends"],
])("an entry, a request and the %s follow a backlog if the connection %s", async (op, fate) => {
  const { client, socket } = await connectToScript();
  const ids = new Map<unknown, unknown>();
  socket.on("message", (frame: Buffer) =>
    readLines(String(frame), (header) => ids.set(header["op"], header["id"])),
  );
  const seen: unknown[] = [];
  const state = client.state(Temperature);
  state.on("change", () => void seen.push(state.entry("A")?.stale?.reason ?? "fresh"));
  client.react(Temperature, () => {
    if (seen.push(state.entry("A")?.value) === 2 && fate === "ends") client.reconnect();
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 12);
  });
  client.answer(SetTarget, () => `${seen.push("request")}`);
  const reply = client.ask(SetTarget, { tank: "A", celsius: 1 }, { timeoutMs: 60_000 });
  socket.send('{"op":"welcome","seq":0,"messageBytesMax":1024,"binary":true}');
  await expect.poll(() => ids.has("ask")).toBe(true);
  const line = (command: string, header: object, payload = '{"tank":"A","celsius":1}'): string =>
    `${JSON.stringify({ ...header, id: ids.get(command) })}\t${payload}`;
  const lines = [
    ...numbers.map(() => line("subscribe", { op: "message" })),
    line("state", { op: "entry", key: "A" }),
    line("answer", { op: "request", call: 1 }),
    line("ask", { op, code: "answer", message: "jammed" }, '"reply"'),
  ];
  socket.send(lines.join("\n"));
  expect(await reply.catch(() => "error")).toBe(op);
  const later = fate === "ends" ? ["connection-lost"] : ["fresh", "request"];
  expect(seen).toEqual([...numbers.map(() => undefined), ...later]);
});

test.each(["reply", "error"])("a later message does not overtake a waiting %s", async (op) => {
  const { client, socket } = await connectToScript();
  const ids = new Map<unknown, unknown>();
  socket.on("message", (frame: Buffer) =>
    readLines(String(frame), (header) => ids.set(header["op"], header["id"])),
  );
  const seen: unknown[] = [];
  client.react(Temperature, ({ celsius }) => {
    seen.push(celsius);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 12);
  });
  const reply = client.ask(SetTarget, { tank: "A", celsius: 1 }, { timeoutMs: 60_000 });
  socket.send('{"op":"welcome","seq":0,"messageBytesMax":1024,"binary":true}');
  await expect.poll(() => ids.has("ask")).toBe(true);
  const message = JSON.stringify({ op: "message", id: ids.get("subscribe") });
  const lines = [
    `${message}\t{"tank":"A","celsius":1}`,
    `${JSON.stringify({ op, id: ids.get("ask"), code: "answer", message: "jammed" })}\t"reply"`,
    `${message}\t{"tank":"A","celsius":2}`,
  ];
  socket.send(lines.join("\n"));
  seen.push(await reply.catch(() => "error"));
  await expect.poll(() => seen.length).toBe(3);
  expect(seen).toEqual([1, op, 2]);
});

test("a state has a durable value when its transmit resolves, even behind a backlog", async () => {
  const { client, socket } = await connectToScript();
  const ids = new Map<unknown, unknown>();
  socket.on("message", (frame: Buffer) =>
    readLines(String(frame), (header) => ids.set(header["op"], header["id"])),
  );
  const Target = new Neuron("Target", Tick.namespace, Tick.codec, { keep: true, durable: true });
  const state = client.state(Target);
  client.react(Tick, () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 12));
  const stored = client.transmit(Target, 7);
  socket.send('{"op":"welcome","seq":0,"messageBytesMax":1024,"binary":true}');
  await expect.poll(() => ids.has("publish")).toBe(true);
  const lines = [
    `${JSON.stringify({ op: "message", id: ids.get("subscribe") })}\t1`,
    `${JSON.stringify({ op: "entry", id: ids.get("state"), key: "" })}\t7`,
    '{"op":"ack","seq":1}',
  ];
  socket.send(lines.join("\n"));
  await stored;
  expect(state.entry()?.value).toBe(7);
});

test("a server without binary frames gets nothing, and the status says why", async () => {
  const { client, socket } = await connectToScript();
  const frames: unknown[] = [];
  socket.on("message", (frame) => frames.push(frame));
  await client.transmit(Temperature, { tank: "A", celsius: 1 });
  socket.send('{"op":"welcome","seq":0,"messageBytesMax":1024}');
  await once(socket, "close");
  expect(frames).toEqual([]);
  expect(client.status.getSnapshot().error?.message).toMatch(/0\.10 or older; upgrade the server/);
});
