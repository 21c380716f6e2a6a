/** Plexuses that connect a NATS server with another network. */
import { describe, expect, onTestFinished, test } from "vitest";
import { Subscriber, XPublisher, XSubscriber } from "zeromq";
import { NatsGanglion, type NatsOptions } from "../../../src/brokers/nats/index.ts";
import type { Incident } from "../../../src/core/incident.ts";
import { numbers } from "../../../src/testing/ganglion/fixtures.ts";
import { until } from "../../../src/testing/until.ts";
import type { NatsServer } from "../../support/nats-server.ts";
import { textNeuron } from "../../support/neurons.ts";
import { addressOf } from "../../support/pubsub-nodes.ts";
import { onMulticast } from "../../support/scenes/on-multicast.ts";
import { type Member, Scene } from "../../support/scenes/scene.ts";
import { bound, connect, Ends, received } from "../../support/zmtp/ends.ts";
import { startServer } from "./server.ts";

const { name: topic } = textNeuron();

/** Connects each member to the server. */
async function onNats(
  server: NatsServer,
  options: NatsOptions,
  ...members: readonly Member[]
): Promise<void> {
  for (const { plexus } of members) {
    const ganglion = new NatsGanglion({ servers: [server.address], ...options });
    plexus.infuse(ganglion);
    await ganglion.opened;
  }
}

/** Resolves when the server sends the text to each member. */
async function heardOnNats(...members: readonly Member[]): Promise<void> {
  for (const { plexus } of members) {
    const subscription = plexus.reactRaw(topic, () => {});
    await subscription.ready;
    subscription.unsubscribe();
  }
}

/** Connects every two members by pub/sub. */
async function onPubSub(scene: Scene, ...members: readonly Member[]): Promise<void> {
  const nodes = await Promise.all(members.map((member) => scene.node(member)));
  for (const listener of nodes) {
    for (const node of nodes) if (node !== listener) scene.listen(listener, node);
  }
  await scene.ready();
}

/** Records the numbers that each member hears from each member, in the order of arrival. */
class Conversation {
  readonly #members: readonly Member[];
  readonly #heard = new Map<string, number[]>();
  #count = 0;

  constructor(...members: readonly Member[]) {
    this.#members = members;
    for (const { name: listener, plexus, text } of members) {
      for (const { name } of members) this.#heard.set(`${listener} of ${name}`, []);
      plexus.react(text, (each) => {
        const [count, speaker] = each.split(" of ");
        this.#heard.get(`${listener} of ${speaker}`)?.push(Number(count));
      });
    }
  }

