import { expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { openGanglion } from "../../../src/plexus/open-ganglion.ts";
import { freePort } from "../../support/free-port.ts";
import { openPair, openPlexus } from "../../support/joined.ts";
import { outcomeOf } from "../../support/notebook.ts";

const Temperature = new Neuron("Temperature", new Namespace("dev.brewery"), jsonCodec<number>());

async function openPubSub() {
  const sender = await openGanglion("pubsub://127.0.0.1:0");
  await sender.opened;
  const peers = `peers=127.0.0.1:${sender.address.port}`;
  return [
    sender,
    await openGanglion(`pubsub://?${peers}`),
    await openGanglion(`pubsub://?${peers}`),
  ];
}

async function openMulticast() {
  const url = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
  const nodes = await Promise.all([url, url, url].map((each) => openGanglion(each)));
  await Promise.all(nodes.map(({ opened }) => opened));
  return nodes;
}

test.each([
  ["pub/sub", openPubSub],
  ["multicast", openMulticast],
])("%s: ready does not count who only watches, who gets every message", async (_, open) => {
  const [near, watching, far] = await open();
  const heard = [];
  const watcher = openPlexus({ ganglia: [watching], watches: "messages" });
  const subscription = watcher.react(Temperature, (value) => heard.push(value));
  await subscription.ready;
  const sender = openPlexus({ ganglia: [near] });
  await sender.ready(Temperature, { receivers: 1, watchers: true });
  const ready = sender.ready(Temperature);
  const oneIsReady = sender.ready(Temperature, { receivers: 1 });
  await sender.transmit(Temperature, 11);
  await expect.poll(() => heard).toEqual([11]);
  expect(await outcomeOf(ready)).toBe("pending");
  expect(await outcomeOf(oneIsReady)).toBe("pending");
  openPlexus({ ganglia: [far] }).react(Temperature, () => {});
  await Promise.all([ready, oneIsReady]);
});

test("a pair whose peer only watches is not ready, and says so", async () => {
  const [near, far] = await openPair();
  const sender = openPlexus({ ganglia: [near] });
  const incidents = [];
  sender.on("incident", ({ message }) => incidents.push(message));
  openPlexus({ ganglia: [far], watches: "messages" }).react(Temperature, () => {});
  await sender.ready(Temperature, { receivers: 1, watchers: true });
  const controller = new AbortController();
  onTestFinished(() => controller.abort());
  const ready = sender.ready(Temperature, { signal: controller.signal });
  ready.catch(() => {});
  await expect
    .poll(() => incidents)
    .toEqual([
      expect.stringMatching(
        /nobody reacts to .* so far; programs that only watch, such as plexo echo/,
      ),
    ]);
  expect(await outcomeOf(ready)).toBe("pending");
});

test("a pair whose peer looks only at the network keeps its messages for another one", async () => {
  const [near, far] = await openPair();
  const sender = openPlexus({ ganglia: [near] });
  await sender.transmit(Temperature, 11);
  const looker = openPlexus({ ganglia: [far], watches: "network" });
  looker.react(Temperature, () => expect.unreachable());
  await expect.poll(() => far.remote).toBeDefined();
  await sender.transmit(Temperature, 12);
  expect(await outcomeOf(sender.ready(Temperature, { receivers: 1, watchers: true }))).toBe(
    "pending",
  );
  expect(sender.statsOf(Temperature).queueDepth).toBe(2);
  await looker.close();
  const receiver = openPlexus({ ganglia: [await openGanglion(near.name.replace("?bind", ""))] });
  const heard = [];
  receiver.react(Temperature, (value) => heard.push(value));
  await expect.poll(() => heard).toEqual([11, 12]);
});

async function isSomebodyWaitedFor(sender) {
  const controller = new AbortController();
  const waiting = sender.ready(Temperature, { signal: controller.signal });
  const outcome = await outcomeOf(waiting);
  controller.abort();
  await waiting.catch(() => {});
  return outcome !== "pending";
}

test.each([
  ["one that watches makes a watcher of the one in it", undefined, "messages", false],
  ["one that does more makes a receiver of a watcher in it", "messages", undefined, true],
])("the outermost plexus says whether it watches: %s", async (_, within, around, isAwaited) => {
  const [near, far] = await openPair();
  const sender = openPlexus({ ganglia: [near] });
  const inner = openPlexus({ ganglia: [far], watches: within });
  inner.react(Temperature, () => {});
  await expect.poll(() => isSomebodyWaitedFor(sender)).toBe(!isAwaited);
  openPlexus({ ganglia: [inner], watches: around });
  await expect.poll(() => isSomebodyWaitedFor(sender)).toBe(isAwaited);
});
