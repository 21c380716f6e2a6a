/** What a worker reports when other messages push jobs out of their stream. */
import { connect } from "@nats-io/transport-node";
import { expect, onTestFinished, test } from "vitest";
import { NatsGanglion, type NatsStreamOptions } from "../../../src/brokers/nats/index.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Neuron, Plexus } from "../../../src/index.ts";
import { until } from "../../../src/testing/until.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { Relay } from "../../support/relay.ts";
import { manage } from "./brewery.ts";
import { startServer } from "./server.ts";

const Order = new Neuron("Order", "shop", jsonCodec());
const loss = expect.stringMatching(
  /jobs of shop.Order.json may be lost.*retention of the stream SHOP/,
);

async function openShop(retention: "limits" | "interest" | "workqueue" = "limits") {
  const server = await startServer({ jetstream: true });
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  const target = { host: "127.0.0.1", port: server.port };
  relay.target = target;
  const servers = [`127.0.0.1:${relay.address.port}`];
  const { streams, consumers } = await manage(server.address);
  await streams.add({
    name: "SHOP",
    subjects: ["shop.>", "dead-letter.SHOP.>"],
    max_msgs: 5,
    retention,
  });
  const client = await connect({ servers: server.address });
  onTestFinished(() => client.close());
  const polls = client.subscribe("$JS.API.CONSUMER.INFO.>", { callback: () => {} });
  const incidents: string[] = [];
  const work = async (
    handler: () => void | Promise<void> = () => {},
    options: Partial<NatsStreamOptions> = {},
  ) => {
    const stream = { name: "SHOP", service: "billing", ackWaitMs: 200, ...options };
    const plexus = new Plexus({ ganglia: [new NatsGanglion({ servers, stream })] });
    plexus.on("incident", ({ kind, message }) => {
      if (kind !== "slow-handler") incidents.push(message);
    });
    onTestFinished(() => plexus.close({ lingerMs: 100 }));
    await plexus.react(Order, handler).ready;
    return plexus;
  };
  const store = async (subject: string, count: number) => {
    for (let index = 0; index < count; index++)
      await client.request(subject, "1", { timeout: 10_000 });
  };
  const untilPolled = async () => {
    await client.flush();
    const count = polls.getReceived() + 3;
    await until("the position is polled", () => polls.getReceived() >= count);
  };
  const info = async () => (await consumers.list("SHOP").next())[0];
  const untilPulling = async () => {
    await expect.poll(info).toMatchObject({ num_waiting: 1 });
  };
  const whileDisconnected = async (act?: () => Promise<void>) => {
    // Only the end of an open pull shows that the server has noticed the disconnect.
    await untilPulling();
    relay.target = undefined;
    relay.cut();
    await expect.poll(info).toMatchObject({ num_waiting: 0 });
    await act?.();
    relay.target = target;
    await untilPulling();
  };
  return { incidents, work, store, info, untilPolled, untilPulling, whileDisconnected };
}

test("a starting worker reports that retention has passed its service", async () => {
  const { incidents, work, store, untilPolled } = await openShop();
  await (await work()).close();
  await store(Order.name, 1);
  await store("shop.Reading", 5);
  await work();
  await untilPolled();
  expect(incidents).toEqual([loss]);
});

test("clean restarts after a rare job report nothing, but a later loss is reported", async ({
  skip,
}) => {
  skip(process.env["TEST_NATS"] === "system", "a consumer of nats-server 2.9 has no metadata");
  const { incidents, work, store, info, untilPolled, untilPulling } = await openShop();
  let worker = await work();
  await store(Order.name, 1);
  await expect.poll(info).toMatchObject({ ack_floor: { consumer_seq: 1 } });
  for (let restart = 0; restart < 2; restart++) {
    await store("shop.Reading", 10);
    await untilPolled();
    await untilPulling();
    await worker.close({ lingerMs: 60_000 });
    await store("shop.Reading", 3);
    worker = await work();
  }
  expect(incidents).toEqual([]);

  await worker.close({ lingerMs: 60_000 });
  await store(Order.name, 1);
  await store("shop.Reading", 5);
  await work();
  expect(incidents).toEqual([loss]);
});

