/** A queued callback runs in the async context of its own message or in none, never in another's. */
import { AsyncLocalStorage } from "node:async_hooks";
import { Neuron } from "plexo";
import { CustomGanglion } from "plexo/custom";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import { turn, until } from "../../../src/testing/until.ts";
import {
  collect,
  discover,
  openPlexuses,
  Pay,
  probed,
  quietPlexus,
  shop,
} from "../../support/requests/network.ts";

const Order = new Neuron("Order", shop, jsonCodec());
const Seat = new Neuron("Seat", shop, jsonCodec<string>(), { keep: (user) => user });
const users = ["a", "b", "c"];
const own = users.map((user) => [user, user]);
const storage = new AsyncLocalStorage<string>();

function asEachUser<T>(act: (user: string) => Promise<T>): Promise<T[]> {
  return Promise.all(users.map((user) => storage.run(user, act, user)));
}

/** A slow callback that records its argument and its context. */
function recorder() {
  const seen: [user: unknown, context: string | undefined][] = [];
  const record = async (user: unknown) => {
    seen.push([user, storage.getStore()]);
    await turn();
    return user;
  };
  const all = async () => {
    await until("all were called", () => seen.length === users.length);
    return seen;
  };
  return { record, all };
}

test("a reactant runs in the context of its message, and passes on that trace", async () => {
  const traceparentOf = (user: string) => `00-${user.repeat(32)}-${user.repeat(16)}-01`;
  const traceContext = () => ({ traceparent: traceparentOf(storage.getStore() ?? "f") });
  const plexus = quietPlexus([], { traceContext });
  const Invoice = new Neuron("Invoice", shop, jsonCodec());
  const { record, all } = recorder();
  const traces: unknown[] = [];
  plexus.react(Order, async (user) => plexus.transmit(Invoice, await record(user)));
  plexus.react(Invoice, (_, { trace }) => void traces.push(trace?.traceparent));
  await asEachUser((user) => plexus.transmit(Order, user));
  expect(await all()).toEqual(own);
  await expect.poll(() => traces).toEqual(users.map(traceparentOf));
});

test("so does a reactant whose sender had to wait for room in its queue", async () => {
  const plexus = quietPlexus([]);
  const { record, all } = recorder();
  plexus.react(Order, record, { queue: { limit: 1 } });
  await asEachUser((user) => plexus.transmit(Order, user));
  expect(await all()).toEqual(own);
});

test.each(["first", "later"])("a handler runs in the context of a %s request", async (which) => {
  const plexus = quietPlexus([]);
  const { record, all } = recorder();
  plexus.answer(Pay, probed(record), { concurrency: 1 });
  if (which === "later") await storage.run("prober", () => discover(plexus));
  const after = await asEachUser(async (user) => [await plexus.ask(Pay, user), storage.getStore()]);
  expect(await all()).toEqual(own);
  expect(after).toEqual(own);
});

test("a generator keeps the context of its request while it waits for credit", async () => {
  const plexus = quietPlexus([]);
  const handler = async function* (user: string) {
    for (let count = 0; count < 1_200; count++) yield storage.getStore() === user;
  };
  plexus.answer(Pay, probed(handler), { concurrency: 2 });
  await discover(plexus);
  const streams = await asEachUser((user) => collect(plexus.askAll(Pay, user)));
  expect(new Set(streams.flat().map(({ value }) => value))).toEqual(new Set([true]));
});

test.each(["pair", "pub/sub", "multicast"] as const)(
  "over %s, a handler does not inherit the context that the previous one has entered",
  async (transport) => {
    const [responder, requester] = await openPlexuses(transport);
    const { record, all } = recorder();
    const handler = (user: string) => {
      const reply = record(user);
      storage.enterWith(user);
      return reply;
    };
    responder.answer(Pay, probed(handler), { concurrency: 1 });
    await discover(requester);
    await Promise.all(users.map((user) => requester.ask(Pay, user)));
    expect(await all()).toEqual(users.map((user) => [user, undefined]));
  },
);

test("a state listener runs in the context of its change", async () => {
  const plexus = quietPlexus([]);
  const seats = plexus.state(Seat);
  await seats.ready;
  const { record, all } = recorder();
  seats.on("change", ({ key }) => record(key));
  await asEachUser((user) => plexus.transmit(Seat, user));
  expect((await all()).map(([user, context]) => [user, context ?? user])).toEqual(own);
});

test.each(["state", "axon"])("a loop over a %s stays in its own context", async (kind) => {
  const plexus = quietPlexus([]);
  const values = kind === "state" ? plexus.state(Seat) : plexus.axon(Seat).values();
  await values.ready;
  const contexts: unknown[] = [];
  const reading = storage.run("reader", async () => {
    for await (const _ of values) if (contexts.push(storage.getStore()) === users.length) break;
  });
  await asEachUser((user) => plexus.transmit(Seat, user));
  await reading;
  expect(contexts).toEqual(users.map(() => "reader"));
});

test("`send` of a custom transport runs in the context of its message", async () => {
  const { record, all } = recorder();
  const send = async (message: Uint8Array) => {
    const user = /"([abc])"/.exec(Buffer.from(message).toString("latin1"))?.[1];
    if (user !== undefined) await record(user);
  };
  const plexus = quietPlexus([new CustomGanglion({ send })]);
  await plexus.adapt(Order);
  await asEachUser((user) => plexus.transmit(Order, user));
  expect(await all()).toEqual(own);
});
