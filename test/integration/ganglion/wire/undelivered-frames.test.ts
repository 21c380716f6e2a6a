/** Peers that end while a slow reactant keeps this end from taking all that they have sent. */
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { stringCodec } from "../../../../src/codec/string.ts";
import { Namespace } from "../../../../src/core/namespace.ts";
import { Neuron } from "../../../../src/core/neuron.ts";
import { PairGanglion, type TcpAddress } from "../../../../src/ganglion/pair/index.ts";
import { PubSubGanglion } from "../../../../src/ganglion/pubsub/index.ts";
import { UndeliveredFrames } from "../../../../src/ganglion/wire/undelivered-frames.ts";
import { Span } from "../../../../src/protocol/span.ts";
import { turn, until } from "../../../../src/testing/until.ts";
import type { Wait } from "../../../../src/util/waiting/wait.ts";
import { makeLatch } from "../../../support/notebook.ts";
import { incidentsOf } from "../../../support/pairs.ts";
import { WireListener } from "../../../support/zmtp/endpoints.ts";
import { greeting31 } from "../../../support/zmtp/recorder.ts";
import { envelope, published, ready } from "../../hostile/frames.ts";

const Text = new Neuron("str", new Namespace("dev.plexo.test"), stringCodec);
const quick = { retryMinMs: 1, retryMaxMs: 1 };

const kinds = {
  "a pair": {
    peerReady: ready("PAIR"),
    message: envelope,
    connect: (address, lingerMs) => new PairGanglion({ connect: address, ...quick, lingerMs }),
  },
  "a node that listens": {
    peerReady: ready("PUB"),
    message: published,
    connect: (address, lingerMs) => new PubSubGanglion({ peers: [address], ...quick, lingerMs }),
  },
} satisfies Record<string, Kind>;

interface Kind {
  readonly peerReady: string;
  readonly message: (topic: string, payload: string) => string;
  readonly connect: (address: TcpAddress, lingerMs: number) => PairGanglion | PubSubGanglion;
}

describe.each(Object.entries<Kind>(kinds))("%s", (_, { peerReady, message, connect }) => {
  let wire: WireListener;
  let node: PairGanglion | PubSubGanglion;

  beforeEach(() => {
    wire = new WireListener();
  });

  afterEach(async () => {
    await node.close();
    await wire.close();
  });

  /** The next peer sends numbers from `from` on, and ends. */
  async function peerSends(from: number, count: number): Promise<void> {
    const peer = await wire.peers.take();
    const texts = Array.from({ length: count }, (__, index) => `${from + index}`);
    peer.send(greeting31 + peerReady + texts.map((text) => message(Text.name, text)).join(""));
    peer.socket.end();
  }

  test("takes all messages of peers that have ended, in order, as soon as a slow reactant has room", async () => {
    node = connect(await wire.listen(), 0);
    const gate = makeLatch();
    const got: string[] = [];
    const slow = async (text: string): Promise<void> => {
      got.push(text);
      await gate.opened;
      await turn();
    };
    node.react(Text, slow, { queue: { limit: 2 } });
    await peerSends(0, 20);
    await peerSends(20, 20);
    const third = await wire.peers.take();
    third.send(greeting31 + peerReady + message(Text.name, "40"));
    await until("the third is connected", () => node.peerCount === 1);
    expect(node.stats()).toMatchObject({ received: 4, queueDepth: 3, dropped: {} });
    gate.open();
    await until("the last has come", () => got.length === 41);
    expect(got).toEqual(Array.from({ length: 41 }, (__, index) => `${index}`));
    expect(node.stats()).toMatchObject({ received: 41, delivered: 41, dropped: {} });
  });

  test("closes in time even if a reactant has no room, and counts the remaining messages", async () => {
    node = connect(await wire.listen(), 20);
    const incidents = incidentsOf(node);
    node.react(Text, () => new Promise(() => {}), { queue: { limit: 2 } });
    await peerSends(0, 20);
    await wire.peers.take();
    await node.close();
    expect(node.stats()).toMatchObject({ received: 20, delivered: 1, dropped: { closed: 19 } });
    expect(incidents.of("dropped").map(({ count = 1 }) => count)).toEqual([16, 3]);
  });
});

test("there is room for many messages, and the others are dropped completely and counted", async () => {
  const gate = makeLatch();
  const taken: string[] = [];
  const dropped: unknown[] = [];
  const link = (name: string) => ({
    name,
    deliverBuffered(body: Span, more: boolean): Wait {
      taken.push(`${name} ${body.byteCount}${more ? " more" : ""}`);
      return undefined;
    },
  });
  const undelivered = new UndeliveredFrames<ReturnType<typeof link>>((from, count) =>
    dropped.push([from.name, count]),
  );
  const [one, two] = [link("one"), link("two")];
  const add = (from: typeof one, byteCount: number, more: boolean): void =>
    undelivered.add({ link: from, body: Span.of(new Uint8Array(byteCount)), more }, gate.opened);
  add(one, 10_000_000, true);
  add(one, 10_000_000, true);
  add(one, 1, false);
  add(one, 2, false);
  add(two, 3, false);
  expect(dropped).toEqual([
    ["one", 1],
    ["one", 1],
  ]);
  gate.open();
  await undelivered.drained;
  expect(taken).toEqual(["one 10000000 more", "two 3"]);
});