test("a busy worker reports once that retention has passed it", async () => {
  const { incidents, work, store, untilPolled } = await openShop();
  await work(() => new Promise(() => {}));
  await store(Order.name, 20);
  await until("the loss is reported", () => incidents.length > 0);
  await store(Order.name, 20);
  await untilPolled();
  expect(incidents).toEqual([loss]);
});

const rarePolls = { ackWaitMs: 30_000 };

test("a worker reports a gap that has opened while it was disconnected", async () => {
  const { incidents, work, store, whileDisconnected } = await openShop();
  await work(undefined, rarePolls);
  await whileDisconnected(async () => {
    await store(Order.name, 1);
    await store("shop.Reading", 5);
  });
  await expect.poll(() => incidents).toContainEqual(loss);
});

test("a worker reports a gap that it passes between two checks", async () => {
  const { incidents, work, store, info } = await openShop();
  const end = makeLatch();
  await store(Order.name, 2);
  await work(() => end.opened, { ...rarePolls, from: "all" });
  await expect.poll(info).toMatchObject({ num_ack_pending: 1 });
  await store(Order.name, 20);
  end.open();
  await expect.poll(() => incidents).toEqual([loss]);
});

test("a worker reports a removed job that awaited its retry", async () => {
  const { incidents, work, store, untilPulling } = await openShop();
  await work(() => Promise.reject(new Error("declined")), {
    ...rarePolls,
    retryDelaysMs: [600_000],
  });
  await store(Order.name, 1);
  await until("the job has failed", () => incidents.length > 0);
  await untilPulling();
  await store("shop.Reading", 5);
  await expect
    .poll(() => incidents.slice(1))
    .toEqual([expect.stringContaining("removed a job that awaited its retry (sequence 1)")]);
});

test.each([1, 2])("a job that %i workers have retried may be removed", async (workerCount) => {
  const { incidents, work, store, info, untilPolled } = await openShop();
  let attemptCount = 0;
  const failOnce = () => {
    attemptCount += 1;
    if (attemptCount === 1) throw new Error("declined");
  };
  for (let index = 0; index < workerCount; index++) await work(failOnce, { retryDelaysMs: [10] });
  await store(Order.name, 1);
  await expect.poll(info).toMatchObject({ ack_floor: { stream_seq: 1 } });
  await store("shop.Reading", 5);
  await untilPolled();
  await untilPolled();
  expect(incidents).not.toContainEqual(loss);
});

test("an idle worker whose last job is long gone reconnects without a report", async () => {
  const { incidents, work, store, untilPolled, whileDisconnected } = await openShop();
  await work();
  for (const subject of [Order.name, "shop.Reading", "shop.Reading"]) {
    await store(subject, 4);
    await untilPolled();
  }
  await whileDisconnected();
  await store(Order.name, 1);
  await untilPolled();
  expect(incidents).not.toContainEqual(loss);
});

test("a new service, an idle worker and one that joins it report nothing", async () => {
  const { incidents, work, store, untilPolled } = await openShop();
  await store(Order.name, 10);
  await store("shop.Reading", 10);
  await work(undefined, { from: "all" });
  await untilPolled();
  await store("shop.Reading", 10);
  await untilPolled();
  await work();
  expect(incidents).toEqual([]);
});

test.each([
  ["limits", 5],
  ["interest", 10],
  ["workqueue", 10],
] as const)(
  "a restart with %s retention reports nothing after %i other messages",
  async (retention, count) => {
    const { incidents, work, store } = await openShop(retention);
    await store("shop.Reading", 10);
    await (await work()).close();
    await store("shop.Reading", count);
    await work();
    expect(incidents).toEqual([]);
  },
);
