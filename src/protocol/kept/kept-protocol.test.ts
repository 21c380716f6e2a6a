import { expect, test } from "vitest";
import { decodeKeptMessage, encodeKeptMessage } from "./control-codec.ts";
import { KeptProtocol } from "./kept-protocol.ts";
import { SubscriberView } from "./subscriber-view.ts";
import { CacheBudget, TopicCache } from "./topic-cache.ts";

const topic = "dev.home.Door.json";
const channelTo = (...peers) => ({
  name: "me",
  peers: new Set(peers),
  isOpening: false,
  isShared: false,
  isBroadcastOnly: false,
  isPaused: false,
  carries: () => true,
});

test("a follower says again that it follows when the way to a sender is lost", () => {
  const channel = channelTo("bridge", "other bridge");
  const protocol = new KeptProtocol({ id: "me", channels: () => [channel] });
  protocol.peersChanged(0);
  protocol.subscribe(topic, new SubscriberView(10, () => {}), 0);
  const beat = { kind: "beat", topic, from: "sender", hops: 1, number: 0, latest: -1 };
  protocol.receive(
    { message: { ...beat, intervalMs: 1_000 }, route: { channel, peer: "bridge" } },
    1,
  );
  protocol.drain();
  channel.peers.delete("bridge");
  protocol.peersChanged(2);
  expect(protocol.drain().map(({ message }) => message?.kind)).toContain("follow");
  channel.peers.delete("other bridge");
  protocol.peersChanged(3);
  expect(protocol.drain().map(({ message }) => message?.kind)).not.toContain("follow");
});

test("a new peer gets a subscription with its present number, so that no route changes", () => {
  const channel = channelTo("sender");
  const protocol = new KeptProtocol({ id: "me", channels: () => [channel] });
  const lastFollow = () => protocol.drain().findLast(({ message }) => message?.kind === "follow");
  protocol.peersChanged(0);
  protocol.subscribe(topic, new SubscriberView(10, () => {}), 0);
  const { number } = lastFollow().message;
  channel.peers.add("bridge");
  protocol.peersChanged(1);
  expect(lastFollow()).toMatchObject({ route: { peer: "bridge" }, message: { number } });
});

test("who asks without end is answered now and then, and told only one thing at a time", () => {
  const channel = channelTo("follower");
  const protocol = new KeptProtocol({ id: "me", channels: () => [channel] });
  const cache = new TopicCache(topic, new CacheBudget({ keysMax: 10, bytesMax: 1_000_000 }));
  const payload = new Uint8Array(30_000);
  for (const sequence of [0, 1, 2]) {
    cache.keep(`${sequence}`, { sequence, payload, fields: new Uint8Array(0) });
  }
  protocol.serve(topic, cache, 0);
  const ask = { kind: "ask", topic, from: "follower", hops: 0, to: ["me"], since: -1 };
  const askAt = (nowMs) => {
    protocol.receive({ message: ask, route: { channel, peer: "follower" } }, nowMs);
    return protocol.drain().filter(({ kind }) => kind === "tell");
  };
  const [first] = askAt(0);
  expect(first.messages.next().value.upTo).toBe(0);
  for (let nowMs = 1; nowMs < 100; nowMs++) expect(askAt(nowMs)).toEqual([]);
  expect(first.messages.next().value.upTo).toBe(1);
  const [second] = askAt(1_000);
  expect(first.messages.next().done).toBe(true);
  expect([...second.messages].map(({ upTo }) => upTo)).toEqual([0, 1, 2]);
});

