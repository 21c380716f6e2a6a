/** The jobs of a service whose subscriptions or types change, or that has many failures. */
import { connect, headers } from "@nats-io/transport-node";
import { expect, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import { NatsGanglion, type NatsStreamOptions } from "../../../src/brokers/nats/index.ts";
import { isOfLock } from "../../../src/brokers/nats/stream/update-lock.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace, Neuron, Plexus } from "../../../src/index.ts";
import { systemClock } from "../../../src/io/clock.ts";
import { numbers } from "../../../src/testing/ganglion/fixtures.ts";
import { manage } from "./brewery.ts";
import { startPacingServer } from "./server.ts";

type Options = Partial<NatsStreamOptions>;
const shop = new Namespace("shop");
const Order = new Neuron("Order", shop, jsonCodec());
const Refund = new Neuron("Refund", shop, jsonCodec());

async function openShop(common: Options = {}, configuration = "") {
  const server = await startPacingServer({ jetstream: true, configuration });
  const manager = await manage(server.address);
  const { consumers } = manager;
  const incidents: string[] = [];
  const join = async (options: Options) => {
    const stream = { name: "SHOP", retryDelaysMs: [600_000], ...common, ...options };
    const ganglion = new NatsGanglion({ servers: [server.address], stream });
    const plexus = new Plexus({ ganglia: [ganglion] });
    plexus.on("incident", ({ message }) => incidents.push(message));
    onTestFinished(() => plexus.close({ lingerMs: 100 }));
    await ganglion.opened;
    return plexus;
  };
  const api = await join({});
  const store = (type: typeof Order, ...ids: number[]) =>
    Promise.all(ids.map((id) => api.transmit(type, id, { confirm: true, timeoutMs: 60_000 })));
  const startWorker = (options: Options = {}) => join({ service: "billing", ...options });
  const unackedCounts = async () =>
    (await consumers.list("SHOP").next()).map((each) => each.num_ack_pending);
  return { server, api, manager, consumers, incidents, store, startWorker, unackedCounts };
}

type Shop = Awaited<ReturnType<typeof openShop>>;

/** Returns the ids that the handler has seen. A negative one fails. */
async function take(worker: Plexus, target: string): Promise<number[]> {
  const ids: number[] = [];
  await worker.reactRaw(target, (payload) => {
    const id = Number(new TextDecoder().decode(payload));
    ids.push(id);
    if (id < 0) throw new Error("the provider is down");
  }).ready;
  return ids;
}

async function becomes(ids: unknown[], expected: unknown[]): Promise<void> {
  await expect.poll(() => ids).toEqual(expected);
}

test.each<[string, (shop: Shop) => Promise<unknown>, number[]]>([
  ["no other service", async () => {}, [1, 2]],
  ["a logger", async (it) => take(await it.startWorker({ service: "log" }), "shop.>"), [1, 2]],
  [
    "a viewer",
    async (it) => take(await it.startWorker({ service: undefined }), Order.name),
    [1, 2],
  ],
  [
    "another service",
    async (it) => take(await it.startWorker({ service: "old" }), Order.name),
    [2],
  ],
  [
    "a service whose consumer of the type is removed",
    async ({ startWorker, consumers }) => {
      const old = await startWorker({ service: "old" });
      for (const type of [Refund, Order]) await take(old, type.name);
      await old.close({ lingerMs: 60_000 });
      const all = await consumers.list("SHOP").next();
      await consumers.delete("SHOP", all.find(({ name }) => name.includes("Order")).name);
    },
    [2],
  ],
])("the first service of a type starts with its stored jobs: %s", async (_, prepare, expected) => {
  const it = await openShop();
  await prepare(it);
  await it.store(Order, 1);
  const orders = await take(await it.startWorker(), Order.name);
  await it.store(Order, 2);
  await expect.poll(() => orders).toEqual(expected);
});

test("more confirmed calls than the send queue holds wait for the stream", async () => {
  const { store, manager } = await openShop();
  await store(Order, ...numbers(3_000));
  expect((await manager.streams.info("SHOP")).state.messages).toBe(3_000);
});

test("a new service on all topics starts with new messages", async () => {
  const { store, startWorker } = await openShop();
  await store(Order, 1);
  const all = await take(await startWorker(), ">");
  await store(Order, 2);
  await expect.poll(() => all).toEqual([2]);
});

test.each([
  [undefined, false, [1, 2, 4]],
  [undefined, true, [2, 4]],
  ["new", false, [4]],
  ["all", true, [1, 2, 4]],
] as const)(
  "an added type with from: %s; another service: %s",
  async (from, hasOther, expected) => {
    const { store, startWorker, incidents } = await openShop();
    const other = await startWorker({ service: "billing_shop" });
    await take(other, hasOther ? Refund.name : Order.name);
    await other.close();
    await store(Refund, 1);
    const orders = await take(await startWorker(), Order.name);
    await store(Refund, 2);
    await store(Order, 3);
    await becomes(orders, [3]);
    const refunds = await take(await startWorker({ from }), Refund.name);
    await store(Refund, 4);
    await becomes(refunds, [...expected]);
    expect(incidents).toEqual([]);
  },
);

test("a loop acks a job when it asks for the next, and a job that ends the loop is retried", async () => {
  const { store, startWorker, unackedCounts } = await openShop({ retryDelaysMs: [0] });
  const axon = (await startWorker()).axon(Order);
  await store(Order, 1, 2);
  const seen: unknown[] = [];
  const failing = async () => {
    for await (const id of axon) {
      seen.push(id);
      if (id === 2) throw new Error("the provider is down");
    }
  };
  await expect(failing()).rejects.toThrow("provider");
  await store(Order, 3);
  const stop = new AbortController();
  for await (const id of axon.values({ signal: stop.signal })) {
    if (seen.push(id) === 4) stop.abort();
  }
  expect(seen.toSorted((a, b) => a - b)).toEqual([1, 2, 2, 3]);
  await expect.poll(unackedCounts).toEqual([0]);
});

test.each<[string, string, Options]>([
  [Order.name, "shop.>", {}],
  [Order.name, "shop.>", { from: "all" }],
  [Order.name, "shop.>", { from: "new" }],
  [Order.name, "shop.>", { keeps: "interest" }],
  ["shop.>", Order.name, { keeps: "interest" }],
  ["*.Order.*", Order.name, { from: "all" }],
])("a change from %s to %s continues with the unfinished jobs: %o", async (was, is, options) => {
  const { store, startWorker, incidents, unackedCounts } = await openShop(options);
  const old = await startWorker();
  const before = await take(old, was);
  await store(Order, 1, -2);
  await becomes(before, [1, -2]);
  await old.close();
  // The server applies acks in the background.
  await expect.poll(unackedCounts).toEqual([1]);
  await store(Order, 3);
  const next = await startWorker();
  await becomes(await take(next, is), [-2, 3]);
  expect(incidents).toContainEqual(expect.stringMatching(/continues after.*consumer rm SHOP/));
  await next.close();
  await expect.poll(unackedCounts).toEqual([1, 1]);
  // A rollback finds its old consumer.
  await becomes(await take(await startWorker(), was), [3]);
  expect(incidents.at(-1)).toContain(`the subscription to ${is} has already run`);
});

test.each([
  ["shop.>", Order.name],
  [Order.name, "shop.>"],
  ["shop.>", "shop.Order.*"],
])("each job reaches both %s and the later %s once", async (first, second) => {
  const { store, startWorker } = await openShop();
  const old = await startWorker();
  await Promise.all([take(old, first), take(old, second)]);
  await old.close();
  await store(Order, 1, 2);
  const worker = await startWorker();
  const early = await take(worker, first);
  await becomes(early, [1, 2]);
  const late = await take(worker, second);
  await store(Order, 3);
  await worker.transmit(Order, 4);
  for (const ids of [late, early]) await expect.poll(() => ids).toEqual([1, 2, 3, 4]);
});

test.each([
  [Refund.name, undefined, [3], /may skip jobs.*consumer was removed.*set from/],
  [Refund.name, "all", [1, 2, 3], /may repeat.*removed consumer of shop.Refund.json/],
  [Refund.name, "1", [1, 2, 3], /may repeat.*removed consumer of shop.Refund.json/],
  ["shop.Refund.*", undefined, [1, 2, 3], /may repeat.*removed consumer of shop.Refund.json/],
] as const)(
  "after the consumer of refunds is removed, %s with from %s gets %j",
  async (target, from, expected, warning) => {
    const { store, startWorker, consumers, incidents } = await openShop();
    const old = await startWorker();
    await take(old, Order.name);
    const before = await take(old, Refund.name);
    await store(Refund, 1);
    await becomes(before, [1]);
    await old.close();
    const all = await consumers.list("SHOP").next();
    await consumers.delete("SHOP", all.find(({ name }) => name.includes("Refund")).name);
    await store(Refund, 2);
    const refunds = await take(await startWorker({ from }), target);
    expect(incidents).toEqual([expect.stringMatching(warning)]);
    await store(Refund, 3);
    await becomes(refunds, [...expected]);
  },
);

test("a type that another service has finished skips no job, and is reported", async () => {
  const { store, startWorker, incidents, unackedCounts } = await openShop();
  await take(await startWorker(), Order.name);
  const other = await startWorker({ service: "refunds" });
  const before = await take(other, Refund.name);
  await store(Refund, 1, 2);
  await becomes(before, [1, 2]);
  await other.close();
  await expect.poll(unackedCounts).toEqual([0, 0]);
  await becomes(await take(await startWorker(), Refund.name), [1, 2]);
  expect(incidents).toEqual([expect.stringMatching(/may repeat.*refunds_shop_Refund.*set from/)]);
});

test("a worker writes to its consumers only if its subscriptions have changed", async () => {
  const { server, startWorker } = await openShop();
  const client = await connect({ servers: server.address });
  onTestFinished(() => client.close());
  const countWrites = async (...targets: string[]) => {
    let writeCount = 0;
    const writes = ["CREATE", "DURABLE"].map((verb) =>
      client.subscribe(`$JS.API.CONSUMER.${verb}.>`, {
        callback: (_, { subject }) => void (isOfLock(subject) || writeCount++),
      }),
    );
    await client.flush();
    const worker = await startWorker();
    for (const target of targets) await take(worker, target);
    await worker.close({ lingerMs: 60_000 });
    await client.flush();
    for (const each of writes) each.unsubscribe();
    return writeCount;
  };
  expect(await countWrites(Order.name)).toBe(1);
  expect(await countWrites(Order.name, Refund.name)).toBe(2);
  expect(await countWrites(Refund.name, Order.name)).toBe(0);
});

test.each([
  [false, [1, 2], []],
  [true, [2], [expect.stringContaining(`${Refund.name} may skip jobs`)]],
])("a subscription at run time, beside another service: %s", async (hasOther, ids, reports) => {
  const { store, startWorker, incidents } = await openShop();
  if (hasOther) await take(await startWorker({ service: "refunds" }), Refund.name);
  const worker = await startWorker();
  await take(worker, Order.name);
  await store(Refund, 1);
  const clock = vi.spyOn(systemClock, "nowMs").mockReturnValue(systemClock.nowMs() + 61_000);
  const taking = Promise.all([take(worker, Refund.name), take(worker, "shop.Unused.*")]);
  clock.mockRestore();
  const [refunds] = await taking;
  await store(Refund, 2);
  await becomes(refunds, ids);
  expect(incidents).toEqual(reports);
});

test("a restart with the same overlapping subscriptions reports nothing", async () => {
  const { store, startWorker, incidents } = await openShop();
  const old = await startWorker();
  await Promise.all([take(old, "shop.>"), take(old, Order.name)]);
  await old.close();
  // One consumer gets ahead of the other.
  await store(Order, 1);
  const other = await startWorker();
  await becomes(await take(other, Order.name), [1]);
  await other.close();
  const worker = await startWorker();
  const logged = await take(worker, "shop.>");
  await take(worker, Order.name);
  await becomes(logged, [1]);
  expect(incidents).toEqual([]);
});

test("an interest stream confirms no job after its only, temporary, subscriber has left", async () => {
  const { store, startWorker, consumers } = await openShop({ keeps: "interest" });
  const viewer = await startWorker({ service: undefined });
  await take(viewer, Order.name);
  await store(Order, 1);
  await viewer.close();
  await expect.poll(() => consumers.list("SHOP").next()).toEqual([]);
  await expect(store(Order, 2)).rejects.toThrow("none has subscribed");
});

test("a user who may not list consumers works, and is warned once", async () => {
  const user =
    '{ user: a, password: a, permissions: { publish: { deny: "$JS.API.CONSUMER.LIST.>" } } }';
  const configuration = `authorization { users: [${user}] }\nno_auth_user: a`;
  const { store, startWorker, incidents } = await openShop({}, configuration);
  const old = await startWorker();
  await take(old, Order.name);
  await old.close();
  await store(Order, 1);
  await becomes(await take(await startWorker(), Order.name), [1]);
  expect(incidents).toEqual([expect.stringContaining("may skip or repeat")]);
});

test("jobs that wait for a retry stop no others", async () => {
  const { store, startWorker, consumers } = await openShop();
  const ids = await take(await startWorker({ ackWaitMs: 1_000 }), Order.name);
  const [consumer] = await consumers.list("SHOP").next();
  expect(consumer?.config.max_ack_pending).toBe(100_000);
  await store(Order, ...numbers(510).map(() => -1), 1);
  await expect.poll(() => ids).toContain(1);
});

test("an inFlightMax that stops the service is reported", async () => {
  const { store, startWorker, incidents } = await openShop();
  const ids = await take(await startWorker({ inFlightMax: 2, ackWaitMs: 500 }), Order.name);
  await store(Order, -1, -2, 3);
  await expect.poll(() => incidents).toContainEqual(expect.stringContaining("limit of 2 jobs"));
  expect(ids).not.toContain(3);
});

test("a service works on a server that does not allow the default limits", async () => {
  const { store, startWorker, incidents } = await openShop(
    {},
    "jetstream { limits { max_ack_pending: 1000, duplicate_window: 1m } }",
  );
  const ids = await take(await startWorker(), Order.name);
  await store(Order, 1);
  await becomes(ids, [1]);
  expect(incidents).toEqual([]);
});

test.each([{}, { mismatch: "refuse" }] as const)(
  "a job that an old worker cannot read waits for a new one: %o",
  async (options) => {
    const { api, startWorker, incidents } = await openShop({
      retryDelaysMs: [50],
      attemptsMax: 10_000,
    });
    const Old = new Neuron("Pay", shop, jsonCodec(z.enum(["card"])), options);
    const New = new Neuron("Pay", shop, jsonCodec(z.enum(["card", "bank"])));
    const old = await startWorker();
    await old.react(Old, () => {}).ready;
    await api.transmit(New, "bank");
    await expect.poll(() => old.stats().decodeErrors).toBeGreaterThan(0);
    await old.close();
    const ways: string[] = [];
    (await startWorker()).react(New, (way) => void ways.push(way));
    await becomes(ways, ["bank"]);
    expect(incidents.join()).not.toMatch(/\bdead\b/);
  },
);

test("a job that is refused for a missing schema is retried", async () => {
  const { manager, startWorker, incidents } = await openShop({
    retryDelaysMs: [0],
    attemptsMax: 2,
  });
  const Pay = new Neuron("Pay", shop, jsonCodec(z.number()));
  await (await startWorker()).react(Pay, () => {}).ready;
  const unknown = headers();
  unknown.set("Plexo-Schema", "0123456789abcdef");
  await manager.jetstream().publish(Pay.name, "1", { headers: unknown });
  await expect
    .poll(() => incidents)
    .toContainEqual(expect.stringMatching(/not available.*attempt 2/));
});
