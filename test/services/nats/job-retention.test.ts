/** What a worker reports when other messages push jobs out of their stream. */
import { connect } from "@nats-io/transport-node";
import { expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { NatsGanglion, type NatsStreamOptions } from "../../../src/ganglion/nats.ts";
import { Neuron, Plexus } from "../../../src/index.ts";
import { until } from "../../../src/testing/until.ts";
import { manage } from "./brewery.ts";
import { startServer } from "./server.ts";

const Order = new Neuron("Order", "shop", jsonCodec());
const loss = expect.stringMatching(
  /jobs of shop.Order.json may be lost.*retention of the stream SHOP/,
);

async function openShop(retention: "limits" | "interest" | "workqueue" = "limits") {
  const servers = [(await startServer({ jetstream: true })).address] as const;
  const { streams } = await manage(servers[0]);
  await streams.add({
    name: "SHOP",
    subjects: ["shop.>", "dead-letter.SHOP.>"],
    max_msgs: 5,
    retention,
  });
  const client = await connect({ servers: [...servers] });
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
  return { incidents, work, store, untilPolled };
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

test("a busy worker reports once that retention has passed it", async () => {
  const { incidents, work, store, untilPolled } = await openShop();
  await work(() => new Promise(() => {}));
  await store(Order.name, 20);
  await until("the loss is reported", () => incidents.length > 0);
  await store(Order.name, 20);
  await untilPolled();
  expect(incidents).toEqual([loss]);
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
