/** What a node does for its subscribers: seen by subscribers that are bare ends of a connection. */

import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { stringCodec } from "../../../../src/codec/string.ts";
import { DuplicateWindowPool } from "../../../../src/core/impulse-id.ts";
import { Namespace } from "../../../../src/core/namespace.ts";
import { Neuron } from "../../../../src/core/neuron.ts";
import { topicBytesMax } from "../../../../src/core/topic.ts";
import { PauseGuard } from "../../../../src/ganglion/pauses/pause-guard.ts";
import { PubSubGanglion } from "../../../../src/ganglion/pubsub/index.ts";
import { Publisher } from "../../../../src/ganglion/pubsub/publisher.ts";
import { PubSubSynapse } from "../../../../src/ganglion/pubsub/synapse.ts";
import { byReferenceBytesMin } from "../../../../src/io/send-buffer.ts";
import { SubscriptionIndex } from "../../../../src/protocol/zmtp/subscription-index.ts";
import { turn, until } from "../../../../src/testing/until.ts";
import { BareSubscriber, plexo } from "../../../support/bare-subscriber.ts";
import { makeLatch, outcomeOf } from "../../../support/notebook.ts";
import { incidentsOf } from "../../../support/pairs.ts";
import { addressOf, anyPort, collect, PubSubNodes } from "../../../support/pubsub-nodes.ts";
import { Relay } from "../../../support/relay.ts";
import { WirePeer } from "../../../support/zmtp/endpoints.ts";
import { Ends } from "../../../support/zmtp/ends.ts";
import { greeting31 } from "../../../support/zmtp/recorder.ts";

const Text = new Neuron("str", new Namespace("dev.plexo.test"), stringCodec);

let nodes: PubSubNodes;
let ends: Ends;

beforeEach(() => {
  nodes = new PubSubNodes();
  ends = new Ends();
});

afterEach(async () => {
  vi.restoreAllMocks();
  ends.close();
  await nodes.close();
});

/** A bare socket, with what it sends first. */
async function wirePeer(publisher: PubSubGanglion, hex: string): Promise<WirePeer> {
  const peer = await WirePeer.connect(addressOf(publisher));
  nodes.keep({ close: () => peer.socket.destroy() });
  peer.send(hex);
  return peer;
}

function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

function sum(counts: Readonly<Record<string, number>>): number {
  return Object.values(counts).reduce((total, count) => total + count, 0);
}

describe("the messages of a publisher", () => {
  test.each([
    ["copied", 3],
    ["sent from where it is", byReferenceBytesMin],
  ])("have two frames, and for plexo one: a payload that is %s", async (_, byteCount) => {
    const publisher = await nodes.publisher();
    const foreign = await BareSubscriber.of(publisher, ends);
    const ours = await BareSubscriber.of(publisher, ends, { plexo });
    for (const each of [foreign, ours]) each.subscribe(Text.name);
    await publisher.ready(Text, { receivers: 2 });
    const payloads = ["x".repeat(byteCount), "y".repeat(byteCount)];
    for (const payload of payloads) await publisher.transmit(Text, payload);
    for (const payload of payloads) {
      expect(await foreign.nextMessage()).toEqual([Text.name, payload]);
      const frames = await ours.nextMessage();
      expect(frames.map((frame) => frame.slice(-byteCount))).toEqual([payload]);
    }
  });

  test("all go to a subscriber to everything", async () => {
    const publisher = await nodes.publisher();
    const subscriber = await BareSubscriber.of(publisher, ends);
    subscriber.subscribe("");
    await publisher.ready(Text);
    await publisher.transmit(Text, "text");
    await publisher.transmitRaw("dev.other", bytes("other"));
    expect(await subscriber.nextMessage()).toEqual([Text.name, "text"]);
    expect(await subscriber.nextMessage()).toEqual(["dev.other", "other"]);
  });

  test("each arrive once, even with several or repeated matching prefixes", async () => {
    const publisher = await nodes.publisher();
    const subscriber = await BareSubscriber.of(publisher, ends);
    subscriber.subscribe("dev", "dev.", "dev", Text.name);
    await publisher.ready(Text, { receivers: 1 });
    await publisher.transmit(Text, "once");
    subscriber.cancel("dev", "dev.", Text.name);
    await publisher.flush();
    expect(await subscriber.nextMessage()).toEqual([Text.name, "once"]);
    expect(await outcomeOf(publisher.ready(Text))).toBe("pending");
    expect(publisher.stats()).toMatchObject({ sent: 1, dropped: {} });
  });
});

