/** Peers that are gone without notice: a cable is cut, or a host has stopped. */
// @module-tag long
// @module-tag node
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { Pair, Subscriber } from "zeromq";
import { formatUrl } from "../../../src/io/address.ts";
import { Relay } from "../../support/relay.ts";
import { envelope, ready, subscribe } from "./frames.ts";
import { listeners, Scene, Stage, Text } from "./scene.ts";

const heartbeat = { intervalMs: 30, timeoutMs: 150 };

let stage: Stage;
beforeEach(() => {
  stage = new Stage();
});
afterEach(() => stage.close());

test.each(listeners)(
  "%s and a plexo peer notice that the cable between them is cut, count the messages under way, and reconnect",
  async (_, kind, over) => {
    // A busy machine must not break the connections before and after the cut.
    const options = { heartbeat: { intervalMs: 100, timeoutMs: 2_000 } };
    const scene = await Scene.listening(stage, kind, over, options);
    const relay = stage.keep(await Relay.open(stage.place(over).path));
    relay.target = scene.address;
    const friend = await scene.friend(options, relay.address);
    await friend.exchange();
    await scene.victim.flush();
    relay.stall();
    for (let count = 0; count < 7; count++) await scene.victim.transmit(Text, scene.newText());
    expect((await friend.incidents.next("connection-failed")).message).toMatch(
      /nothing came from the peer for \d+ ms; the heartbeat timeout after a PING is 2000 ms$/,
    );
    const loss = await scene.incidents.next("dropped");
    expect(loss).toMatchObject({ reason: "unconfirmed", count: 7, remote: expect.any(String) });
    await friend.served();
    await friend.exchange();
    expect(scene.victim.stats().dropped).toEqual({ unconfirmed: 7 });
    expect(friend.node.stats().dropped).toEqual({});
  },
);

test.each([
  ["a pair", "pair", () => new Pair({ linger: 0, reconnectInterval: 10 })],
  ["a publisher", "pubsub", () => new Subscriber({ linger: 0, reconnectInterval: 10 })],
] as const)(
  "%s gives up a libzmq peer that is cut off while messages are sent to it, if foreign peers have heartbeats",
  async (_, kind, makePeer) => {
    const patient = { intervalMs: 100, timeoutMs: 2_000, foreignPeers: true };
    const scene = await Scene.listening(stage, kind, "tcp", { heartbeat: patient });
    const relay = stage.keep(await Relay.open());
    relay.target = scene.address;
    const peer = stage.keep(makePeer());
    if (peer instanceof Subscriber) peer.subscribe("");
    peer.connect(formatUrl("tcp", relay.address));
    await scene.victim.ready(Text);
    await scene.victim.transmit(Text, "before");
    expect(String((await peer.receive()).at(-1))).toContain("before");
    relay.stall();
    await scene.victim.transmit(Text, "under way");
    const { message } = await scene.incidents.next("connection-failed");
    expect(message).toMatch(/nothing came from the peer for \d+ ms/);
    // libzmq subscribes again only while the application is receiving.
    const received = peer.receive();
    relay.cut();
    await scene.victim.ready(Text);
    await scene.victim.transmit(Text, "after");
    expect(String((await received).at(-1))).toContain("after");
  },
);

describe("a peer that stops in the middle of a frame", () => {
  const half = (socketType: string): string => {
    const whole = socketType === "PAIR" ? envelope(Text.name, "text") : subscribe(Text.name);
    return whole.slice(0, 20);
  };

  test.each(listeners)(
    "is given up by the heartbeat of %s, if it is a plexo peer",
    async (_, kind, over) => {
      const scene = await Scene.listening(stage, kind, over, { heartbeat });
      const peer = await scene.inTraffic(ready(scene.socketType, "x.y"));
      peer.send(half(scene.socketType));
      await peer.ended;
      peer.socket.destroy();
      const { message } = await scene.incidents.next("connection-failed");
      expect(message).toMatch(/nothing came from the peer for \d+ ms/);
      await (await scene.friend()).exchange();
    },
  );

  test("gives up its seat at a pair to the next peer, even if no heartbeat checks it", async () => {
    const scene = await Scene.listening(stage, "pair");
    const peer = await scene.inTraffic();
    peer.send(half("PAIR"));
    await (await scene.friend()).exchange();
    await peer.ended;
    const lost = scene.incidents.of("connection-lost");
    expect(lost.map(({ message }) => message)).toEqual([
      expect.stringMatching(/^the peer at .+ was replaced by a new connection$/),
    ]);
    expect(scene.victim.stats().dropped).toEqual({});
  });

  test("delays no other subscriber of a publisher", async () => {
    const scene = await Scene.listening(stage, "pubsub");
    const peers = await Promise.all(Array.from({ length: 10 }, () => scene.inTraffic()));
    for (const peer of peers) peer.send(half("SUB"));
    const friend = await scene.friend();
    await expect(friend.exchange()).resolves.toBeUndefined();
  });
});

test.each(listeners)(
  "%s closes a connection that its peer has half closed",
  async (_, kind, over) => {
    const scene = await Scene.listening(stage, kind, over);
    const peer = await scene.inTraffic();
    peer.socket.end();
    await peer.closed;
    await (await scene.friend()).exchange();
    expect(scene.incidents.of("connection-failed")).toEqual([]);
  },
);
