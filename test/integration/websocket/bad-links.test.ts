/** Slow links, proxies, and pages whose connection stands for the heartbeats of senders. */
import { Neuron, Question } from "plexo";
import { expect, onTestFinished, test, vi } from "vitest";
import { WebSocket } from "ws";
import { HeartbeatCover } from "../../../src/ganglion/websocket/heartbeat-cover.ts";
import { Conflicts } from "../../../src/protocol/kept/conflicts.ts";
import { collect, Level, Note, Reading, serve, until, visit } from "./site.ts";

const lengthsOf = (notes) => () => notes.map(({ length }) => length);

test.for(["to", "from"])(
  "a message that outlasts the pings crosses a slow link %s the page",
  async (way) => {
    const server = await serve({ pingMs: 500 });
    const page = await visit(server);
    const [sender, receiver] = way === "to" ? [server, page] : [page, server];
    const notes = await collect(receiver, Note);
    page.relay.slowDown(200_000);
    for (const length of [600_000, 1]) await sender.plexus.transmit(Note, "x".repeat(length));
    await expect.poll(lengthsOf(notes)).toEqual([600_000, 1]);
    expect(page.incidents).toEqual([]);
  },
);

test.for([
  [1, 500_000],
  [500_000, 1],
])(
  "a request of %i bytes with a reply of %i outlasts the responder's heartbeats",
  async ([asked, answered]) => {
    const server = await serve();
    const Echo = new Question(Note, new Neuron("Echo", Note.namespace, Note.codec));
    await server.plexus.answer(Echo, () => "x".repeat(answered)).ready;
    const page = await visit(server);
    page.relay.slowDown(70_000);
    expect(await page.plexus.ask(Echo, "x".repeat(asked), { timeoutMs: 60_000 })).toHaveLength(
      answered,
    );
  },
);

test("a session survives the close code 1001, which a proxy sends when it reloads", async () => {
  const server = await serve();
  const send = vi.spyOn(WebSocket.prototype, "send");
  const page = await visit(server, { retryMinMs: 300, retryMaxMs: 300 });
  const readings = await collect(page, Reading);
  const socket = send.mock.contexts.find(({ url }) => url !== undefined);
  send.mockRestore();
  socket.close(1001);
  await until(() => expect(page.ganglion.status.getSnapshot().state).toBe("reconnecting"));
  await server.plexus.transmit(Reading, 1);
  await until(() => expect(readings).toEqual([1]));
  expect(page.ganglion.status.getSnapshot().gaps).toBe(0);
});

test("closed states do not count for subscriptionsMax", async () => {
  const server = await serve({ subscriptionsMax: 5, authorize: () => ({ receive: [">"] }) });
  const { plexus, ganglion } = await visit(server);
  for (let view = 0; view < 30; view += 1) {
    using state = plexus.state(
      new Neuron(`View${view}`, Level.namespace, Level.codec, { keep: true }),
    );
    await state.ready;
  }
  expect(ganglion.status.getSnapshot().state).toBe("connected");
});

test("a plain GET is told to upgrade", async () => {
  const { ganglion } = await serve();
  const { status, headers } = await fetch(`http://127.0.0.1:${ganglion.address.port}`);
  expect([status, headers.get("upgrade")]).toEqual([426, "websocket"]);
});

test("without heartbeats, a value stays fresh, and turns stale when its sender or its page is cut off", async () => {
  const covers = vi.spyOn(HeartbeatCover.prototype, "covers");
  const server = await serve({
    authorize: () => ({ send: [">"], receive: [">"], isTrusted: true }),
  });
  const [sensor, page, remote] = [await visit(server), await visit(server), await visit(server)];
  await server.plexus.adapt(">");
  await sensor.plexus.transmit(Level, 1);
  const [near, far] = [page.plexus.state(Level), remote.plexus.state(Level)];
  await Promise.all([near.ready, far.ready]);
  const reasons = [];
  near.on("change", ({ stale }) => reasons.push(stale?.reason));
  // Each check follows the sender's regular timeout.
  await until(() =>
    expect(covers.mock.results.filter(({ value }) => value).length).toBeGreaterThan(8),
  );
  covers.mockRestore();
  remote.stall();
  sensor.stall();
  await until(() => expect(reasons).toEqual(["silent"]));
  sensor.relay.resume();
  await until(() => expect(reasons).toEqual(["silent", undefined]));
  await until(() => expect(far.entry().stale?.reason).toBe("silent"));
  expect(remote.ganglion.status.getSnapshot().state).toBe("connected");
  remote.relay.resume();
  await until(() => expect(far.entry().isStale).toBe(false));
});

test("a value whose heartbeats are withheld is stale, not gone, after another's withdrawal", async () => {
  const covers = vi.spyOn(HeartbeatCover.prototype, "covers");
  onTestFinished(() => covers.mockRestore());
  const isCovered = () => expect(covers.mock.results.some(({ value }) => value)).toBe(true);
  const server = await serve({
    authorize: () => ({ send: [">"], receive: [">"], isTrusted: true }),
  });
  const [sensor, page] = [await visit(server), await visit(server)];
  await server.plexus.adapt(">");
  await sensor.plexus.transmit(Level, 1);
  const state = page.plexus.state(Level);
  await until(isCovered);
  const heartbeats = vi.spyOn(Conflicts.prototype, "heartbeatReceived");
  onTestFinished(() => heartbeats.mockRestore());
  await page.plexus.transmit(Level, 2);
  page.plexus.withdraw(Level);
  await until(() => expect(heartbeats).toHaveBeenCalledWith(state.entry().sender));
  sensor.stall();
  await until(() => expect(state.entry()).toMatchObject({ value: 1, isStale: true }));
});