test("an answer to an earlier question does not make a new follower ready", () => {
  const channel = channelTo("sender");
  const protocol = new KeptProtocol({ id: "me", channels: () => [channel] });
  protocol.peersChanged(0);
  const follow = (nowMs) => {
    protocol.subscribe(topic, new SubscriberView(10, () => {}), nowMs);
    return protocol.drain().findLast(({ message }) => message?.kind === "follow").message.number;
  };
  const here = { kind: "here", topic, from: "sender", hops: 0, to: ["me"], latest: -1 };
  const isReadyAfter = (answers, nowMs) => {
    const message = {
      ...here,
      answers: [answers],
      names: ["sender"],
      others: [],
      isSure: true,
    };
    protocol.receive({ message, route: { channel, peer: "sender" } }, nowMs);
    return protocol.drain().some(({ kind }) => kind === "ready");
  };
  const first = follow(0);
  protocol.unsubscribe(topic, 1);
  const second = follow(2);
  // The sender stood still until now, and may have kept more before it heard the second question.
  expect(isReadyAfter(first, 3)).toBe(false);
  expect(isReadyAfter(second, 4)).toBe(true);
});

test("where all hear everything, many who follow at the same time get one answer", () => {
  const channel = { ...channelTo(), isShared: true, isBroadcastOnly: true };
  const protocol = new KeptProtocol({ id: "me", channels: () => [channel] });
  const cache = new TopicCache(topic, new CacheBudget({ keysMax: 10, bytesMax: 1_000 }));
  cache.keep("front", { sequence: 0, payload: new Uint8Array(1), fields: new Uint8Array(0) });
  protocol.serve(topic, cache, 0);
  protocol.drain();
  const follow = { kind: "follow", topic, hops: 0, number: 0, leaseMs: 30_000, isNew: true };
  for (let index = 0; index < 10; index++) {
    const from = `follower ${index}`;
    protocol.receive({ message: { ...follow, from }, route: { channel, peer: from } }, 1);
  }
  const others = Array.from({ length: 9 }, (_, index) => `follower ${index + 1}`);
  const answers = () =>
    protocol.drain().map(({ kind, route, message, messages }) => {
      const { to } = message ?? messages.next().value;
      return [kind === "tell" ? "told" : message.kind, route.peer, to];
    });
  expect(answers()).toEqual([
    ["here", "follower 0", ["follower 0"]],
    ["told", "follower 0", ["follower 0"]],
  ]);
  protocol.wake(100);
  expect(answers()).toEqual([
    ["here", undefined, others],
    ["told", undefined, others],
  ]);
});

test("who comes back to many followers is greeted, and greets them, once", () => {
  const channel = { ...channelTo(), isShared: true, isBroadcastOnly: true };
  const protocol = new KeptProtocol({ id: "me", channels: () => [channel] });
  protocol.peersChanged(0);
  protocol.subscribe(topic, new SubscriberView(10, () => {}), 0);
  protocol.drain();
  for (let index = 0; index < 10; index++) {
    channel.peers.add(`peer ${index}`);
    protocol.peersChanged(5_000);
    protocol.wake(5_000);
  }
  protocol.wake(5_100);
  const said = protocol.drain().filter(({ message }) => message?.kind === "follow");
  expect(said.length).toBeGreaterThan(0);
  expect(said.length).toBeLessThan(4);
  expect(said.every(({ route }) => route.peer === undefined)).toBe(true);
});

test("a question that waited for a line to open goes on there as a question", () => {
  const near = { ...channelTo("follower"), name: "near" };
  const opening = {
    ...channelTo(),
    name: "far",
    peers: undefined,
    isShared: true,
    isOpening: true,
  };
  const protocol = new KeptProtocol({ id: "me", channels: () => [near, opening] });
  protocol.peersChanged(0);
  const follow = { kind: "follow", topic, from: "follower", hops: 0, number: 0, leaseMs: 30_000 };
  protocol.receive(
    { message: { ...follow, isNew: true }, route: { channel: near, peer: "follower" } },
    1,
  );
  protocol.drain();
  opening.isOpening = false;
  protocol.peersChanged(2);
  protocol.wake(2);
  const said = protocol
    .drain()
    .map(({ route, message }) => [route.channel.name, message.kind, message.isNew]);
  expect(said).toContainEqual(["far", "follow", true]);
  expect(said).toContainEqual(["near", "here", undefined]);
});