describe("a message that nobody wants", () => {
  test("is counted, and reported in groups of 1, 1, 2, 4 …, the rest when a subscriber gets one", async () => {
    const publisher = await nodes.publisher();
    const incidents = incidentsOf(publisher);
    const told = (): unknown[] => incidents.of("dropped").map(({ count }) => count);
    for (let index = 0; index < 7; index++) await publisher.transmit(Text, `${index}`);
    expect([publisher.stats().dropped, told()]).toEqual([{ unclaimed: 7 }, [1, 1, 2]]);
    const subscriber = await BareSubscriber.of(publisher, ends);
    subscriber.subscribe(Text.name);
    await publisher.ready(Text);
    await publisher.transmit(Text, "wanted");
    expect(told()).toEqual([1, 1, 2, 3]);
    subscriber.cancel(Text.name);
    await publisher.flush();
    for (let index = 0; index < 3; index++) await publisher.transmit(Text, `${index}`);
    expect(told()).toEqual([1, 1, 2, 3, 1, 1]);
    await publisher.close();
    expect(told()).toEqual([1, 1, 2, 3, 1, 1, 1]);
    expect(publisher.stats()).toMatchObject({ sent: 11, dropped: { unclaimed: 10 } });
    expect(incidents.of("dropped")[6]).toMatchObject({ reason: "unclaimed", topic: Text.name });
  });

  test("is reported separately for each topic", async () => {
    const publisher = await nodes.publisher();
    const incidents = incidentsOf(publisher);
    for (const topic of ["dev.a", "dev.b", "dev.a", "dev.b"]) {
      await publisher.transmitRaw(topic, bytes(""));
    }
    expect(incidents.of("dropped").map(({ topic, count }) => [topic, count])).toEqual([
      ["dev.a", 1],
      ["dev.b", 1],
      ["dev.a", 1],
      ["dev.b", 1],
    ]);
  });
});

describe("sums", () => {
  test("messages that a plexo subscriber has not confirmed when its connection breaks are counted", async () => {
    const publisher = await nodes.publisher();
    const relay = nodes.keep(await Relay.open());
    relay.target = addressOf(publisher);
    const cutOff = nodes.keep(new PubSubGanglion({ peers: [relay.address], lingerMs: 0 }));
    incidentsOf(cutOff);
    const [before, staying] = [
      await collect(cutOff, Text),
      await collect(await nodes.listener([publisher]), Text),
    ];
    await publisher.transmit(Text, "confirmed");
    await publisher.flush();
    const incidents = incidentsOf(publisher);
    relay.stall();
    for (let index = 0; index < 7; index++) await publisher.transmit(Text, `${index}`);
    relay.target = undefined;
    relay.cut();
    expect(await incidents.next("dropped")).toMatchObject({ reason: "unconfirmed", count: 7 });
    await until("the other one has all", () => staying.values.length === 8);
    expect([before.values, publisher.stats().sent]).toEqual([["confirmed"], 16]);
    expect(publisher.stats().dropped).toEqual({ unconfirmed: 7 });
  });

  test("at close, the sent messages are the delivered and the dropped ones of all nodes", async () => {
    const sendQueue = { limit: 3, policy: "drop-newest" } as const;
    const publisher = await nodes.publisher({ queue: sendQueue, sendHighWaterBytes: 1_000 });
    const listeners = [];
    for (let count = 0; count < 4; count++) listeners.push(await nodes.listener([publisher]));
    for (const node of [publisher, ...listeners]) incidentsOf(node);
    const gate = makeLatch();
    const queue = { limit: 2, policy: "drop-oldest" } as const;
    for (const [index, listener] of listeners.entries()) {
      await listener.react(Text, () => (index === 0 ? gate.opened : undefined), { queue }).ready;
    }
    for (let index = 0; index < 2_000; index++) {
      void publisher.transmit(Text, `${index}`.repeat(4_000));
      if (index % 500 === 0) await publisher.flush();
      if (index === 1_000) await listeners[1]?.close();
    }
    const closed = [publisher, ...listeners].map((node) => node.close());
    gate.open();
    await Promise.all(closed);
    const { sent, dropped } = publisher.stats();
    const delivered = listeners.map((each) => each.stats().delivered).reduce((a, b) => a + b);
    const lost = [dropped, ...listeners.map((each) => each.stats().dropped)].map(sum);
    expect(delivered + lost.reduce((a, b) => a + b)).toBe(sent);
    expect(dropped["queue-full"]).toBeGreaterThan(0);
  });
});