  /** Lets each member transmit `count` further numbers. Resolves when all have heard all of them. */
  async hold(count: number): Promise<void> {
    const start = this.#count;
    this.#count += count;
    for (let each = start; each < this.#count; each++) {
      for (const { name, plexus, text } of this.#members) {
        await plexus.transmit(text, `${each} of ${name}`);
      }
    }
    const total = this.#count * this.#heard.size;
    await until("all have heard all", () => [...this.#heard.values()].flat().length >= total);
  }

  /** The received numbers, and the expected ones: all numbers of each speaker, once and in order. */
  get heardAndSaid(): readonly [unknown, unknown] {
    const said = [...this.#heard.keys()].map((key) => [key, numbers(this.#count)]);
    return [Object.fromEntries(this.#heard), Object.fromEntries(said)];
  }
}

const lans = [
  ["TCP", onPubSub],
  ["multicast", (_: Scene, ...members: readonly Member[]) => onMulticast(...members)],
] as const;
const servers: readonly (readonly [string, NatsOptions])[] = [
  ["NATS", {}],
  ["a stream of NATS", { stream: { name: "BREWERY" } }],
];

describe.each(lans)("between %s", (_, onLan) => {
  describe.each(servers)("and %s", (__, options) => {
    test("a bridge forwards messages in both directions without decoding them", async () => {
      const server = await startServer({ jetstream: true });
      await using scene = new Scene();
      const [near, far] = [scene.stranger("near"), scene.stranger("far")];
      const bridge = await scene.bridge("bridge");
      const conversation = new Conversation(near, far);
      // A plexus becomes a bridge when it has two networks.
      await onNats(server, options, bridge, far);
      await onLan(scene, near, bridge);
      await heardOnNats(bridge, far);
      await conversation.hold(50);
      await scene.settle();
      const [heard, said] = conversation.heardAndSaid;
      expect(heard).toEqual(said);
      expect(bridge.text.codec).toMatchObject({ encoded: 0, decoded: 0 });
      expect(bridge.plexus.stats()).toMatchObject({ received: 100, sent: 100, dropped: {} });
    });

    test("with two parallel bridges, each message arrives once and in order, and does not circulate", async () => {
      const server = await startServer({ jetstream: true });
      await using scene = new Scene();
      const [near, far] = [scene.stranger("near"), scene.stranger("far")];
      // One of them has adapted the topic, the other one the whole namespace.
      const bridges = [await scene.bridge("one"), scene.stranger("other")] as const;
      await bridges[1].plexus.adapt("dev.>");
      const conversation = new Conversation(near, far);
      await onNats(server, options, far, ...bridges);
      await onLan(scene, near, ...bridges);
      await heardOnNats(far, ...bridges);
      await conversation.hold(200);
      await scene.settle();
      const all = [near, far, ...bridges];
      for (const { plexus, incidents } of all) {
        const reasons = Object.keys(plexus.stats().dropped);
        expect(reasons.filter((reason) => reason !== "duplicate")).toEqual([]);
        expect(incidents.filter(({ kind }) => kind !== "dropped")).toEqual([]);
      }
      const sentCount = all.reduce((sum, { plexus }) => sum + plexus.stats().sent, 0);
      // At most this often: from the near side to each bridge, and from each bridge to each side.
      expect(sentCount).toBeLessThanOrEqual(6 * 400);
      // One bridge is enough.
      const closed = bridges[0].plexus.close();
      await conversation.hold(200);
      await closed;
      const [heard, said] = conversation.heardAndSaid;
      expect(heard).toEqual(said);
    });
  });
});

/** libzmq sockets know neither ids nor plexo. */
describe("between a network without ids and NATS", () => {
  test("a bridge forwards messages in both directions: as two frames, and with an id", async () => {
    const server = await startServer();
    await using scene = new Scene();
    const ends = new Ends();
    onTestFinished(() => ends.close());
    const [bridge, far] = [await scene.bridge("bridge"), scene.stranger("far")];
    await onNats(server, {}, bridge, far);
    const node = await scene.node(bridge);
    const publisher = ends.keep(new XPublisher({ linger: 0 }));
    node.addPeer(await bound(publisher));
    const subscriber = ends.keep(new Subscriber({ linger: 0 }));
    const there = received(subscriber);
    connect(subscriber, addressOf(node));
    subscriber.subscribe(topic);
    await node.ready(topic, { receivers: 1 });
    const here: unknown[] = [];
    await far.plexus.react(far.text, (text, { id, source }) => {
      if (source !== undefined) here.push([text, id?.sequence]);
    }).ready;
    await heardOnNats(bridge);
    // The bridge has subscribed to the topic.
    expect((await publisher.receive()).join()).toBe(`\u0001${topic}`);
    // Without ids, equal messages are not treated as copies.
    const texts = ["1", "2", "2", "1"];
    for (const text of texts) {
      await far.plexus.transmit(far.text, text);
      await publisher.send([topic, text]);
    }
    for (const text of texts) expect(await there.take()).toEqual([topic, text]);
    await until("all have come", () => here.length >= texts.length);
    await scene.settle();
    expect(here).toEqual(texts.map((text, index) => [text, index]));
    expect(there.left).toEqual([]);
    expect(bridge.plexus.stats().dropped).toEqual({});
  });

  test("two bridges with a proxy that returns all messages: the storm is limited and reported", async () => {
    const server = await startServer();
    await using scene = new Scene();
    const ends = new Ends();
    onTestFinished(() => ends.close());
    const bridges = [await scene.bridge("one"), await scene.bridge("other")] as const;
    const far = scene.member("far");
    await onNats(server, {}, far, ...bridges);
    const [inlet, outlet] = [
      ends.keep(new XSubscriber({ linger: 0 })),
      ends.keep(new XPublisher({ linger: 0 })),
    ];
    const address = await bound(outlet);
    void pass(outlet, inlet);
    void pass(inlet, outlet);
    for (const bridge of bridges) {
      const node = await scene.node(bridge);
      connect(inlet, addressOf(node));
      node.addPeer(address);
      await node.ready(topic, { receivers: 1 });
    }
    await heardOnNats(far, ...bridges);
    await far.plexus.transmit(far.text, "ale");
    const pauses = (): readonly Incident[] =>
      bridges.flatMap(({ incidents }) =>
        incidents.filter(({ kind }) => kind === "forwarding-paused"),
      );
    await until("the storm is noticed", () => pauses().length > 0);
    expect(pauses()[0]).toMatchObject({ topic });
    expect(pauses()[0]?.message).toMatch(/nats:.*pubsub:|pubsub:.*nats:/);
    const stormCount = (): number =>
      bridges.reduce((sum, { plexus }) => sum + (plexus.stats().dropped.loop ?? 0), 0);
    expect(stormCount()).toBeGreaterThan(0);
  });
});

/** Half of a proxy: forwards the messages from one of its sockets to the other one. */
async function pass(from: XSubscriber | XPublisher, to: XSubscriber | XPublisher): Promise<void> {
  for await (const frames of from) {
    // The other socket may be closed by now.
    if (!to.closed) await to.send(frames).catch(() => {});
  }
}