test("a follower that loses a peer before it has its answers asks again", () => {
  const channel = channelTo("peer");
  const protocol = new KeptProtocol({ id: "me", channels: () => [channel] });
  protocol.peersChanged(0);
  const beat = { kind: "beat", topic, from: "sender", hops: 1, number: 0, latest: 0 };
  const route = { channel, peer: "peer" };
  protocol.receive({ message: { ...beat, intervalMs: 1_000, seeks: false }, route }, 0);
  protocol.subscribe(topic, new SubscriberView(10, () => {}), 1);
  protocol.drain();
  channel.peers.delete("peer");
  protocol.peersChanged(2);
  const said = protocol.drain().filter(({ message }) => message?.kind === "follow");
  expect(said.map(({ message }) => message.isNew)).toEqual([true]);
});

test("nothing more is sent to a follower that has left", () => {
  const channel = channelTo("follower");
  const protocol = new KeptProtocol({ id: "me", channels: () => [channel] });
  const cache = new TopicCache(topic, new CacheBudget({ keysMax: 10, bytesMax: 1_000_000 }));
  for (const sequence of [0, 1, 2]) {
    const value = { sequence, payload: new Uint8Array(30_000), fields: new Uint8Array(0) };
    cache.keep(`${sequence}`, value);
  }
  protocol.serve(topic, cache, 0);
  const follow = { kind: "follow", topic, from: "follower", hops: 0, isNew: true };
  const say = (number, leaseMs) => {
    protocol.receive(
      { message: { ...follow, number, leaseMs }, route: { channel, peer: "follower" } },
      1,
    );
    return protocol.drain().find(({ kind }) => kind === "tell");
  };
  const { messages } = say(0, 30_000);
  expect(messages.next().value.upTo).toBe(0);
  say(1, 0);
  expect(messages.next().done).toBe(true);
});

test("what is for one of several that are answered together goes to that one only", () => {
  const channel = { ...channelTo(), isShared: true, isBroadcastOnly: true };
  const protocol = new KeptProtocol({ id: "me", channels: () => [channel] });
  const cache = new TopicCache(topic, new CacheBudget({ keysMax: 10, bytesMax: 1_000 }));
  cache.keep("front", { sequence: 0, payload: new Uint8Array(1), fields: new Uint8Array(0) });
  protocol.serve(topic, cache, 0);
  const follow = { kind: "follow", topic, hops: 0, leaseMs: 30_000 };
  const say = (from, number, isNew, nowMs) => {
    const message = { ...follow, from, number, isNew };
    protocol.receive({ message, route: { channel, peer: from } }, nowMs);
  };
  say("a", 0, true, 1);
  protocol.drain();
  // It asks again, and has been sent everything already.
  say("a", 1, true, 2);
  say("b", 0, true, 2);
  protocol.wake(200);
  const tell = protocol.drain().find(({ kind }) => kind === "tell");
  expect(tell.route.peer).toBe("b");
  expect(tell.messages.next().value.to).toEqual(["b"]);
});

test("a new subscription is acknowledged once, even if a bridge's repeat has overtaken it", () => {
  const channel = channelTo("bridge");
  const protocol = new KeptProtocol({ id: "me", channels: () => [channel] });
  const cache = new TopicCache(topic, new CacheBudget({ keysMax: 10, bytesMax: 1_000 }));
  cache.keep("", { sequence: 3, payload: new Uint8Array(1), fields: new Uint8Array(0) });
  protocol.serve(topic, cache, 0);
  const follow = { kind: "follow", topic, from: "panel", hops: 1, leaseMs: 30_000 };
  const acknowledgementsOf = (number, isNew) => {
    const route = { channel, peer: "bridge" };
    protocol.receive({ message: { ...follow, number, isNew }, route }, 1);
    return protocol.drain().flatMap(({ message }) => (message?.kind === "here" ? message : []));
  };
  expect(acknowledgementsOf(7, false)).toEqual([]);
  expect(acknowledgementsOf(7, true)).toMatchObject([{ answers: [7], latest: 3 }]);
  expect(acknowledgementsOf(7, true)).toEqual([]);
  expect(acknowledgementsOf(6, true)).toEqual([]);
});