describe("the limits of a subscriber", () => {
  test.each([
    ["subscription beyond subscriptionsMax", { subscriptionsMax: 2 }],
    ["byte beyond prefixBytesMax", { prefixBytesMax: 6 }],
  ])("one %s ends only the subscriber's connection", async (_, limit) => {
    const publisher = await nodes.publisher(limit);
    const incidents = incidentsOf(publisher);
    const [modest, greedy] = [
      await BareSubscriber.of(publisher, ends),
      await BareSubscriber.of(publisher, ends),
    ];
    for (const each of [modest, greedy]) each.subscribe("dev", "the");
    await publisher.ready("dev.a", { receivers: 2 });
    greedy.subscribe("one");
    expect((await incidents.next("connection-failed")).message).toContain("of one subscriber");
    await publisher.ready("dev.a", { receivers: 1 });
    await publisher.transmitRaw("dev.a", bytes("still here"));
    expect(await modest.nextMessage()).toEqual(["dev.a", "still here"]);
    expect(publisher.stats().sent).toBe(1);
  });

  test("a subscriber beyond subscribersMax is refused and reported", async () => {
    const publisher = await nodes.publisher({ subscribersMax: 1 });
    const incidents = incidentsOf(publisher);
    const first = await BareSubscriber.of(publisher, ends);
    const surplus = await wirePeer(publisher, "");
    await surplus.ended;
    expect((await incidents.next("connection-failed")).message).toContain("there are 1");
    first.subscribe("");
    await publisher.ready(Text);
  });

  test("a publisher knows the topics that subscribers react to, but not their patterns", async () => {
    class Asked extends PubSubGanglion {
      get wanted(): readonly string[] {
        return [...this.wantedByPeers()];
      }
    }
    const publisher = nodes.keep(new Asked({ bind: anyPort }));
    await publisher.opened;
    const listener = await nodes.listener([publisher]);
    listener.reactRaw("dev.plexo.>", () => {});
    await collect(listener, Text);
    expect(publisher.wanted).toEqual([Text.name]);
  });

  test("many subscriptions at once cause only one check for those who wait for subscribers", async () => {
    const publisher = await nodes.publisher();
    const ready = publisher.ready(Text);
    expect(await outcomeOf(ready)).toBe("pending");
    const match = vi.spyOn(SubscriptionIndex.prototype, "match");
    const subscriber = await BareSubscriber.of(publisher, ends);
    for (let count = 0; count < 2_000; count++) {
      subscriber.subscribe("dev");
      subscriber.cancel("dev");
    }
    subscriber.subscribe("dev");
    await ready;
    // Once for each chunk in which they come.
    expect(match.mock.calls.length).toBeLessThan(50);
  });
});

describe("a listener with very many subscriptions", { tags: "long" }, () => {
  test("connects and reconnects to publishers that accept so many", async () => {
    const limits = { subscriptionsMax: 100_000, prefixBytesMax: 32 * 1024 * 1024 };
    const publisher = await nodes.publisher(limits);
    const relay = nodes.keep(await Relay.open());
    const listener = nodes.keep(new PubSubGanglion({ peers: [relay.address], retryMaxMs: 100 }));
    const incidents = incidentsOf(listener);
    // More bytes than may wait once it is connected.
    const topics = Array.from({ length: 36_000 }, (_, index) =>
      `${index}`.padStart(topicBytesMax, "x"),
    );
    for (const topic of topics) listener.reactRaw(topic, () => {});
    await incidents.next("connection-failed");
    relay.target = addressOf(publisher);
    await publisher.ready(topics.at(-1) ?? "");
    relay.cut();
    await until("it has noticed", () => listener.peerCount === 0);
    await until("it is connected anew", () => listener.peerCount === 1);
    await listener.reactRaw("dev.a", () => {}).ready;
    await publisher.ready(topics.at(-1) ?? "");
    expect(
      incidents
        .of("connection-failed")
        .map(({ message }) => message)
        .join(),
    ).not.toContain("does not read");
  });
});

