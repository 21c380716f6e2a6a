/** Request/reply between plexuses over NATS: streams, loggers, permissions, and closing. */

import { connect as connectBare } from "@nats-io/transport-node";
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test, vi } from "vitest";
import { Directory } from "../../../src/plexus/requests/directory.ts";
import { until } from "../../../src/testing/until.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import {
  Charge,
  collect,
  createNetwork,
  discover,
  Pay,
  patient,
  plateauOf,
  probed,
  quietPlexus,
  Receipt,
  range,
  shop,
  statsOf,
} from "../../support/requests/network.ts";
import { connect, startPacingServer, startServer } from "./server.ts";

const join = async (server, options = {}, plexusOptions = {}) =>
  quietPlexus([(await connect(server, options)).ganglion], plexusOptions);

const numbersOf = (values) => values.filter(Number.isInteger).sort((a, b) => a - b);

const serverKinds = [
  ["a plain server", {}],
  ["a stream", { stream: { name: "SHOP" } }],
] as const;

test.each(serverKinds)(
  "with %s, a joining responder runs only its requests",
  async (_kind, options) => {
    const server = await startServer({ jetstream: true });
    const runs: number[] = [];
    const handlerOf = (name: string) => probed((id: number) => (runs.push(id), name));
    (await join(server, options)).answer(Pay, handlerOf("first"));
    const requester = await join(server, options);
    await discover(requester);
    const joining = join(server, options).then((each) => each.answer(Pay, handlerOf("second")));
    let count = 0;
    for (let bySecond = 0; bySecond < 10; ) {
      if ((await requester.ask(Pay, count++, patient)) === "second") bySecond += 1;
    }
    await joining;
    await discover(requester, 2);
    expect(runs).toEqual(range(count));
  },
);

test.each(serverKinds)(
  "with %s, loggers get each request and reply once",
  async (_kind, options) => {
    const server = await startServer({ jetstream: true });
    const [requester, other, first, second, logger] = await Promise.all(
      range(5).map(() => join(server, options)),
    );
    const logs = [[], [], []];
    for (const neuron of [Charge, Receipt]) {
      await logger.react(neuron, (value) => void logs[0].push(value)).ready;
      await first.react(neuron, (value) => void logs[1].push(value)).ready;
    }
    const client = await connectBare({ servers: server.address });
    onTestFinished(() => client.close());
    client.subscribe("dev.shop.>", { callback: (_, message) => void logs[2].push(message.json()) });
    await client.flush();
    const runs: number[] = [];
    const handler = probed((id: number) => (runs.push(id), 10 + id));
    for (const each of [first, second]) await each.answer(Pay, handler).ready;
    await Promise.all([discover(requester, 2), discover(other, 2)]);
    const receivedByOther = () => other.stats().topics[Receipt.name]?.received ?? 0;
    const before = receivedByOther();
    for (const id of range(10)) expect(await requester.ask(Pay, id, patient)).toBe(10 + id);
    await expect.poll(() => logs.map(numbersOf)).toEqual(logs.map(() => range(20)));
    await other.ask(Pay, "probe", patient);
    expect(receivedByOther() - before).toBeLessThanOrEqual(1);
    expect(logs.map(numbersOf)).toEqual(logs.map(() => range(20)));
    expect(runs).toEqual(range(10));
  },
);

test.each(["last", "all"])("requests replayed with from=%s do not run again", async (from) => {
  const server = await startServer({ jetstream: true });
  const stream = { name: "SHOP" };
  // The requests of a plain client are ordinary messages, which the stream stores.
  const client = await join(server, { stream });
  for (const id of [5, 6]) await client.transmit(Charge, id, { confirm: true });
  const second = await join(server, { stream: { ...stream, from } });
  const [replayed, runs] = [[], []];
  second.react(Charge, (id) => void replayed.push(id));
  await second.answer(Pay, (id) => runs.push(id)).ready;
  await until("the stream was replayed", () => replayed.includes(6));
  await (await join(server, { stream })).ask(Pay, 7, patient);
  expect(runs).toEqual([7]);
});

test("the first askAll of a responder also reaches the other responders", async () => {
  const server = await startPacingServer();
  const responders = await Promise.all(range(3).map(() => join(server)));
  for (const [index, each] of responders.entries()) await each.answer(Pay, () => index).ready;
  await discover(await join(server), 3);
  const replies = await collect(responders[0].askAll(Pay, null, patient));
  expect(replies.map(({ value, error }) => error ?? value).sort((a, b) => a - b)).toEqual([
    0, 1, 2,
  ]);
});

test("a stream waits for its reader, and ends when the reader leaves", async () => {
  const server = await startServer();
  const [responder, requester] = [await join(server), await join(server)];
  let [madeCount, hasEnded] = [0, false];
  const handler = async function* () {
    try {
      for (;;) yield madeCount++;
    } finally {
      hasEnded = true;
    }
  };
  responder.answer(Pay, probed(handler));
  await discover(requester);
  const parts: unknown[] = [];
  for await (const { value, error } of requester.askAll(Pay, null, patient)) {
    if (parts.length === 0) expect(await plateauOf(() => madeCount)).toBeLessThan(1_100);
    if (parts.push(error ?? value) === 1_500) break;
  }
  expect(parts).toEqual(range(1_500));
  await until("the generator has ended", () => hasEnded);
});