test("a sender of many topics tells each new subscriber its longer interval within a second", () => {
  const channel = channelTo("first", "second");
  const protocol = new KeptProtocol({ id: "me", channels: () => [channel] });
  const topics = Array.from({ length: 1_000 }, (_, index) => `dev.home.Door${index}.json`);
  const budget = new CacheBudget({ keysMax: 10, bytesMax: 1_000 });
  for (const each of topics) protocol.serve(each, new TopicCache(each, budget), 0);
  const intervalsAfter = (follow, nowMs) => {
    for (const each of topics) {
      const message = { kind: "follow", topic: each, hops: 0, leaseMs: 30_000, ...follow };
      protocol.receive({ message, route: { channel, peer: follow.from } }, nowMs);
    }
    protocol.wake(nowMs + 1_000);
    return protocol
      .drain()
      .filter(({ message, route }) => message?.kind === "beat" && route.peer === follow.from)
      .map(({ message }) => message.intervalMs);
  };
  const all = topics.map(() => 5_000);
  expect(intervalsAfter({ from: "first", number: 0, isNew: true }, 0)).toEqual(all);
  expect(intervalsAfter({ from: "second", number: 0, isNew: true }, 1_100)).toEqual(all);
  expect(intervalsAfter({ from: "second", number: 1, isNew: false }, 2_200)).toEqual([]);
});

test("a withdrawal announces no shorter interval than the wait for the next heartbeat", () => {
  const channel = channelTo("subscriber");
  const protocol = new KeptProtocol({ id: "me", channels: () => [channel] });
  const others = Array.from({ length: 999 }, (_, index) => `dev.home.Door${index}.json`);
  const budget = new CacheBudget({ keysMax: 10, bytesMax: 1_000 });
  const follow = { kind: "follow", from: "subscriber", hops: 0, number: 0, isNew: true };
  for (const each of [topic, ...others]) {
    protocol.serve(each, new TopicCache(each, budget), 0);
    const message = { ...follow, topic: each, leaseMs: each === topic ? 30_000 : 500 };
    protocol.receive({ message, route: { channel, peer: "subscriber" } }, 0);
  }
  // The first topic plans by all of them. The others then find that their leases have ended.
  protocol.wake(1_000);
  protocol.drain();
  protocol.announce(topic, { withdrawn: 0 }, 1_001);
  expect(protocol.drain().map(({ message }) => message.intervalMs)).toEqual([5_000]);
  protocol.wake(6_000);
  expect(protocol.drain().map(({ message }) => message.intervalMs)).toEqual([1_000]);
});

/** A plexus that keeps one value, and has these subscribers: [id, channel, neighbour, hops]. */
function followedBy(channels, subscribers, { keeps }) {
  const protocol = new KeptProtocol({ id: "me", channels: () => channels });
  const cache = new TopicCache(topic, new CacheBudget({ keysMax: 10, bytesMax: 1_000 }));
  cache.keep("front", { sequence: 0, payload: new Uint8Array(1), fields: new Uint8Array(0) });
  if (keeps) protocol.serve(topic, cache, 0, false);
  for (const [from, channel, peer, hops] of subscribers) {
    const follow = { kind: "follow", topic, from, hops, number: 0, leaseMs: 30_000, isNew: false };
    protocol.receive({ message: follow, route: { channel, peer } }, 0);
  }
  protocol.wake(500);
  protocol.drain();
  const sent = () => protocol.drain().map(({ route, message }) => [route.peer, message.to]);
  return { protocol, sent };
}

const broadcastChannel = () => ({ ...channelTo(), isShared: true, isBroadcastOnly: true });
const change = { kind: "told", topic, from: "sender", hops: 0, values: [], isPushed: true };

