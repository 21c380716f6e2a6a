/** Replies pass a full subscriber queue, while ordinary messages keep their order and back-pressure. */
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import { until } from "../../../src/testing/until.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import {
  discover,
  openChain,
  openPlexuses,
  Pay,
  patient,
  plateauOf,
  range,
  shop,
} from "../../support/requests/network.ts";

const Order = new Neuron("Order", shop, jsonCodec());

test.each(["pair", "pub/sub", "multicast", "pair with CURVE", "pub/sub with CURVE"] as const)(
  "over %s, a reactant with a full queue gets its replies",
  async (transport) => {
    const [store, billing] = await openPlexuses(transport);
    store.answer(Pay, (request) => request);
    const billed: unknown[] = [];
    const bill = async (id: unknown) => {
      billed.push(await billing.ask(Pay, id, patient).catch((error) => error));
    };
    await billing.react(Order, bill, { queue: { limit: 10 } }).ready;
    await store.ready(Order);
    await discover(billing);
    await Promise.all(range(200).map((id) => store.transmit(Order, id)));
    await until("all orders are billed", () => billed.length === 200);
    expect(billed).toEqual(range(200));
  },
);

test.each(["pair", "pair with CURVE", "pair + pair"])(
  "over %s, a blocked subscriber holds back the sender but not its replies",
  async (transport) => {
    const { responder: store, requester: billing } = await openChain(transport);
    store.answer(Pay, (request) => request);
    const gate = makeLatch();
    const ids: number[] = [];
    const take = async ({ id }) => {
      await gate.opened;
      ids.push(id);
    };
    await billing.react(Order, take, { queue: { limit: 2 } }).ready;
    await store.ready(Order);
    await discover(billing);
    const padding = "x".repeat(8_000);
    // Several times what the queues and the sockets hold.
    const countMax = 20_000;
    let sentCount = 0;
    const stop = new AbortController();
    const sending = (async () => {
      for (; !stop.signal.aborted && sentCount < countMax; sentCount++) {
        await store.transmit(Order, { id: sentCount, padding }, { timeoutMs: 50_000 });
      }
    })();
    await plateauOf(() => sentCount);
    for (const id of range(5)) expect(await billing.ask(Pay, id, patient)).toBe(id);
    expect(await plateauOf(() => sentCount)).toBeLessThan(countMax);
    stop.abort();
    gate.open();
    await sending;
    await until("all orders have arrived", () => ids.length >= sentCount);
    expect(ids).toEqual(range(sentCount));
    expect([store.stats().dropped, billing.stats().dropped]).toEqual([{}, {}]);
  },
);

test.each(["pair", "pub/sub", "pair with CURVE", "custom"] as const)(
  "over %s, a request does not overtake earlier messages",
  async (transport) => {
    const [store, till] = await openPlexuses(transport);
    let orderCount = 0;
    await store.react(Order, () => void orderCount++).ready;
    store.answer(Pay, () => orderCount);
    await till.ready(Order);
    await discover(till);
    const sent = range(500).map((id) => till.transmit(Order, id));
    expect(await till.ask(Pay, null, patient)).toBe(500);
    await Promise.all(sent);
  },
);
