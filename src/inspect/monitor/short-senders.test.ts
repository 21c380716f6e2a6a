// @module-tag long
/** A monitor gets the description of a sender that closes right after its first message. */
import { Neuron, openGanglion, Plexus } from "plexo";
import { avroCodec } from "plexo/avro";
import { CustomGanglion } from "plexo/custom";
import { Network } from "plexo/network";
import { describe, expect, test } from "vitest";
import { freePort } from "../../../test/support/free-port.ts";
import { memoryStore } from "../../../test/support/memory-store.ts";
import {
  Count,
  home,
  observe,
  observerPlexus,
  urlOf,
} from "../../../test/support/monitor/observed.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { quietPlexus, wire } from "../../../test/support/wired.ts";

useSimulatedHost();

const Flow = new Neuron("Flow", home, avroCodec("long"));

/** Returns the functions that open the ganglia of the listening side, and of a sender. */
async function networkOf(transport: string) {
  if (transport === "broker") {
    const members = new Set<CustomGanglion>();
    const join = async () => {
      const send = (message: Uint8Array) => {
        const copy = message.slice();
        for (const each of members)
          if (each !== member) setTimeout(() => void each.receive(copy), 2);
      };
      const member = new CustomGanglion({ send, close: () => void members.delete(member) });
      members.add(member);
      return member;
    };
    return [join, join];
  }
  const address = `127.0.0.1:${await freePort()}`;
  const multicast = await urlOf("multicast");
  const urls = {
    multicast: [multicast, multicast],
    pair: [`pair://${address}?bind`, `pair://${address}`],
    pubsub: [`pubsub://?peers=${address}`, `pubsub://${address}`],
  }[transport];
  return urls.map((url) => () => openGanglion(url));
}

async function runJob(ganglion, waitsForSubscriber: boolean): Promise<void> {
  const job = quietPlexus({ name: "job", ganglia: [ganglion], lingerMs: 2_000 });
  if (waitsForSubscriber) await job.ready(Flow, { receivers: 1, watchers: true });
  await job.transmit(Flow, 4);
  await job.close();
}

function schemasOf({ all }: ReturnType<typeof observe>) {
  const types = all("type").filter(({ topic }) => topic === Flow.name);
  return all("message")
    .filter(({ topic }) => topic === Flow.name)
    .map(({ sender }) => types.findLast((each) => each.sender === sender)?.schema?.notation);
}

describe.each(["multicast", "pair", "pubsub", "broker"])("over %s", (transport) => {
  test.each(["directly", "behind a bridge"])("a monitor gets the schema %s", async (place) => {
    const [listen, send] = await networkOf(transport);
    const observed = observe(observerPlexus());
    let edge: Plexus = observed.plexus;
    if (place !== "directly") await wire((edge = quietPlexus()), observed.plexus);
    edge.infuse(await listen());
    await edge.adapt(">");
    await sleep(1_000);
    for (let job = 0; job < 2; job += 1) await runJob(await send(), transport === "pubsub");
    await sleep(500);
    expect(schemasOf(observed)).toEqual(["avro", "avro"]);
    expect(observed.programs()).toContain("job closed");
  });

  test("a monitor that starts beside a running sender gets the schema at once", async () => {
    const [listen, send] = await networkOf(transport);
    const sender = quietPlexus({ ganglia: [await send()] });
    const timer = setInterval(() => void sender.transmit(Flow, 4).catch(() => {}), 200);
    await sleep(1_000);
    const observed = observe(observerPlexus());
    await sleep(10);
    observed.plexus.infuse(await listen());
    await expect.poll(() => schemasOf(observed).length).toBeGreaterThan(0);
    await sleep(300);
    clearInterval(timer);
    expect(schemasOf(observed)[0]).toBe("avro");
  });

  test("a type that is first sent just before the end is described", async () => {
    const [listen, send] = await networkOf(transport);
    const observed = observe(observerPlexus());
    observed.plexus.infuse(await listen());
    const sender = quietPlexus({ ganglia: [await send()], lingerMs: 2_000 });
    await sleep(12_050);
    await sender.transmit(Count, 1);
    await sender.transmit(Flow, 4);
    await sender.close();
    await sleep(500);
    expect(schemasOf(observed)).toEqual(["avro"]);
  });
});

test("a sender that nobody observes loads no control code, and closes without delay", async () => {
  const [listen, send] = await networkOf("pair");
  quietPlexus({ ganglia: [await listen()] }).react(Flow, () => {});
  const job = quietPlexus({ ganglia: [await send()] });
  await job.ready(Flow);
  await job.transmit(Flow, 4);
  const startedMs = Date.now();
  await job.close();
  expect(Date.now() - startedMs).toBeLessThan(5);
  expect(job.internals.control.services).toBeUndefined();
});

/** How long a sender takes to close right after its first message. */
async function closingMsOf(job: Plexus): Promise<number> {
  await job.transmit(Flow, 4);
  const startedMs = Date.now();
  await job.close().catch(() => {});
  return Date.now() - startedMs;
}

test("a sender without a peer closes within the linger time of its ganglion", async () => {
  const ganglion = await openGanglion(`pair://127.0.0.1:${await freePort()}`, { lingerMs: 100 });
  const job = new Plexus({ ganglia: [ganglion] });
  job.on("incident", () => {});
  expect(await closingMsOf(job)).toBeLessThan(200);
});

test.each(["directly", "behind a bridge", "behind a bridge, and has closed"])(
  "a sender does not wait for a former observer that was connected %s",
  async (place) => {
    const [listen, send] = await networkOf("multicast");
    const edge = quietPlexus({ ganglia: [await listen()] });
    const observer = place === "directly" ? edge : quietPlexus();
    if (observer !== edge) await wire(edge, observer);
    const network = new Network(observer);
    await network.ready;
    if (place.endsWith("closed")) await observer.close();
    else network.close();
    await sleep(1_000);
    const job = quietPlexus({ ganglia: [await send()], lingerMs: 2_000 });
    expect(await closingMsOf(job)).toBeLessThan(700);
  },
);

test("a monitor gets the schema of a sender that only restores its values", async () => {
  const Limit = new Neuron("Limit", home, avroCodec("long"), { keep: true, durable: true });
  const [[join], store] = [await networkOf("broker"), memoryStore()];
  const observed = observe(observerPlexus());
  observed.plexus.infuse(await join());
  const first = quietPlexus({ store, ganglia: [await join()] });
  await first.transmit(Limit, 4);
  await sleep(3_000);
  await first.close();
  const second = quietPlexus({ store, ganglia: [await join()] });
  await sleep(1_000);
  await second.close();
  const described = observed.all("type").filter(({ sender, schema }) => sender && schema);
  expect(new Set(described.map(({ sender }) => sender)).size).toBe(2);
});

test.each([
  ["that closes at once", 0],
  ["that keeps running", 3_000],
])("a monitor gets the schema of a sender %s, first seen through a filter", async (_, stayMs) => {
  const observed = observe(observerPlexus());
  const filter = quietPlexus({ relevant: ["plexo.devices.>"] });
  const sender = quietPlexus({ lingerMs: 2_000 });
  await wire(filter, observed.plexus);
  await wire(filter, sender);
  await sender.transmit(Flow, 4);
  await sleep(1_000);
  await wire(sender, observed.plexus);
  await sleep(50);
  await sender.transmit(Flow, 5);
  await sleep(stayMs);
  await sender.close();
  await sleep(500);
  expect(schemasOf(observed)).toEqual(["avro"]);
});
