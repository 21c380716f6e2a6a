/** Programs send their counters only while an observer wants them. */
import { Neuron, type Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { explain, Network } from "plexo/network";
import { expect, test } from "vitest";
import * as z from "zod";
import { CounterLease } from "../../../src/server/console/counter-lease.ts";
import { Count, home, observe, observerPlexus } from "../../../test/support/monitor/observed.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { quietPlexus, wire } from "../../../test/support/wired.ts";

useSimulatedHost();

/** Counts the messages with descriptions that reach a plexus. */
async function countPushes(plexus: Plexus): Promise<{ count: number }> {
  const pushes = { count: 0 };
  plexus.internals.control.obtain().router.register({
    messageReceived: ({ kind, topic }) => {
      if (kind === "told" && topic === "$plexo.Network.json") pushes.count += 1;
    },
  });
  return pushes;
}

async function start(hasBridge = false) {
  const sensor = quietPlexus({ name: "sensor" });
  const observed = observe(observerPlexus(), { skipsCounters: true });
  const edge = hasBridge ? quietPlexus({ name: "bridge" }) : observed.plexus;
  if (hasBridge) {
    await wire(edge, observed.plexus);
    await observed.monitor.ready;
  }
  await wire(sensor, edge);
  await edge.adapt(">");
  const pushes = await countPushes(observed.plexus);
  /** Sends ten messages a second, and returns how many pushes have arrived meanwhile. */
  const send = async (count: number): Promise<number> => {
    const before = pushes.count;
    for (let index = 0; index < count; index += 1) {
      await sensor.transmit(Count, index);
      await sleep(100);
    }
    return pushes.count - before;
  };
  await send(20);
  return { ...observed, sensor, send };
}

test.each([false, true])("counters flow only while a Network is open (bridge: %s)", async (has) => {
  const { plexus, monitor, send } = await start(has);
  expect(await send(150)).toBe(0);
  expect(monitor.network.type(Count.name)).toMatchObject({ perSecond: undefined });
  const network = new Network(plexus);
  expect(await network.ready).toMatchObject({ missingCount: 0 });
  expect(network.type(Count.name).senders).toMatchObject([{ sentCount: 170 }]);
  expect(await send(30)).toBeGreaterThan(3);
  expect(network.type(Count.name).perSecond).toBeCloseTo(10, -0.5);
  network.close();
  await send(5);
  expect(await send(30)).toBe(0);
});

test("an observer without the flag gets counters, as do released ones", async () => {
  const { sensor, send } = await start();
  const other = observe(observerPlexus());
  await wire(sensor, other.plexus);
  await other.monitor.ready;
  await send(10);
  await sleep(700);
  expect(other.monitor.network.type(Count.name).senders).toMatchObject([{ sentCount: 30 }]);
});

test("a new type is reported without counters", async () => {
  const { sensor, all } = await start();
  await sleep(5_000);
  const Late = new Neuron("Late", home, jsonCodec());
  sensor.react(Late, () => {});
  await sleep(900);
  expect(all("type").map(({ topic }) => topic)).toContain(Late.name);
});

test("messages from before the counters resumed do not count as traffic", async () => {
  const { monitor, sensor, send } = await start();
  const reader = quietPlexus({ name: "reader" });
  reader.react(Count, () => {});
  await wire(sensor, reader);
  await send(50);
  await sleep(60_000);
  const { network } = monitor;
  network.setCounting(true);
  await network.counted();
  await sleep(1_000);
  expect(explain(network, Count.name).map(({ state }) => state)).not.toContain("ok");
  expect(network.type(Count.name)).toMatchObject({ perSecond: undefined, lastSent: undefined });
});

test("the console gets current counters from a page's first call until its lease ends", async () => {
  const { monitor, send } = await start();
  const lease = new CounterLease(monitor.network);
  await lease.renew();
  expect(monitor.network.type(Count.name).senders).toMatchObject([{ sentCount: 20 }]);
  await send(80);
  await lease.renew();
  await send(60);
  expect(await send(30)).toBeGreaterThan(3);
  await send(20);
  expect(await send(30)).toBe(0);
});

test("a nested monitor shares the descriptions of its parent, and reports its end", async () => {
  const [parent, nested] = [quietPlexus({ name: "serve" }), observerPlexus()];
  parent.infuse(nested);
  await wire(quietPlexus({ name: "sensor" }), parent);
  const pushes = await countPushes(nested);
  const { monitor, programs } = observe(nested, { parent, skipsCounters: true });
  await monitor.ready;
  expect(monitor.network.nodes.map(({ name }) => name)).toEqual(["sensor", "serve"]);
  expect(pushes.count).toBe(0);
  await parent.close();
  await monitor.closed;
  expect(programs()).toContain("serve closed");
});

test("a schema stays the same object while counters change, so that it is hashed once", async () => {
  const { sensor, plexus } = await start();
  const Level = new Neuron("Level", home, jsonCodec(z.number()));
  const network = new Network(plexus);
  const types = [];
  for (const level of [1, 2]) {
    await sensor.transmit(Level, level);
    await sleep(2_000);
    types.push(network.type(Level.name));
  }
  expect(types.map(({ senders }) => senders[0].sentCount)).toEqual([1, 2]);
  expect(types[0].schema.text).toContain("number");
  expect(types[1].schema).toBe(types[0].schema);
});