test.each(serverKinds)(
  "with %s, a reactant with a full queue gets its replies",
  async (_kind, options) => {
    const server = await startServer({ jetstream: true });
    const [store, billing] = [await join(server, options), await join(server, options)];
    const Order = new Neuron("Order", shop, jsonCodec());
    store.answer(Pay, (request) => request);
    const billed: unknown[] = [];
    const bill = async (id: unknown) => {
      billed.push(await billing.ask(Pay, id, patient).catch((error) => error));
    };
    await billing.react(Order, bill, { queue: { limit: 10 } }).ready;
    await discover(billing);
    await Promise.all(range(100).map((id) => store.transmit(Order, id)));
    await until("all orders are billed", () => billed.length === 100);
    expect(billed).toEqual(range(100));
  },
);

test("close finishes the running request, and hands the waiting ones to another", async () => {
  const server = await startServer();
  const [first, second, requester] = await Promise.all(range(3).map(() => join(server)));
  const gate = makeLatch();
  first.answer(
    Pay,
    probed(() => gate.opened.then(() => "first")),
    { concurrency: 1 },
  );
  await discover(requester);
  const [running, ...waiting] = range(4).map((id) => requester.ask(Pay, id, patient));
  await until("three requests wait", () => statsOf(first).waiting === 3);
  await second.answer(Pay, () => "second").ready;
  const closing = first.close({ lingerMs: 30_000 });
  expect(await Promise.all(waiting)).toEqual(["second", "second", "second"]);
  gate.open();
  expect(await running).toBe("first");
  await closing;
});

test("a handler gets the trace and the time of its request", async () => {
  const server = await startServer();
  const trace = { traceparent: `00-${"ab".repeat(16)}-${"cd".repeat(8)}-01`, baggage: "tenant=7" };
  const requester = await join(server, {}, { traceContext: () => trace, timestamps: true });
  const responder = await join(server);
  await responder.answer(Pay, (_, call) => [call.trace, call.sentAt instanceof Date]).ready;
  for (const subject of [undefined, Charge.name]) {
    expect(await requester.ask(Pay, null, { ...patient, subject })).toEqual([trace, true]);
  }
});

test.each(["requester", "responder"])("a %s works from behind a bridge", async (role) => {
  const [server, pair] = [await startServer(), await createNetwork("pair")];
  const [onNats, onPair] = [await join(server), quietPlexus([await pair(0)])];
  await quietPlexus([await pair(1), (await connect(server)).ganglion]).adapt("dev.shop.>");
  const [requester, responder] = role === "requester" ? [onPair, onNats] : [onNats, onPair];
  const runs: number[] = [];
  responder.answer(
    Pay,
    probed((id: number) => (runs.push(id), id)),
  );
  await discover(requester);
  const replies = range(20).map((id) => requester.ask(Pay, id, patient));
  expect(await Promise.all(replies)).toEqual(range(20));
  await discover(requester);
  expect(runs).toEqual(range(20));
});

test("a request that finds no responder looks for bridges that started later", async () => {
  const [server, pair] = [await startServer(), await createNetwork("pair")];
  const requester = await join(server);
  await expect(requester.ask(Pay, 1, patient)).rejects.toMatchObject({ reason: "nobody" });
  await quietPlexus([await pair(1), (await connect(server)).ganglion]).adapt("dev.shop.>");
  await quietPlexus([await pair(0)]).answer(Pay, (request) => request).ready;
  const renew = vi.spyOn(Directory.prototype, "renew");
  await discover(requester);
  // Without a renewal, the responder is found only when the subscription is due after 10 s.
  expect(renew).toHaveBeenCalled();
});

test("a user without an inbox can ask plexuses, and learns why it cannot ask services", async () => {
  const server = await startServer({
    configuration: `authorization: { users: [
      { user: a, password: b, permissions: { subscribe: { deny: "_INBOX.>" } } }
    ] }`,
  });
  const user = { user: "a", password: "b" };
  const requester = await join(server, user);
  for (const subject of [undefined, "orders.get"]) {
    await expect(requester.ask(Pay, null, { ...patient, subject })).rejects.toMatchObject({
      reason: "nobody",
      message: expect.stringContaining("may not subscribe to its inbox"),
    });
  }
  (await join(server, user)).answer(Pay, (request) => request);
  await discover(requester);
  expect(await requester.ask(Pay, 7, patient)).toBe(7);
});

test("a request that another account exports gets its reply", async () => {
  const server = await startServer({
    configuration: `accounts {
      A: { users: [{ user: a, password: x }], exports: [{ service: "${Charge.name}" }] }
      B: { users: [{ user: b, password: x }], imports: [{ service: { account: A, subject: "${Charge.name}" } }] }
    }`,
  });
  let runCount = 0;
  const responder = await join(server, { user: "a", password: "x" });
  await responder.answer(Pay, () => ++runCount).ready;
  const requester = await join(server, { user: "b", password: "x" });
  expect(await requester.ask(Pay, null, patient)).toBe(1);
  expect(await requester.ask(Pay, null, { ...patient, match: () => true })).toBe(2);
});

test("without its server, a request fails with the cause `disconnected`", async () => {
  const server = await startServer();
  const requester = await join(server);
  const failure = () => requester.ask(Pay, null, { timeoutMs: 500 }).catch((error) => error);
  await expect.poll(failure).toMatchObject({ details: { cause: "never-seen" } });
  await server.stop("SIGKILL");
  await expect.poll(failure).toMatchObject({
    reason: "nobody",
    message: expect.stringContaining("is not connected"),
    details: { cause: "disconnected" },
  });
});
