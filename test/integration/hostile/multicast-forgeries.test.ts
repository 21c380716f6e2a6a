/** Forged but well-formed control messages from a host on the network that is not a node. */
// @module-tag long
// @module-tag node
import { expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import type { EpgmChannel } from "../../../src/ganglion/epgm/channel.ts";
import { EpgmNode } from "../../../src/ganglion/epgm/node.ts";
import type { MulticastGanglion } from "../../../src/ganglion/multicast/index.ts";
import { AddressSpace } from "../../../src/protocol/consensus/address-space.ts";
import { agreementChannels, channelOf } from "../../../src/protocol/consensus/messages/channel.ts";
import type { ControlMessage } from "../../../src/protocol/consensus/messages/message.ts";
import { ControlMessageCodec } from "../../../src/protocol/consensus/messages/message-codec.ts";
import { Random } from "../../../src/testing/random.ts";
import { until } from "../../../src/testing/until.ts";
import { UsageError } from "../../../src/util/errors.ts";
import { forgedMessage } from "../../simulation/agreement/forger.ts";
import { assignment, ballot, preparation, record } from "../../support/consensus-messages.ts";
import { MulticastNodes } from "../../support/multicast-nodes.ts";

const namespace = new Namespace("dev.plexo.test");
const Count = new Neuron("Count", namespace, jsonCodec<number>());
const space = new AddressSpace("239.255.0.0/16");
const proposalIdMax = 2n ** 63n - 1n;

/** Sends control messages like a node, but receives none. */
class Forger {
  readonly #channels: ReadonlyMap<string, EpgmChannel>;

  static async open(port: number): Promise<Forger> {
    const node = await EpgmNode.open({ port, interface: "127.0.0.1", graceMs: 50 }, () => {});
    onTestFinished(() => node.close({ lingerMs: 0 }));
    const channels = new Map<string, EpgmChannel>();
    for (const { kind, offset } of agreementChannels) {
      const channel = await node.join(space.textAt(offset));
      await channel.openSource();
      channels.set(kind, channel);
    }
    return new Forger(channels);
  }

  private constructor(channels: ReadonlyMap<string, EpgmChannel>) {
    this.#channels = channels;
  }

  /** The number of packets sent for its messages. */
  get packetCount(): number {
    return [...this.#channels.values()].reduce((sum, { sent }) => sum + (sent?.packets ?? 0), 0);
  }

  /** @param of The network that contains the addresses in the messages. */
  async send(messages: readonly ControlMessage[], of: AddressSpace = space): Promise<void> {
    const codec = new ControlMessageCodec(of);
    for (const message of messages) {
      const topic = new TextEncoder().encode(channelOf(message.kind).topic);
      await this.#channels.get(message.kind)?.send([topic, codec.encode(message)]);
    }
  }
}

/** Connects a sender and a receiver, and records the received numbers in `got`. */
async function flow(nodes: MulticastNodes, groupKey?: Uint8Array) {
  const options = groupKey === undefined ? {} : { groupKey };
  const [sender, receiver] = [await nodes.open(options), await nodes.open(options)];
  const got: number[] = [];
  await receiver.react(Count, (count) => void got.push(count)).ready;
  await sender.ready(Count, { receivers: 1 });
  await sender.transmit(Count, 0);
  await until("the first has come", () => got.length === 1);
  return { sender, receiver, got };
}

function addressAt(node: MulticastGanglion): string | undefined {
  return node.assignments.find(({ topic }) => topic === Count.name)?.address;
}

test("forged addresses that are reserved or outside the network, and the highest possible ballot, change no assignment", async () => {
  const nodes = await MulticastNodes.create();
  const { sender, receiver, got } = await flow(nodes);
  const before = addressAt(sender);
  const forger = await Forger.open(nodes.port);
  const later = { epoch: 5n };
  await forger.send([
    assignment(77n, { records: [record(Count.name, 3, later)] }),
    preparation(Count.name, ballot(proposalIdMax, 77n)),
  ]);
  const elsewhere = new AddressSpace("239.254.0.0/16");
  await forger.send([assignment(77n, { records: [record(Count.name, 99, later)] })], elsewhere);
  await until("all is refused", () => (receiver.stats().dropped.malformed ?? 0) > 0);
  await sender.transmit(Count, 1);
  await until("the next has come", () => got.length === 2);
  expect([addressAt(sender), addressAt(receiver)]).toEqual([before, before]);
});

test("a flood of made-up nodes, types and ballots does not change an assigned address", async () => {
  const nodes = await MulticastNodes.create();
  const { sender, receiver, got } = await flow(nodes);
  const before = addressAt(sender);
  const forger = await Forger.open(nodes.port);
  const random = new Random(1);
  for (let round = 1; round <= 20; round += 1) {
    await forger.send(forgeries(random, 100));
    await sender.transmit(Count, round);
  }
  await until("all has come", () => got.length === 21);
  expect(got).toEqual(Array.from({ length: 21 }, (_, index) => index));
  expect([addressAt(sender), addressAt(receiver)]).toEqual([before, before]);
});

test("with a group key all forged messages are refused, and new types get addresses", async () => {
  const nodes = await MulticastNodes.create();
  const { sender, receiver, got } = await flow(nodes, new Uint8Array(32).fill(7));
  const before = addressAt(sender);
  const forger = await Forger.open(nodes.port);
  const random = new Random(2);
  await forger.send([assignment(77n, { records: [record(Count.name, 99, { epoch: 5n })] })]);
  await forger.send(forgeries(random, 500));
  const { packetCount } = forger;
  await until("it is refused", () => (receiver.stats().dropped.malformed ?? 0) >= packetCount);
  await sender.adapt(new Neuron("New", namespace, jsonCodec<number>()));
  await sender.transmit(Count, 1);
  await until("the next has come", () => got.length === 2);
  expect([addressAt(sender), addressAt(receiver)]).toEqual([before, before]);
  expect(sender.peers).toHaveLength(1);
  expect(sender.assignments.map(({ topic }) => topic).sort()).toEqual([
    Count.name,
    "dev.plexo.test.New.json",
  ]);
});

/**
 * Random messages, except those that cannot be encoded, such as ones with an address outside the
 * network.
 */
function forgeries(random: Random, count: number): ControlMessage[] {
  const codec = new ControlMessageCodec(space);
  const messages: ControlMessage[] = [];
  while (messages.length < count) {
    const message = forgedMessage(random, space);
    try {
      codec.encode(message);
      messages.push(message);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
    }
  }
  return messages;
}
