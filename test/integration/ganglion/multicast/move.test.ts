import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../../../src/codec/json.ts";
import { Namespace } from "../../../../src/core/namespace.ts";
import { Neuron } from "../../../../src/core/neuron.ts";
import { openEpgm } from "../../../../src/ganglion/epgm/index.ts";
import { AddressSpace } from "../../../../src/protocol/consensus/address-space.ts";
import { channelOf } from "../../../../src/protocol/consensus/messages/channel.ts";
import type { ControlMessage } from "../../../../src/protocol/consensus/messages/message.ts";
import { ControlMessageCodec } from "../../../../src/protocol/consensus/messages/message-codec.ts";
import { until } from "../../../../src/testing/until.ts";
import { assignment, heartbeat, record } from "../../../support/consensus-messages.ts";
import { openPlexus } from "../../../support/joined.ts";
import { MulticastNodes } from "../../../support/multicast-nodes.ts";
import { needs } from "../../../support/platform.ts";

const Count = new Neuron("Count", new Namespace("dev.plexo.test"), jsonCodec<number>());

/** Says something to all nodes, as another would. */
async function tell(port: number, message: ControlMessage): Promise<void> {
  const space = new AddressSpace("239.255.0.0/16");
  const { offset, topic } = channelOf(message.kind);
  await using node = await openEpgm({ interface: "127.0.0.1", port, graceMs: 100 });
  const channel = await node.join(space.textAt(offset));
  const body = new ControlMessageCodec(space).encode(message);
  await channel.send([new TextEncoder().encode(topic), body]);
}

/** Tells all nodes that a type has moved, as if others had decided it. */
async function moveTo(port: number, address: number, epoch: bigint): Promise<void> {
  await tell(port, assignment(77n, { records: [record(Count.name, address, { epoch })] }));
}

test("G5: while a type moves to another address, no message is lost, repeated or reordered", async () => {
  const nodes = await MulticastNodes.create();
  const sender = await nodes.open();
  const got: number[][] = [[], []];
  for (const counts of got) {
    const receiver = await nodes.open();
    await receiver.react(Count, (count) => void counts.push(count)).ready;
  }
  await sender.ready(Count, { receivers: got.length });

  let sentCount = 0;
  const moving = new AbortController();
  const sending = (async () => {
    while (!moving.signal.aborted) {
      await sender.transmit(Count, sentCount);
      sentCount += 1;
      await nextTurn();
    }
  })();
  onTestFinished(() => moving.abort());
  for (const epoch of [1n, 2n]) {
    const address = 1_000 + Number(epoch);
    await moveTo(nodes.port, address, epoch);
    const group = new AddressSpace("239.255.0.0/16").textAt(address);
    await until("it is sent to the new group", () =>
      [...(sender.node?.channels ?? [])].some((channel) => channel.group === group),
    );
  }
  moving.abort();
  await sending;
  await sender.transmit(Count, sentCount);
  const all = Array.from({ length: sentCount + 1 }, (_, count) => count);
  await until("all has come", () => got.every((counts) => counts.at(-1) === sentCount));
  expect(got).toEqual([all, all]);
});

test("G5: neither are waiting messages, even if they take longer than receivers wait for the old address", async () => {
  needs("sockets bound to a group");
  const nodes = await MulticastNodes.create();
  const sender = await nodes.open({ bitsPerSecond: 1_000_000 });
  const receiver = await nodes.open();
  const got: number[] = [];
  const Block = new Neuron("Count", new Namespace("dev.plexo.test"), jsonCodec<number[]>());
  await receiver.react(Block, ([count = -1]) => void got.push(count)).ready;
  await sender.ready(Block, { receivers: 1 });
  const sent = Array.from({ length: 80 }, (_, count) => count);
  const send = (count: number): void => {
    void sender.transmit(Block, [count, ...Array.from({ length: 2_500 }, () => 0)]);
  };
  sent.slice(0, 79).forEach(send);
  await moveTo(nodes.port, 1_001, 1n);
  const group = new AddressSpace("239.255.0.0/16").textAt(1_001);
  await until("it moves", () =>
    [...(sender.node?.channels ?? [])].some((channel) => channel.group === group),
  );
  sent.slice(79).forEach(send);
  await until("all has come", () => got.includes(79) && got.length >= 80);
  expect(got).toEqual(sent);
  expect(receiver.stats().dropped).toEqual({});
});

test.each([
  ["a ganglion", (node) => node],
  ["a plexus", (node) => openPlexus({ ganglia: [node] })],
])("while a type moves, %s does not count a new subscriber as a receiver", async (_, senderOf) => {
  const nodes = await MulticastNodes.create();
  const node = await nodes.open();
  const sender = senderOf(node);
  await node.ready(Count, { receivers: 0 });
  // It is heard, but shows nothing: for its sake the sender stays where it is.
  const silent = { voter: false, intervalMs: 5_000 };
  await tell(nodes.port, heartbeat(99n, silent));
  await until("it is heard", () => node.peers.length === 1);
  await moveTo(nodes.port, 1_001, 1n);
  const receiver = await nodes.open();
  const got: number[] = [];
  await receiver.react(Count, (count) => void got.push(count)).ready;
  const sent = sender.ready(Count, { receivers: 1 }).then(() => sender.transmit(Count, 1));
  await until("the subscriber has acknowledged the move", () => node.receivers(Count.name) === 1);
  await tell(nodes.port, heartbeat(99n, { ...silent, leaving: true }));
  await sent;
  await until("it has come", () => got.length > 0);
  expect(got).toEqual([1]);
});