describe("10,000 topics", { tags: "long" }, () => {
  test("the receivers of a topic are searched only once after each change of subscriptions", async () => {
    const publisher = await nodes.publisher();
    const topics = Array.from({ length: 10_000 }, (_, index) => `dev.topic${index}`);
    const subscriber = await BareSubscriber.of(publisher, ends);
    subscriber.subscribe(...topics);
    await publisher.ready("dev.topic9999");
    // That topic also matches the earlier prefixes.
    await publisher.flush();
    const match = vi.spyOn(SubscriptionIndex.prototype, "match");
    const payload = bytes("");
    const publish = async (): Promise<number> => {
      match.mockClear();
      for (const topic of topics) await publisher.transmitRaw(topic, payload);
      return match.mock.calls.length;
    };
    expect([await publish(), await publish(), await publish()]).toEqual([10_000, 0, 0]);
    subscriber.cancel("dev.topic0");
    await publisher.flush();
    expect([await publish(), await publish()]).toEqual([10_000, 0]);
    // Asked for twice, and cancelled though it was not asked for, it is as before.
    subscriber.subscribe("dev.topic1");
    subscriber.cancel("dev.never");
    await publisher.flush();
    expect(await publish()).toBe(0);
    expect(publisher.stats().sent).toBe(60_000);
  });
});

describe("recipientsOf", () => {
  test("an unused topic does not keep a subscriber that has gone in memory", async () => {
    const owner = {
      name: "the owner of its synapses",
      repeatWindows: new DuplicateWindowPool(),
      report: () => {},
      subscribersChanged: () => {},
      linksChanged: () => {},
      malformed: () => {},
      failed: () => {},
      lost: () => {},
    };
    const queue = { limit: 1, policy: "drop-newest" } as const;
    const options = {
      queue,
      queueBytesMax: 1,
      queueBytesTotalMax: 1,
      limits: {},
    } as const;
    const pauses = new PauseGuard({ timeoutMs: () => 10_000, probe: async () => {} });
    const publisher = new Publisher(options, { ...owner, pauses });
    const address = await publisher.open(anyPort, { socketType: "PUB" });
    nodes.keep({ close: () => publisher.close(0, Promise.resolve()) });
    const [idle, used] = [
      new PubSubSynapse("dev.idle", undefined, owner),
      new PubSubSynapse("dev.used", undefined, owner),
    ];
    const subscriber = await BareSubscriber.of({ name: "a publisher", address }, ends);
    subscriber.subscribe("dev");
    await until("it is known", () => publisher.recipientsOf(idle).length === 1);
    subscriber.destroy();
    await until("it is gone", () => publisher.recipientsOf(used).length === 0);
    expect(idle.recipients).toBeUndefined();
    expect(publisher.recipientsOf(idle)).toEqual([]);
  });
});

describe("close", () => {
  test("does not wait for a connection without a completed handshake", async () => {
    const publisher = await nodes.publisher({ lingerMs: 1_000_000 });
    const peer = await wirePeer(publisher, greeting31);
    await peer.receive(64);
    await expect(publisher.close()).resolves.toBeUndefined();
    await peer.ended;
  });

  test("disconnects from its publishers even while it waits for a subscriber", async () => {
    const publisher = await nodes.publisher();
    const peers = [addressOf(publisher)];
    const node = await nodes.publisher({ peers, lingerMs: 1_000_000 });
    await collect(node, Text);
    const mute = await BareSubscriber.of(node, ends, { plexo });
    mute.subscribe("dev");
    await node.ready(Text);
    mute.pause();
    const closed = node.close();
    while ((await outcomeOf(publisher.ready(Text))) === "resolved") await turn();
    expect(await outcomeOf(closed)).toBe("pending");
    mute.resume();
    await closed;
  });
});
