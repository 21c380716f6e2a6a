/** What happens to messages when a server is slow, full, gone or shutting down. */
import process from "node:process";
import { expect, test } from "vitest";
import { countNeuron, numbers, sendCounts } from "../../../src/testing/ganglion/fixtures.ts";
import { turn, until } from "../../../src/testing/until.ts";
import { ClosedError, UsageError } from "../../../src/util/errors.ts";
import { begin, connect, startServer } from "./server.ts";

const { name: topic } = countNeuron;

test("a message that is too long for the server is refused before it is sent", async () => {
  const server = await startServer({ configuration: "max_payload: 1024" });
  const [sender, receiver] = [await connect(server), await connect(server)];
  const got: number[] = [];
  await receiver.ganglion.reactRaw(topic, (bytes) => void got.push(bytes.length)).ready;
  const send = (byteCount: number): Promise<void> =>
    sender.ganglion.transmitRaw(topic, new Uint8Array(byteCount));
  await expect(send(967)).rejects.toThrow(UsageError);
  await expect(send(967)).rejects.toThrow(/967 bytes of .*takes 966 at most.*max_payload/);
  await send(966);
  await until("the longest has come", () => got.length > 0);
  expect(got).toEqual([966]);
  expect(sender.ganglion.stats().sent).toBe(1);
});

test("a trace that does not fit is left out, but the message is sent", async () => {
  const server = await startServer({ configuration: "max_payload: 1024" });
  const traceparent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
  const sender = await connect(server, { traceContext: () => ({ traceparent }) });
  const receiver = await connect(server);
  const got: unknown[] = [];
  await receiver.ganglion.reactRaw(topic, (_, { trace, id }) => void got.push([trace, id?.hops]))
    .ready;
  await sender.ganglion.transmitRaw(topic, new Uint8Array(966));
  await until("it has come", () => got.length > 0);
  expect(got).toEqual([[undefined, 1]]);
});

test("if the trace context throws an error, the message is sent without a trace", async () => {
  const server = await startServer();
  const traceContext = (): never => {
    throw new Error("no context here");
  };
  const [sender, receiver] = [await connect(server, { traceContext }), await connect(server)];
  const got: number[] = [];
  await receiver.ganglion.react(countNeuron, (count) => void got.push(count)).ready;
  await sender.ganglion.transmit(countNeuron, 1);
  await until("it has come", () => got.length > 0);
  expect(sender.incidents.map(({ message }) => message)).toEqual([
    expect.stringMatching(/without its trace.*no context here/),
  ]);
});

test("messages short and long, with and without a trace, keep their order", async () => {
  const server = await startServer();
  const trace = { traceparent: "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01" };
  let sentCount = 0;
  const sender = await connect(server, {
    traceContext: () => (sentCount % 5 === 0 ? trace : undefined),
  });
  const receiver = await connect(server);
  const got: (number | undefined)[] = [];
  await receiver.ganglion.reactRaw(topic, (_, { id }) => void got.push(id?.sequence)).ready;
  for (sentCount = 0; sentCount < 300; sentCount++) {
    const payload = new Uint8Array(sentCount % 7 === 0 ? 20_000 : 20);
    await sender.ganglion.transmitRaw(topic, payload);
  }
  await until("all have come", () => got.length === 300);
  expect(got).toEqual(numbers(300));
});

test("a server that does not keep up makes senders wait, and loses nothing", async () => {
  const server = await startServer();
  const options = { queue: { limit: 10 }, sendHighWaterBytes: 100_000 };
  const [sender, receiver] = [await connect(server, options), await connect(server)];
  let gotCount = 0;
  await receiver.ganglion.reactRaw(topic, () => void (gotCount += 1)).ready;
  server.halt();
  const payload = new Uint8Array(10_000);
  let takenCount = 0;
  const sent = numbers(30).map(async () => {
    await sender.ganglion.transmitRaw(topic, payload);
    takenCount += 1;
  });
  for (const _ of numbers(20)) await turn();
  // Ten are under way, and ten in the queue.
  expect(takenCount).toBe(20);
  server.go();
  await Promise.all(sent);
  await until("all have come", () => gotCount === 30);
  expect(sender.ganglion.stats().dropped).toEqual({});
});

test("while the server is away messages wait, and subscriptions are renewed afterwards", async () => {
  const server = await startServer();
  const [sender, receiver] = [await connect(server), await connect(server)];
  const got: number[] = [];
  await receiver.ganglion.react(countNeuron, (count) => void got.push(count)).ready;
  await sendCounts(sender.ganglion, 3);
  // `flush` is not enough: a server may confirm messages before it has forwarded them.
  await until("the first three have arrived", () => got.length === 3);
  await server.stop("SIGKILL");
  await until("both know it", () => {
    return sender.ganglion.server === undefined && receiver.ganglion.server === undefined;
  });
  expect(sender.incidents.map(({ kind }) => kind)).toContain("connection-lost");
  // Waits until the receiver has subscribed again, because the server keeps no messages for absent
  // clients.
  const subscription = receiver.ganglion.react(countNeuron, () => {});
  await server.restart();
  await subscription.ready;
  await sendCounts(sender.ganglion, 3);
  await until("all have come", () => got.length === 6);
  expect(got).toEqual([0, 1, 2, 0, 1, 2]);
});

