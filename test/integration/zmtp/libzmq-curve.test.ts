/**
 * CURVE with real libzmq sockets from npm's `zeromq`: which keys are accepted, and pub/sub with each
 * end in both roles.
 */
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { Pair, Publisher, Reply, Subscriber } from "zeromq";
import { stringCodec } from "../../../src/codec/string.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import {
  type Curve,
  type CurveOptions,
  curve,
  generateCurveKeys,
} from "../../../src/ganglion/curve/index.ts";
import {
  PairGanglion,
  type PairLimits,
  type StreamAddress,
} from "../../../src/ganglion/pair/index.ts";
import { until } from "../../../src/testing/until.ts";
import { first, incidentsOf } from "../../support/pairs.ts";
import { addressOf, PubSubNodes } from "../../support/pubsub-nodes.ts";
import { bound, connect, Ends, places, publishUntil, received } from "../../support/zmtp/ends.ts";
import { bytesOf, goldenFrame } from "../../support/zmtp/recorder.ts";

const Text = new Neuron("str", new Namespace("dev.plexo.test"), stringCodec);
// Without the head of the frame, which libzmq adds.
const messageHex = goldenFrame("zmtp/PAIR/message-to-pyplexo").slice(4);
const messageText = "from-raw-tcp";

const ourKeys = generateCurveKeys();
const libzmqKeys = generateCurveKeys();
const otherKeys = generateCurveKeys();

const asServer = {
  linger: 0,
  curveServer: true,
  curvePublicKey: libzmqKeys.publicKey,
  curveSecretKey: libzmqKeys.secretKey,
} as const;

const asClient = {
  linger: 0,
  reconnectInterval: 20,
  curveServerKey: ourKeys.publicKey,
  curvePublicKey: libzmqKeys.publicKey,
  curveSecretKey: libzmqKeys.secretKey,
} as const;

let ends: Ends;
let nodes: PubSubNodes;

beforeEach(() => {
  ends = new Ends();
  nodes = new PubSubNodes();
});

afterEach(async () => {
  await nodes.close();
  ends.close();
});

/** A configuration that accepts libzmq's key by default. */
function ours(options: Partial<CurveOptions> = {}): Promise<Curve> {
  const { publicKey } = libzmqKeys;
  return curve({ keys: ourKeys, clients: [publicKey], servers: { "*": publicKey }, ...options });
}

async function listening(options: PairLimits, bind: StreamAddress): Promise<PairGanglion> {
  const pair = nodes.keep(new PairGanglion({ bind, ...options }));
  await pair.opened;
  return pair;
}

function connecting(options: PairLimits, address: StreamAddress): PairGanglion {
  return nodes.keep(
    new PairGanglion({ connect: address, retryMinMs: 1, retryMaxMs: 20, lingerMs: 0, ...options }),
  );
}

const anyPort: StreamAddress = { host: "127.0.0.1", port: 0 };

/** The events of a socket's connections. A refusal has its status. */
function eventsOf(pair: Pair): Set<string> {
  const seen = new Set<string>();
  const watch = async (): Promise<void> => {
    for await (const event of pair.events) {
      const isRefusal = event.type === "handshake:error:auth";
      seen.add(isRefusal ? `${event.type} ${event.error.status}` : event.type);
    }
  };
  void watch();
  return seen;
}

describe.each(places)("pub/sub %s", (_, place) => {
  test("one node serves a SUB and listens to a PUB at the same time, as CURVE server and client", async () => {
    const pub = ends.keep(new Publisher(asServer));
    const peers = [await bound(pub, place(ends))];
    const node = await nodes.publisher({ bind: place(ends), peers, curve: await ours() });
    const sub = ends.keep(new Subscriber(asClient));
    const messages = received(sub);
    connect(sub, addressOf(node));
    sub.subscribe(Text.name);
    await node.ready(Text);
    await node.transmit(Text, "to the SUB");
    expect(await messages.take()).toEqual([Text.name, "to the SUB"]);
    const texts: string[] = [];
    node.react(Text, (text) => void texts.push(text));
    await publishUntil(pub, [Text.name, "from the PUB"], () => texts.length > 0);
    expect(texts[0]).toBe("from the PUB");
  });
});

