/**
 * Which commands go to which peer after the handshake. RFC 23 (ZMTP 3.0) has none, so an old peer may
 * hand them to its application as messages; RFC 37 (3.1) has no ERROR there.
 */
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { stringCodec } from "../../../src/codec/string.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { PairGanglion } from "../../../src/ganglion/pair/index.ts";
import { PubSubGanglion } from "../../../src/ganglion/pubsub/index.ts";
import { frameFlags } from "../../../src/protocol/zmtp/frame.ts";
import { until } from "../../../src/testing/until.ts";
import { WirePeer } from "../../support/zmtp/endpoints.ts";
import { bytesOf, greeting31 } from "../../support/zmtp/recorder.ts";
import { command, ping, ready, subscribe } from "../hostile/frames.ts";
import { receiveHandshake, Stage } from "../hostile/scene.ts";

const Text = new Neuron("str", new Namespace("dev.plexo.test"), stringCodec);
const greeting30 = greeting31.replace("7f0301", "7f0300");
const anyPort = { host: "127.0.0.1", port: 0 };

let stage: Stage;
beforeEach(() => {
  stage = new Stage();
});
afterEach(() => stage.close());

interface Hello {
  readonly greeting: string;
  readonly instanceId: string | undefined;
}

async function greet(peer: WirePeer, socketType: string, hello: Hello): Promise<WirePeer> {
  stage.keep({ close: () => peer.socket.destroy() });
  peer.send(hello.greeting + ready(socketType, hello.instanceId));
  await receiveHandshake(peer);
  return peer;
}

/** Sends, waits for the peer to have read it, and is visited by another peer. */
async function pair(hello: Hello): Promise<WirePeer> {
  const bound = stage.keep(new PairGanglion({ bind: anyPort, lingerMs: 0 }));
  bound.on("incident", () => {});
  await bound.opened;
  const peer = await greet(await WirePeer.connect(bound.address), "PAIR", hello);
  await bound.ready(Text);
  const newcomer = await WirePeer.connect(bound.address);
  stage.keep({ close: () => newcomer.socket.destroy() });
  newcomer.send(greeting31 + ready("PAIR"));
  await newcomer.receive(greeting31.length / 2);
  await bound.transmit(Text, "text");
  void bound.flush().catch(() => {});
  return peer;
}

/** Publishes, and waits for the subscriber to have read it. */
async function publisher(hello: Hello): Promise<WirePeer> {
  const node = stage.keep(new PubSubGanglion({ bind: anyPort, lingerMs: 0 }));
  node.on("incident", () => {});
  await node.opened;
  // "as": it listens.
  const peer = await greet(await WirePeer.connect(node.address as typeof anyPort), "SUB", hello);
  peer.send(subscribe(""));
  await node.ready(Text, { receivers: 1 });
  await node.transmit(Text, "text");
  void node.flush().catch(() => {});
  return peer;
}

/** Subscribes, waits until that is in effect, and cancels. */
async function subscriber(hello: Hello): Promise<WirePeer> {
  const { wire, address } = await stage.wireListener();
  const node = stage.keep(new PubSubGanglion({ peers: [address], lingerMs: 0 }));
  node.on("incident", () => {});
  const peer = await greet(await wire.peers.take(), "PUB", hello);
  await until("it is connected", () => node.peerCount === 1);
  const subscription = node.react(Text, () => {});
  void subscription.ready.catch(() => {});
  subscription.unsubscribe();
  return peer;
}

/** The names of all commands that the peer gets until it breaks a rule and is disconnected. */
async function commandsTo(peer: WirePeer): Promise<string[]> {
  const pong = command("PONG", bytesOf("5a5a"));
  peer.send(ping(bytesOf("5a5a")));
  await until("all has arrived", () => peer.rest.includes(pong));
  peer.send("0800");
  await peer.ended;
  const stream = bytesOf(peer.rest.replace(pong, ""));
  const names = new Set<string>();
  for (let at = 0; at < stream.length; at += 2 + (stream[at + 1] ?? 0)) {
    const [flags = 0, , nameLength = 0] = stream.subarray(at, at + 3);
    if ((flags & frameFlags.command) === 0) continue;
    names.add(Buffer.from(stream.subarray(at + 3, at + 3 + nameLength)).toString());
  }
  return [...names].sort();
}

describe.each([
  ["3.0", { greeting: greeting30, instanceId: undefined }, [], [], []],
  ["3.1", { greeting: greeting31, instanceId: undefined }, ["PING"], ["CANCEL", "SUBSCRIBE"], []],
  [
    "3.1 and plexo",
    { greeting: greeting31, instanceId: "node.id" },
    ["PING"],
    ["CANCEL", "SUBSCRIBE"],
    ["ERROR"],
  ],
] as const)("a peer of revision %s", (_, hello, heartbeat, subscriptions, errors) => {
  test.each([
    ["a pair", pair, []],
    ["a publisher", publisher, []],
    ["a subscriber", subscriber, subscriptions],
  ] as const)("gets from %s only commands that it knows", async (_who, meet, more) => {
    const peer = await meet(hello);
    expect(await commandsTo(peer)).toEqual([...heartbeat, ...more, ...errors].sort());
  });
});
