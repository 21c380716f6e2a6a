import { Neuron, openGanglion, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import { incidentsOf } from "../support/notebook.ts";
import { sleep, useSimulatedHost } from "../support/simulated/host.ts";

useSimulatedHost();

const Order = new Neuron("Order", "dev.shop", jsonCodec());
const meshUrl = "mesh://?interface=127.0.0.1";
const urlOf = (port, peer?) =>
  `pubsub://127.0.0.1:${port}${peer ? `?peers=127.0.0.1:${peer}` : ""}`;

async function droppedAfterSending(sender, observed = sender) {
  await sleep(3_000);
  await sender.transmit(Order, 1);
  await sleep(1_000);
  return observed.stats().dropped;
}

test.each([7001, 7002])("a subscriber on one of two transports suffices: %i", async (port) => {
  await using sender = await Plexus.open([urlOf(7001), urlOf(7002)]);
  await using receiver = await Plexus.open(urlOf(7003, port));
  const subscription = receiver.react(Order, () => {});
  expect(await droppedAfterSending(sender)).toEqual({});
  subscription.unsubscribe();
  expect(await droppedAfterSending(sender)).toEqual({ unclaimed: 2 });
});

test.each(["parent", "sibling"])("a handler in a %s plexus suffices", async (where) => {
  const [sender, sibling] = [await Plexus.open(urlOf(7001)), await Plexus.open(urlOf(7002))];
  await using parent = new Plexus({ ganglia: [sender, sibling] });
  ({ parent, sibling })[where].react(Order, () => {});
  expect(await droppedAfterSending(sender, parent)).toEqual({});
});

test("a bridge does not take the source of a message for its receiver", async () => {
  await using bridge = await Plexus.open(["pair://127.0.0.1:7002?bind", urlOf(7001)]);
  await bridge.adapt(Order);
  await using sender = await Plexus.open("pair://127.0.0.1:7002");
  expect(await droppedAfterSending(sender, bridge)).toEqual({ unclaimed: 1 });
});

test("a message that is transmitted on the transport itself reaches no handler", async () => {
  const ganglion = await openGanglion(urlOf(7001));
  await using plexus = new Plexus({ ganglia: [ganglion] });
  plexus.react(Order, () => {});
  expect(await droppedAfterSending(ganglion)).toEqual({ unclaimed: 1 });
});

test("while a mesh starts, the handlers at the time of transmit count", async () => {
  await using plexus = await Plexus.open(meshUrl);
  const subscription = plexus.react(Order, () => {});
  await plexus.transmit(Order, 1);
  subscription.unsubscribe();
  await plexus.transmit(Order, 2);
  plexus.react(Order, () => {});
  expect(await droppedAfterSending(plexus)).toEqual({ unclaimed: 1 });
});

test("multicast does not warn of a type that a nested plexus handles", async () => {
  const nested = await Plexus.open(urlOf(7001));
  await using plexus = await Plexus.open("multicast://?interface=127.0.0.1", { ganglia: [nested] });
  nested.react(Order, () => {});
  const incidents = incidentsOf(plexus);
  await plexus.transmit(Order, 1);
  await sleep(10_000);
  expect(incidents).toEqual([]);
});