test("while the server is away the queue is limited, and dropped messages are counted", async () => {
  const server = await startServer();
  const { ganglion } = await connect(server, { queue: { limit: 5, policy: "drop-oldest" } });
  await server.stop("SIGKILL");
  await until("it knows", () => ganglion.server === undefined);
  await sendCounts(ganglion, 8);
  expect(ganglion.stats()).toMatchObject({ queueDepth: 5, dropped: { "queue-full": 3 } });
  await server.restart();
  await ganglion.flush();
  expect(ganglion.stats().queueDepth).toBe(0);
});

test("while the server is away no message is under way, so flush does not wait", async () => {
  const server = await startServer();
  const { ganglion } = await connect(server, { retryMinMs: 3_600_000, retryMaxMs: 3_600_000 });
  await sendCounts(ganglion, 2);
  server.halt();
  const broken = ganglion.flush().catch((cause: Error) => cause.message);
  await server.stop("SIGKILL");
  expect(await broken).toMatch(/connection of .* broke: it was lost/);
  await ganglion.flush();
});

test("messages that a killed server had not confirmed are counted", async () => {
  const server = await startServer();
  const { ganglion, incidents } = await connect(server);
  await sendCounts(ganglion, 2);
  await ganglion.flush();
  server.halt();
  await sendCounts(ganglion, 7);
  await turn();
  await server.stop("SIGKILL");
  await until("it knows", () => ganglion.server === undefined);
  const { unconfirmed = 0 } = ganglion.stats().dropped;
  // No heartbeat has confirmed the first two yet.
  expect(unconfirmed).toBeGreaterThanOrEqual(7);
  expect(unconfirmed).toBeLessThanOrEqual(9);
  expect(incidents.find(({ reason }) => reason === "unconfirmed")?.count).toBe(unconfirmed);
  await expect(ganglion.flush()).rejects.toThrow("since the last flush may be lost");
  await ganglion.flush();
});

test("if a server is unreachable or shuts down, another one is used", async () => {
  const [first, second] = [await startServer(), await startServer()];
  const { ganglion, incidents } = begin({
    servers: ["127.0.0.1:1", first.address, second.address],
  });
  await ganglion.opened;
  const [left, next] = ganglion.server === first.address ? [first, second] : [second, first];
  const stopped = left.stop("SIGUSR2");
  await until("it has moved", () => ganglion.server === next.address);
  expect(incidents.some(({ message }) => message.includes("is shutting down"))).toBe(true);
  const receiver = await connect(next);
  const got: number[] = [];
  await receiver.ganglion.react(countNeuron, (count) => void got.push(count)).ready;
  await ganglion.transmit(countNeuron, 1);
  await until("it is heard there", () => got.length > 0);
  // In "lame duck" mode, a server takes two minutes to end.
  await left.stop("SIGKILL");
  await stopped;
});

test("a ganglion that closes sends its waiting messages, and takes those under way to it", async () => {
  const server = await startServer();
  const [sender, receiver] = [await connect(server), await connect(server)];
  const got: number[] = [];
  await receiver.ganglion.react(countNeuron, async (count) => {
    await turn();
    got.push(count);
  }).ready;
  void sendCounts(sender.ganglion, 50);
  await sender.ganglion.close({ lingerMs: 30_000 });
  await receiver.ganglion.close({ lingerMs: 30_000 });
  expect(got).toEqual(numbers(50));
  expect(receiver.ganglion.stats().dropped).toEqual({});
});

test.each([
  ["the server", undefined],
  ["a stream", { name: "BREWERY" }],
])(
  "flush rejects if the ganglion is closed before %s has confirmed all messages",
  async (_, stream) => {
    const server = await startServer({ jetstream: true });
    const { ganglion } = await connect(server, stream && { stream });
    await sendCounts(ganglion, 1);
    await ganglion.flush();
    server.halt();
    await sendCounts(ganglion, 3);
    const flushed = ganglion.flush().catch((cause: unknown) => cause);
    await ganglion.close({ lingerMs: 50 });
    expect(await flushed).toBeInstanceOf(ClosedError);
    expect(ganglion.stats().dropped["unconfirmed"]).toBeGreaterThanOrEqual(3);
  },
);

test("closing the ganglion also ends the wait for a subscription to be ready", async () => {
  const server = await startServer();
  const { ganglion } = await connect(server);
  server.halt();
  const early = ganglion.react(countNeuron, () => {}).ready;
  const late = ganglion.react(countNeuron, () => {});
  await ganglion.close({ lingerMs: 50 });
  await expect(Promise.all([early, late.ready])).resolves.toHaveLength(2);
});

test("an unreferenced ganglion does not keep the process alive", async () => {
  const server = await startServer();
  const countSockets = (): number =>
    process.getActiveResourcesInfo().filter((kind) => kind === "TCPSocketWrap").length;
  // This may include sockets of earlier tests that are still closing.
  const before = countSockets();
  const { ganglion } = await connect(server, { heartbeatMs: 10 });
  const connected = countSockets();
  ganglion.unref();
  expect(countSockets()).toBe(connected - 1);
  expect(countSockets()).toBeLessThanOrEqual(before);
  ganglion.ref();
  expect(countSockets()).toBe(connected);
});
