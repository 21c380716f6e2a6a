import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { jsonCodec } from "../../../../src/codec/json.ts";
import { Namespace } from "../../../../src/core/namespace.ts";
import { Neuron } from "../../../../src/core/neuron.ts";
import { EpgmNode } from "../../../../src/ganglion/epgm/node.ts";
import { NodeSockets } from "../../../../src/ganglion/multicast/node-sockets.ts";
import { Network } from "../../../../src/inspect/network/index.ts";
import { Plexus } from "../../../../src/plexus/plexus.ts";
import { until } from "../../../../src/testing/until.ts";
import { incidentsAt, MulticastNodes } from "../../../support/multicast-nodes.ts";
import { needs } from "../../../support/platform.ts";

const home = new Namespace("dev.plexo.test");
const Door = new Neuron("Door", home, jsonCodec(), { keep: ({ name }) => name });
const Count = new Neuron("Count", home, jsonCodec());
const talkGroup = "239.255.0.7";

function plexusOf(...ganglia) {
  const plexus = new Plexus({ ganglia });
  onTestFinished(() => plexus.close());
  return plexus;
}

const isInGroup = (node) => [...node.node.channels].some(({ group }) => group === talkGroup);

test("only who uses kept values joins the group for talk", async () => {
  const nodes = await MulticastNodes.create();
  const [user, other] = [await nodes.open(), await nodes.open()];
  const plexus = plexusOf(user);
  plexusOf(other).react(Count, () => {});
  await plexus.ready(Count);
  await plexus.transmit(Count, 1);
  expect([user, other].map(isInGroup)).toEqual([false, false]);
  expect(await plexus.state(Door).ready).toEqual({ isComplete: true, missingCount: 0 });
  expect([user, other].map(isInGroup)).toEqual([true, false]);
});

test("with a group key, a newcomer has the values of all senders, also of one that begins later", async () => {
  const nodes = await MulticastNodes.create();
  const groupKey = new Uint8Array(32).fill(7);
  const open = async () => plexusOf(await nodes.open({ groupKey }));
  const [hall, cellar, attic, panel] = [await open(), await open(), await open(), await open()];
  await hall.transmit(Door, { name: "front", by: "hall" });
  await cellar.transmit(Door, { name: "front", by: "cellar" });
  const doors = panel.state(Door);
  expect(await doors.ready).toEqual({ isComplete: true, missingCount: 0 });
  const senders = () => new Map(doors.all("front").map((each) => [each.value.by, each.isStale]));
  expect(senders()).toEqual(new Map(Object.entries({ hall: false, cellar: false })));
  await attic.transmit(Door, { name: "front", by: "attic" });
  await until("it has come", () => doors.entry("front").value.by === "attic");
  await attic.close();
  await until("it is stale", () => senders().get("attic"));
  // An older value takes over only after its sender's next heartbeat.
  await until("the others are fresh", () => !senders().get("hall") && !senders().get("cellar"));
  expect(senders().size).toBe(3);
});

test("a value that was sent just before is there, though its sender was not known to keep any", async () => {
  const nodes = await MulticastNodes.create();
  const [one, other] = [await nodes.open(), await nodes.open()];
  await nodes.meet(one, other);
  const [hall, panel] = [plexusOf(one), plexusOf(other)];
  await hall.transmit(Door, { name: "front", isOpen: true });
  const doors = panel.state(Door);
  await doors.ready;
  expect(doors.size).toBe(1);
});

test("who looks at a network waits for a program that is slow to join the group", async () => {
  const nodes = await MulticastNodes.create();
  const [busy, looker] = [await nodes.open(), await nodes.open()];
  await nodes.meet(busy, looker);
  const { node } = busy;
  const join = node.join.bind(node);
  node.join = async (group, ...others) => {
    // A node waits 4 such steps for a program that has nothing else to do, and 40 for one that it has
    // asked to join. Steps, unlike milliseconds, stretch for both alike when the host is busy.
    const stepCount = group === talkGroup ? 10 : 0;
    for (let count = 0; count < stepCount; count++) await sleep(25);
    return join(group, ...others);
  };
  plexusOf(busy);
  const network = new Network(plexusOf(looker));
  expect(await network.ready).toEqual({ isComplete: true, missingCount: 0 });
  expect(network.nodes).toHaveLength(2);
});

test("who has followed kept values before waits, too, when it begins to look", async () => {
  const nodes = await MulticastNodes.create();
  const [other, looker] = [await nodes.open(), await nodes.open()];
  await nodes.meet(other, looker);
  plexusOf(other);
  const plexus = plexusOf(looker);
  await plexus.state(Door).ready;
  const network = new Network(plexus);
  await network.ready;
  expect(network.nodes).toHaveLength(2);
});

test("a value may be as long as a message", async () => {
  const nodes = await MulticastNodes.create();
  const messageBytesMax = 100_000;
  const [hall, panel] = [
    plexusOf(await nodes.open({ messageBytesMax })),
    plexusOf(await nodes.open({ messageBytesMax })),
  ];
  const text = "x".repeat(99_900);
  await hall.transmit(Door, { name: "long", text });
  const doors = panel.state(Door);
  await doors.ready;
  expect(doors.entry("long")?.value.text).toBe(text);
});

test("it goes on when the network has changed", async () => {
  const opened = vi.spyOn(NodeSockets.prototype, "open");
  const nodes = await MulticastNodes.create();
  const node = await nodes.open();
  const [uplink] = opened.mock.contexts;
  opened.mockRestore();
  const [hall, panel] = [plexusOf(node), plexusOf(await nodes.open())];
  incidentsAt(node);
  await hall.transmit(Door, { name: "front", isOpen: true });
  const doors = panel.state(Door);
  await doors.ready;
  expect(await uplink.change(node.interface)).toBe(true);
  expect(isInGroup(node)).toBe(true);
  hall.withdraw(Door, "front");
  await until("it is withdrawn", () => doors.size === 0);
});

test("what is no talk is counted as malformed", async () => {
  needs("sockets bound to a group");
  const nodes = await MulticastNodes.create();
  const node = await nodes.open();
  const plexus = plexusOf(node);
  await plexus.state(Door).ready;
  const incidents = incidentsAt(node);
  const stranger = await EpgmNode.open({ port: nodes.port, interface: "127.0.0.1", graceMs: 0 });
  onTestFinished(() => stranger.close());
  const channel = await stranger.join(talkGroup);
  await channel.send([new Uint8Array(15)]);
  await channel.send([new Uint8Array(20), new Uint8Array(20)]);
  await until("both are counted", () => node.stats().dropped.malformed === 2);
  expect(incidents[0]).toMatchObject({ kind: "dropped", reason: "malformed" });
});
