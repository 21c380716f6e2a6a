import { expect, test } from "vitest";
import { decodeKeptMessage, encodeKeptMessage } from "./control-codec.ts";
import { KeptProtocol } from "./kept-protocol.ts";
import { SubscriberView } from "./subscriber-view.ts";

const topic = "dev.home.Door.json";
const [own, sender, bridge] = ["1", "2", "3"].map((digit) => digit.repeat(16));

/** A subscriber with one value, whose sender is a neighbour. */
function subscriberWith(otherPeers, { hasHeartbeat = true, ...options } = {}) {
  const peers = new Set(["sender", ...otherPeers]);
  const channel = { name: "own", peers, isOpening: false, isShared: false, carries: () => true };
  const protocol = new KeptProtocol({ id: own, channels: () => [channel], ...options });
  const view = new SubscriberView(10, () => {});
  const receive = (peer, message) =>
    protocol.receive({ message: { topic, hops: 0, ...message }, route: { channel, peer } }, 1_000);
  protocol.peersChanged(0);
  protocol.subscribe(topic, view, 0);
  protocol.handleMessage(topic, { sender, sequence: 0 }, 500);
  protocol.subscriberOf(topic).put("front", "open", { sender, sequence: 0 });
  if (hasHeartbeat)
    receive("sender", { kind: "beat", from: sender, number: 0, latest: 0, intervalMs: 1_000 });
  protocol.drain();
  let probe;
  return {
    protocol,
    channel,
    receive,
    reason: () => view.current("front").stale?.reason,
    disconnect: () => {
      peers.delete("sender");
      protocol.peersChanged(1_000);
      probe = protocol.drain().findLast(({ message }) => message?.kind === "follow")
        ?.message.number;
    },
    acknowledge: (from, more = {}) => {
      const ack = { kind: "here", from, to: [own], isSure: true, latest: -1, others: [] };
      receive("bridge", { ...ack, names: ["bridge"], answers: [probe], ...more });
    },
  };
}

test("without another neighbour, a lost connection makes values stale at once", () => {
  const { disconnect, reason } = subscriberWith([]);
  expect(reason()).toBeUndefined();
  disconnect();
  expect(reason()).toBe("connection-lost");
});

test("that also holds for a sender that is killed before its first heartbeat", () => {
  const { disconnect, reason } = subscriberWith([], { hasHeartbeat: false });
  disconnect();
  expect(reason()).toBe("connection-lost");
});

test("with another neighbour, they are stale when it has replied to the probe", () => {
  const { disconnect, acknowledge, reason } = subscriberWith(["bridge"]);
  disconnect();
  acknowledge(bridge, { answers: [0] });
  expect(reason()).toBeUndefined();
  acknowledge(bridge);
  expect(reason()).toBe("connection-lost");
});

test("they stay fresh if the sender replies by another route", () => {
  const { disconnect, acknowledge, reason } = subscriberWith(["bridge"]);
  disconnect();
  acknowledge(bridge, { others: ["sender"] });
  expect(reason()).toBeUndefined();
  acknowledge(sender, { names: ["sender"], hops: 1 });
  expect(reason()).toBeUndefined();
});

test("without proof, they are stale after 1.5 heartbeats", () => {
  const { protocol, disconnect, acknowledge, reason } = subscriberWith(["bridge"]);
  disconnect();
  acknowledge(bridge, { isSure: false });
  protocol.wake(2_400);
  expect(reason()).toBeUndefined();
  protocol.wake(2_500);
  protocol.wake(2_600);
  expect(reason()).toBe("connection-lost");
});

test("the values of plexo's own topics survive a short reconnect", () => {
  const { disconnect, reason } = subscriberWith([], { isInternal: () => true });
  disconnect();
  expect(reason()).toBeUndefined();
});

test("only the neighbour on the sender's route can report it as lost", () => {
  const { protocol, receive } = subscriberWith(["bridge"]);
  receive("bridge", { kind: "lost", from: sender });
  expect(protocol.drain()).toEqual([]);
  receive("sender", { kind: "lost", from: sender });
  expect(protocol.drain()).toMatchObject([{ message: { kind: "follow", isNew: true } }]);
});

test("a will makes the values of its sender stale without a probe", () => {
  const { protocol, channel, reason } = subscriberWith(["bridge"]);
  protocol.peerLost({ channel, peer: "bridge" }, 1_000);
  expect(reason()).toBeUndefined();
  protocol.peerLost({ channel, peer: "sender" }, 1_000);
  expect(reason()).toBe("connection-lost");
  expect(protocol.drain()).toMatchObject([{ message: { kind: "ask", to: [sender] } }]);
});

test("the will of a bridge starts a probe, because its senders may have another route", () => {
  const { protocol, channel, receive, reason } = subscriberWith(["bridge"], {
    hasHeartbeat: false,
  });
  const beat = { kind: "beat", from: sender, number: 0, latest: 0, intervalMs: 1_000 };
  receive("bridge", { ...beat, hops: 1 });
  protocol.drain();
  protocol.peerLost({ channel, peer: "bridge" }, 1_000);
  expect(reason()).toBeUndefined();
  expect(protocol.drain()).toMatchObject([{ message: { kind: "follow", isNew: true } }]);
});

test("a bridge passes a will on, and the subscriber behind it needs no probe either", () => {
  const near = subscriberWith([]);
  const follow = { kind: "follow", topic, from: bridge, hops: 0, number: 0, leaseMs: 30_000 };
  const route = { channel: { ...near.channel }, peer: "far" };
  near.protocol.receive({ message: follow, route }, 1_000);
  near.protocol.peerLost({ channel: near.channel, peer: "sender" }, 1_000);
  const { message } = near.protocol.drain().find((output) => output.message?.kind === "lost");
  const far = subscriberWith(["bridge"]);
  far.receive("sender", decodeKeptMessage(encodeKeptMessage(message)));
  expect(far.reason()).toBe("connection-lost");
});

test("a message that was still queued does not revive a sender", () => {
  const { protocol, disconnect, reason } = subscriberWith([]);
  disconnect();
  protocol.handleMessage(topic, { sender, sequence: 1 }, 1_000);
  protocol.subscriberOf(topic).put("front", "shut", { sender, sequence: 1 });
  expect(reason()).toBe("connection-lost");
});

test("a new sender is not probed while a peer could not reply", () => {
  const { channel, disconnect, reason } = subscriberWith([], { hasHeartbeat: false });
  channel.hasStrangers = true;
  disconnect();
  expect(reason()).toBeUndefined();
});