describe("RFC 26, ERROR", () => {
  test("a libzmq client whose key is not allowed comes back, and is let in once it is", async () => {
    const stranger = await listening(
      { curve: await ours({ clients: [otherKeys.publicKey] }) },
      anyPort,
    );
    const incidents = incidentsOf(stranger);
    const client = ends.keep(new Pair(asClient));
    const events = eventsOf(client);
    connect(client, stranger.address);
    const { message } = await incidents.next("connection-failed", 2);
    expect(message).toContain(`its key ${libzmqKeys.publicKey} is not one of the clients`);
    expect(events).not.toContain("handshake");
    await stranger.close();
    const host = await listening({ curve: await ours() }, stranger.address);
    await host.ready(Text);
  });

  test("a libzmq server's refusal is understood, and plexo waits longer and longer between its attempts", async () => {
    const zap = ends.keep(new Reply({ linger: 0 }));
    await zap.bind("inproc://zeromq.zap.01");
    const asked: string[] = [];
    const refuseAll = async (): Promise<void> => {
      for await (const [version = "", id = "", , , , , key] of zap) {
        asked.push(key?.toString("hex") ?? "none");
        await zap.send([version, id, "400", "not on the list", "", ""]);
      }
    };
    void refuseAll();
    const server = ends.keep(new Pair({ ...asServer, zapDomain: "plexo" }));
    const pair = connecting({ curve: await ours() }, await bound(server));
    const incidents = incidentsOf(pair);
    const { message } = await incidents.next("connection-failed");
    expect(message).toContain(
      "the peer refused the connection: 400, it does not accept this end's key",
    );
    await until("it was asked again", () => asked.length >= 3);
    expect(new Set(asked).size).toBe(1);
    expect(incidents.of("connection-failed")).toHaveLength(1);
  });
});

describe("a client with a wrong server key", () => {
  test("is refused by plexo, which reports why", async () => {
    const pair = await listening({ curve: await ours() }, anyPort);
    const incidents = incidentsOf(pair);
    const client = ends.keep(new Pair({ ...asClient, curveServerKey: otherKeys.publicKey }));
    connect(client, pair.address);
    const { message } = await incidents.next("connection-failed");
    expect(message).toContain("HELLO cannot be decrypted: the client has the wrong public key");
  });

  test("is disconnected by libzmq, and reports once what that may mean", async () => {
    const server = ends.keep(new Pair(asServer));
    const events = eventsOf(server);
    const servers = { "*": otherKeys.publicKey };
    const pair = connecting({ curve: await ours({ servers }) }, await bound(server));
    const incidents = incidentsOf(pair);
    const { message } = await incidents.next("connection-failed");
    expect(message).toMatch(/before its WELCOME arrived: perhaps its public key is not the one/);
    await until("it has seen several", () => events.has("handshake:error:protocol"));
    expect(incidents.of("connection-failed")).toHaveLength(1);
  });
});

describe("an end without CURVE", () => {
  test("that connects to one with CURVE: both report the mechanisms", async () => {
    const bare = { linger: 0, reconnectInterval: 20 };
    const pair = await listening({ curve: await ours() }, anyPort);
    const incidents = incidentsOf(pair);
    connect(ends.keep(new Pair(bare)), pair.address);
    const { message } = await incidents.next("connection-failed");
    expect(message).toContain('the peer uses security mechanism "NULL", this end "CURVE"');
    const oneOfOurs = connecting({}, pair.address);
    const itsIncident = await incidentsOf(oneOfOurs).next("connection-failed");
    expect(itsIncident.message).toContain(
      'the peer uses security mechanism "CURVE", this end "NULL"',
    );
  });

  test("that listens: the connecting end reports the mechanisms", async () => {
    const server = ends.keep(new Pair({ linger: 0 }));
    const pair = connecting({ curve: await ours() }, await bound(server));
    const { message } = await incidentsOf(pair).next("connection-failed");
    expect(message).toContain('the peer uses security mechanism "NULL", this end "CURVE"');
  });
});

describe("serverIs: connector, for libzmq sockets in reversed roles", () => {
  test("the one that connects is the server", async () => {
    const server = ends.keep(new Pair({ ...asServer, reconnectInterval: 20 }));
    const pair = await listening({ curve: await ours({ serverIs: "connector" }) }, anyPort);
    connect(server, pair.address);
    await server.send(bytesOf(messageHex));
    expect(await first(pair, Text)).toBe(messageText);
  });

  test("the one that listens is the client", async () => {
    const client = ends.keep(new Pair(asClient));
    const reversed = await ours({ serverIs: "connector" });
    const pair = connecting({ curve: reversed }, await bound(client));
    await client.send(bytesOf(messageHex));
    expect(await first(pair, Text)).toBe(messageText);
  });
});