test("a change goes once to a broadcast channel, and elsewhere once for all behind a neighbour", () => {
  const [group, links] = [broadcastChannel(), channelTo("bridge", "c")];
  const subscribers = [
    ["a", group, "a", 0],
    ["b", group, "b", 0],
    ["behind a", group, "a", 1],
    ["also behind a", group, "a", 1],
    ["bridge", links, "bridge", 0],
    ["behind bridge", links, "bridge", 1],
    ["farther behind", links, "bridge", 2],
    ["c", links, "c", 0],
  ];
  const { protocol, sent } = followedBy([group, links], subscribers, { keeps: true });
  protocol.pushChanges(topic, -1, 500);
  expect(sent()).toEqual([
    [undefined, ["a", "b"]],
    ["a", ["behind a"]],
    ["a", ["also behind a"]],
    ["bridge", ["bridge"]],
    ["bridge", ["behind bridge", "farther behind"]],
    ["c", ["c"]],
  ]);
});

test("a bridge forwards a change once for each route to subscribers, unless it was a broadcast", () => {
  const [group, links] = [broadcastChannel(), channelTo("sender", "c")];
  const subscribers = [
    ["a", group, "a", 0],
    ["b", group, "b", 0],
    ["c", links, "c", 0],
  ];
  const { protocol, sent } = followedBy([group, links], subscribers, { keeps: false });
  const beat = { kind: "beat", topic, from: "other", hops: 0, number: 0, latest: -1 };
  protocol.receive({ message: beat, route: { channel: links, peer: "other" } }, 500);
  protocol.drain();
  const message = { ...change, to: ["me", "a", "b", "a", "c", "other", "unknown"] };
  protocol.receive({ message, route: { channel: links, peer: "sender" } }, 500);
  expect(sent()).toEqual([
    [undefined, ["a", "b"]],
    ["c", ["c"]],
  ]);
  protocol.receive({ message, route: { channel: group, peer: "sender" } }, 500);
  expect(sent()).toEqual([]);
});

test("only senders acknowledge the probe of a subscriber whose heartbeats are late", () => {
  const channel = channelTo("sender");
  const route = { channel, peer: "sender" };
  const view = new SubscriberView(10, () => {});
  const subscriber = new KeptProtocol({ id: "reader", channels: () => [channel] });
  subscriber.subscribe(topic, view, 0);
  subscriber.wake(10_000);
  const beat = { kind: "beat", topic, from: "sender", hops: 0, number: 0, latest: -1 };
  const late = { ...beat, intervalMs: 1_000, sentAtMs: view.wallClockMs() - 60_000 };
  subscriber.drain();
  subscriber.receive({ message: late, route }, 10_001);
  const { message } = subscriber.drain().find((output) => output.message?.kind === "follow");
  const probe = decodeKeptMessage(encodeKeptMessage({ ...message, from: "1".repeat(16) }));
  const acknowledgements = [true, false].map((keeps) => {
    const { protocol } = followedBy([channel], [], { keeps });
    protocol.receive({ message: probe, route }, 500);
    return protocol.drain().filter((output) => output.message?.kind === "here").length;
  });
  expect(acknowledgements).toEqual([1, 0]);
});

test("on a broadcast channel, a follow that waits for a value does not delay the others", () => {
  const channel = { ...channelTo("waiting", "other"), isShared: true, isBroadcastOnly: true };
  const preparing = new Set(["A"]);
  const isPreparing = (_topic, keys) => keys.some((key) => preparing.has(key));
  const protocol = new KeptProtocol({ id: "me", channels: () => [channel], isPreparing });
  const acknowledgedAt = (nowMs) => {
    protocol.wake(nowMs);
    return protocol.drain().flatMap(({ message }) => (message?.kind === "here" ? message.to : []));
  };
  protocol.peersChanged(0);
  for (const [from, key] of Object.entries({ waiting: "A", other: "B" })) {
    const follow = { kind: "follow", topic, from, hops: 0, number: 1, leaseMs: 30_000 };
    const message = { ...follow, isNew: true, keys: [key] };
    protocol.receive({ message, route: { channel, peer: from } }, 0);
  }
  expect(acknowledgedAt(1_000)).toEqual(["other"]);
  preparing.clear();
  protocol.serve(topic, new TopicCache(topic, new CacheBudget({ keysMax: 1, bytesMax: 1 })), 1_500);
  expect(acknowledgedAt(2_000)).toEqual(["waiting"]);
});
