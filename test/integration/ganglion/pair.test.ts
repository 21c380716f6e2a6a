import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { afterEach, describe, expect, test } from "vitest";
import { stringCodec } from "../../../src/codec/string.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { PairGanglion, type PairOptions } from "../../../src/ganglion/pair/index.ts";
import { Plexus } from "../../../src/plexus/plexus.ts";
import { turn, until } from "../../../src/testing/until.ts";
import { TransportError, UsageError } from "../../../src/util/errors.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { outcomeOf } from "../../support/notebook.ts";
import { first, incidentsOf } from "../../support/pairs.ts";
import { needs } from "../../support/platform.ts";
import { Relay } from "../../support/relay.ts";
import { SocketFolder } from "../../support/socket-folder.ts";
import { readyOfOurs } from "../../support/zmtp/recorder.ts";

const loopback = { host: "127.0.0.1", port: 0 };
const Text = new Neuron("str", new Namespace("dev.plexo.test"), stringCodec);
const golden = new Map<string, string>(
  (
    JSON.parse(readFileSync(new URL("../../golden/wire-frames.json", import.meta.url), "utf8")) as {
      entries: { name: string; hex: string }[];
    }
  ).entries.map((entry) => [entry.name, entry.hex]),
);

const opened: { close(): unknown }[] = [];
afterEach(async () => {
  for (const each of opened.splice(0)) await each.close();
});

async function openPair(options: PairOptions): Promise<PairGanglion> {
  const pair = new PairGanglion(options);
  opened.push(pair);
  await pair.opened;
  return pair;
}

/** A bare socket that has written its greeting and READY, by default those of a peer that is not ours. */
class ForeignPeer {
  readonly socket: Socket;
  #received = Buffer.alloc(0);
  #look = (): void => {};

  constructor(socket: Socket, ready = golden.get("zmtp/PAIR/ready-from-pyplexo")) {
    this.socket = socket;
    socket.on("data", (chunk) => {
      this.#received = Buffer.concat([this.#received, chunk]);
      this.#look();
    });
    socket.on("error", () => {});
    socket.write(hex(golden.get("zmtp/PAIR/greeting-from-pyplexo")));
    socket.write(hex(ready));
    opened.push({ close: () => socket.destroy() });
  }

  static async to(pair: PairGanglion, ready?: string): Promise<ForeignPeer> {
    const socket = connect(pair.address);
    await once(socket, "connect");
    return new ForeignPeer(socket, ready);
  }

  /** Resolves with all that has come, once that is at least `byteCount` bytes. */
  received(byteCount: number): Promise<Buffer> {
    return new Promise((resolve) => {
      this.#look = () => {
        if (this.#received.length >= byteCount) resolve(this.#received);
      };
      this.#look();
    });
  }
}

function hex(text: string | undefined): Buffer {
  if (text === undefined) throw new Error("no such golden bytes");
  return Buffer.from(text, "hex");
}

const handshakeBytes = 64; // A greeting; READY follows, longer than a foreign one by X-Plexo.

describe("with foreign peers", () => {
  test("the bytes of a message are those of the original", async () => {
    const pair = await openPair({ bind: loopback });
    const peer = await ForeignPeer.to(pair);
    await pair.ready(Text);
    await pair.transmit(Text, "h\u00e9");
    const message = hex(golden.get("zmtp/PAIR/message-from-pyplexo"));
    const readyBytes = (await peer.received(handshakeBytes + 2))[handshakeBytes + 1] ?? 0;
    const messageAt = handshakeBytes + 2 + readyBytes;
    const received = await peer.received(messageAt + message.length);
    expect(received.subarray(messageAt).toString("hex")).toBe(message.toString("hex"));
  });

  test("a message of the original arrives", async () => {
    const pair = await openPair({ bind: loopback });
    const arrives = first(pair, Text);
    const peer = await ForeignPeer.to(pair);
    peer.socket.write(hex(golden.get("zmtp/PAIR/message-to-pyplexo")));
    expect(await arrives).toBe("from-raw-tcp");
  });

  test("no heartbeat is sent to a foreign peer", async () => {
    const pair = await openPair({ bind: loopback, heartbeat: { intervalMs: 5, timeoutMs: 50 } });
    const peer = await ForeignPeer.to(pair);
    await pair.ready(Text);
    // A silent plexo peer is given up by the same heartbeat. By then a PING would have been sent here, too.
    const control = await openPair({ bind: loopback, heartbeat: { intervalMs: 5, timeoutMs: 50 } });
    const givenUp = incidentsOf(control).next("connection-failed");
    await ForeignPeer.to(control, readyOfOurs);
    expect((await givenUp).message).toMatch(/nothing came from the peer/);
    const received = await peer.received(handshakeBytes + 2);
    expect(received.length).toBe(handshakeBytes + 2 + (received[handshakeBytes + 1] ?? 0));
  });

  test("bytes that are not an envelope are counted as malformed, and the next message arrives", async () => {
    const pair = await openPair({ bind: loopback });
    const incidents = incidentsOf(pair);
    const arrives = first(pair, Text);
    const peer = await ForeignPeer.to(pair);
    peer.socket.write(hex("0003010203"));
    peer.socket.write(hex("010161" + "000162"));
    peer.socket.write(hex(golden.get("zmtp/PAIR/message-to-pyplexo")));
    expect(await arrives).toBe("from-raw-tcp");
    expect(pair.stats().dropped.malformed).toBe(2);
    expect((await incidents.next("dropped")).reason).toBe("malformed");
  });
});

describe("the fate of messages", () => {
  test("a plexo peer that closes has confirmed all messages", async () => {
    const pair = await openPair({ bind: loopback });
    const peer = await openPair({ connect: pair.address });
    let count = 0;
    pair.react(Text, () => {
      count += 1;
    });
    for (let index = 0; index < 5_000; index++) await peer.transmit(Text, `${index}`);
    await peer.close();
    expect(count).toBe(5_000);
    expect(peer.stats().dropped).toEqual({});
    expect(pair.stats()).toMatchObject({ received: 5_000, dropped: {} });
  });

  test("messages that a plexo peer did not confirm before the connection broke are counted", async () => {
    const pair = await openPair({ bind: loopback });
    const relay = await Relay.open();
    opened.push(relay);
    relay.target = pair.address;
    const peer = await openPair({ connect: relay.address });
    await peer.ready(Text);
    const incidents = incidentsOf(peer);
    relay.stall();
    for (let index = 0; index < 7; index++) await peer.transmit(Text, `${index}`);
    const flushed = peer.flush().catch(String);
    relay.cut();
    expect(await flushed).toMatch(/TransportError: .* had confirmed 7 messages; some of them/);
    expect(await incidents.next("dropped")).toMatchObject({ reason: "unconfirmed", count: 7 });
    expect(peer.stats().dropped).toEqual({ unconfirmed: 7 });
  });

  test("a pair that closes does not confirm messages that it no longer takes", async () => {
    const pair = await openPair({ bind: loopback });
    const peer = await openPair({ connect: pair.address });
    let count = 0;
    pair.react(Text, () => {
      count += 1;
    });
    await peer.ready(Text);
    await peer.transmit(Text, "before");
    await peer.flush();
    const closed = pair.close();
    for (let index = 0; index < 100; index++) void peer.transmit(Text, "too late");
    await Promise.all([closed, peer.close()]);
    const lost = Object.values(peer.stats().dropped).reduce((sum, each) => sum + each, 0);
    expect(peer.stats().sent).toBe(count + lost);
  });

  test("a flush does not resolve if the peer closes before it has taken all", async () => {
    const pair = await openPair({ bind: loopback });
    const peer = await openPair({ connect: pair.address });
    incidentsOf(pair);
    incidentsOf(peer);
    pair.react(Text, () => new Promise(() => {}), { queue: { limit: 1 } });
    await peer.ready(Text);
    for (let index = 0; index < 7; index++) await peer.transmit(Text, `${index}`);
    const flushed = peer.flush().catch(String);
    await pair.close({ lingerMs: 10 });
    expect(await flushed).toMatch(/^TransportError/);
  });

  test("a peer that closes is no receiver any more, so that a plexus can choose another way", async () => {
    const pair = await openPair({ bind: loopback });
    const peer = await ForeignPeer.to(pair, readyOfOurs);
    await pair.ready(Text);
    // A PING whose context says that nothing more is taken.
    peer.socket.write(hex(`04170450494e470000${"01".padEnd(32, "0")}`));
    const ended = new AbortController();
    const outcome = (): Promise<unknown> => outcomeOf(pair.ready(Text, { signal: ended.signal }));
    while ((await outcome()) === "resolved") await turn();
    expect(await outcome()).toBe("pending");
    ended.abort();
  });

  test("messages that wait because a peer is slow go to the next one when it closes", async () => {
    needs("Unix-domain sockets");
    const gate = makeLatch();
    const got = { slow: 0, next: 0 };
    const folder = new SocketFolder();
    opened.push({ close: () => folder.remove() });
    // The buffers of such a socket are small, so that most messages wait in the pair.
    const address = folder.at("slow");
    const slow = await openPair({ bind: address });
    slow.react(
      Text,
      async () => {
        await gate.opened;
        got.slow += 1;
      },
      { queue: { limit: 1 } },
    );
    const sender = await openPair({ connect: address, retryMinMs: 5, retryMaxMs: 20 });
    incidentsOf(sender);
    await sender.ready(Text);
    const text = "x".repeat(10_000);
    let sent = 0;
    for (; sender.stats().queueDepth < 900; sent++) void sender.transmit(Text, text);
    const closed = slow.close();
    gate.open();
    await closed;

    const next = await openPair({ bind: address });
    next.react(Text, () => {
      got.next += 1;
    });
    await sender.flush();
    expect(got.next).toBeGreaterThan(800);
    const { unconfirmed = 0, ...others } = sender.stats().dropped;
    expect(others).toEqual({});
    expect(got.slow + unconfirmed + got.next).toBe(sent);
  });

  test("messages that were never written to a foreign peer are counted", async () => {
    const pair = await openPair({ bind: loopback, lingerMs: 50 });
    const mute = await ForeignPeer.to(pair);
    await pair.ready(Text);
    mute.socket.pause();
    const text = "x".repeat(100_000);
    let sent = 0;
    // What waits exceeds all that the buffers of the system may still take.
    for (; pair.stats().queueDepth < 150; sent++) await pair.transmit(Text, text);
    await pair.close();
    const { closed = 0, unconfirmed = 0 } = pair.stats().dropped;
    expect(unconfirmed).toBeGreaterThan(0);
    expect(closed + unconfirmed).toBeLessThan(sent);
  });

  test("a payload that cannot be decoded is reported with its sender, even in a plexus", async () => {
    const pair = await openPair({ bind: loopback });
    const plexus = new Plexus({ ganglia: [pair] });
    opened.push(plexus);
    const incidents = incidentsOf(plexus);
    plexus.react(Text, () => {});
    const peer = await openPair({ connect: pair.address });
    await peer.transmitRaw(Text, Uint8Array.of(0xff));
    expect(await incidents.next("dropped")).toMatchObject({
      reason: "undecodable",
      topic: Text.name,
      ganglion: pair.name,
      remote: expect.stringMatching(/^127\.0\.0\.1:\d+$/),
    });
  });

  test("only the message is lost if its topic is not UTF-8", async () => {
    const pair = await openPair({ bind: loopback });
    const arrives = first(pair, Text);
    const peer = await ForeignPeer.to(pair);
    const good = hex(golden.get("zmtp/PAIR/message-to-pyplexo"));
    const bad = Buffer.from(good);
    bad[bad.indexOf("dev.plexo")] = 0xff;
    peer.socket.write(bad);
    peer.socket.write(good);
    expect(await arrives).toBe("from-raw-tcp");
    expect(pair.stats().dropped).toEqual({ malformed: 1 });
  });

  test("messages wait for a peer, and go to it in order", async () => {
    const pair = await openPair({ bind: loopback });
    for (let index = 0; index < 10; index++) await pair.transmit(Text, `${index}`);
    expect(pair.stats().queueDepth).toBe(10);
    const peer = await openPair({ connect: pair.address });
    const texts: string[] = [];
    await new Promise<void>((resolve) => {
      peer.react(Text, (text) => {
        texts.push(text);
        if (texts.length === 10) resolve();
      });
    });
    expect(texts).toEqual(["0", "1", "2", "3", "4", "5", "6", "7", "8", "9"]);
  });

  test("block: a full queue makes the sender wait at most the time it gives", async () => {
    const pair = await openPair({ bind: loopback, queue: { limit: 1 }, lingerMs: 0 });
    await pair.transmit(Text, "has a place");
    await expect(pair.transmit(Text, "waits", { timeoutMs: 5 })).rejects.toThrow(TransportError);
    expect(pair.stats().dropped).toEqual({ "timed-out": 1 });
  });
});

describe("two links between two plexuses", () => {
  test("are one segment by themselves: each message goes over one, and arrives once", async () => {
    const far = [await openPair({ bind: loopback }), await openPair({ bind: loopback })];
    const left = new Plexus({ ganglia: far });
    const near = far.map(({ address }) => new PairGanglion({ connect: address }));
    const right = new Plexus({ ganglia: near });
    opened.push(left, right);
    await left.adapt(Text);
    let count = 0;
    right.react(Text, () => {
      count += 1;
    });
    await Promise.all([left.ready(Text, { receivers: 2 }), right.ready(Text, { receivers: 2 })]);
    expect(new Set(far.map(({ segment }) => segment)).size).toBe(1);
    for (let index = 0; index < 100; index++) await left.transmit(Text, `${index}`);
    await Promise.all(far.map((pair) => pair.flush()));
    expect(count).toBe(100);
    expect(left.stats()).toMatchObject({ sent: 100, dropped: {} });
    expect(right.stats()).toMatchObject({ received: 100, dropped: {} });
  });

  test("when one breaks, the other one carries on", async () => {
    const far = [await openPair({ bind: loopback }), await openPair({ bind: loopback })];
    const left = new Plexus({ ganglia: far });
    const near = far.map(({ address }) => new PairGanglion({ connect: address }));
    const right = new Plexus({ ganglia: near });
    opened.push(left, right);
    await Promise.all([left.ready(Text, { receivers: 2 }), right.ready(Text, { receivers: 2 })]);
    await near[0]?.close();
    const arrives = new Promise<string>((resolve) => {
      right.react(Text, resolve);
    });
    await left.ready(Text, { receivers: 1 });
    await left.transmit(Text, "by the other");
    expect(await arrives).toBe("by the other");
  });

  test("while one is broken no messages wait there, but it can later connect to another plexus", async () => {
    const far = [await openPair({ bind: loopback }), await openPair({ bind: loopback })];
    const left = new Plexus({ ganglia: far });
    const queue = { limit: 1, policy: "error" } as const;
    const near = far.map(({ address }) => new PairGanglion({ connect: address, queue }));
    const right = new Plexus({ ganglia: near });
    opened.push(left, right);
    const got: string[] = [];
    left.react(Text, (text) => void got.push(text));
    await right.ready(Text, { receivers: 2 });
    const incidents = incidentsOf(right);
    await far[0]?.close();
    await incidents.next("connection-failed");
    for (const text of ["1", "2", "3"]) await right.transmit(Text, text);
    await right.flush();
    expect(got).toEqual(["1", "2", "3"]);
    expect(right.stats()).toMatchObject({ sent: 3, dropped: {} });

    const other = new Plexus({ ganglia: [await openPair({ bind: far[0]?.address ?? loopback })] });
    opened.push(other);
    const arrives = first(other, Text);
    await right.ready(Text, { receivers: 2 });
    await right.transmit(Text, "for both");
    expect(await arrives).toBe("for both");
    await right.flush();
    expect(got).toEqual(["1", "2", "3", "for both"]);
  });

  test("messages sent while both are broken use the one that is back first", async () => {
    const far = [await openPair({ bind: loopback }), await openPair({ bind: loopback })];
    const left = new Plexus({ ganglia: far });
    const near = far.map(({ address }) => new PairGanglion({ connect: address }));
    const right = new Plexus({ ganglia: near });
    opened.push(left, right);
    await right.ready(Text, { receivers: 2 });
    await left.close();
    await until("both are broken", () => near.every(({ peerCount }) => peerCount === 0));
    await right.transmit(Text, "waits");

    const back = new Plexus({ ganglia: [await openPair({ bind: far[1]?.address ?? loopback })] });
    opened.push(back);
    expect(await first(back, Text)).toBe("waits");
  });
});

describe("opening and closing", () => {
  test("a port that is taken rejects `opened` with an error that names it", async () => {
    const pair = await openPair({ bind: loopback });
    const second = new PairGanglion({ bind: pair.address });
    await expect(second.opened).rejects.toThrow(/EADDRINUSE/);
    await second.close();
  });

  test("a pair that cannot be opened causes an incident if nobody awaits it", async () => {
    const pair = await openPair({ bind: loopback });
    const second = new PairGanglion({ bind: pair.address });
    const incidents = incidentsOf(second);
    const { message, cause } = await incidents.next("connection-failed");
    expect(message).toMatch(/^the ganglion cannot be opened: cannot listen at .*\(EADDRINUSE\)$/);
    expect(cause).toBeInstanceOf(TransportError);
    await expect(second.ready(Text)).rejects.toThrow(TransportError);
    await expect(second.transmit(Text, "")).rejects.toThrow(TransportError);
    await second.close();
  });

  test("`flush` rejects if messages wait and the pair cannot be opened", async () => {
    const pair = await openPair({ bind: loopback });
    const second = new PairGanglion({ bind: pair.address, lingerMs: 0 });
    incidentsOf(second);
    await second.transmit(Text, "in vain");
    await expect(second.flush()).rejects.toThrow(/EADDRINUSE/);
    await expect(second.flush()).rejects.toThrow(/EADDRINUSE/);
    await second.close();
  });

  test("the constructor refuses wrong options", () => {
    const somewhere = { connect: { host: "127.0.0.1", port: 1 } };
    for (const options of [
      { connect: { host: "", port: -1 } },
      { ...somewhere, messageBytesMax: Number.NaN },
      { ...somewhere, retryMinMs: -5 },
      { bind: loopback, retryMinMs: -5 },
      { ...somewhere, segment: "" },
      { ...somewhere, sendHighWaterBytes: 0 },
    ]) {
      expect(() => new PairGanglion(options)).toThrow(UsageError);
    }
  });

  test("a message beyond messageBytesMax is refused to its sender", async () => {
    const pair = await openPair({ bind: loopback, messageBytesMax: 1_000 });
    await expect(pair.transmit(Text, "x".repeat(1_000))).rejects.toThrow(UsageError);
  });

  test("a message beyond what the peer takes is refused to its sender", async () => {
    const listener = await openPair({ bind: loopback, messageBytesMax: 1_000 });
    const pair = await openPair({ connect: listener.address });
    await pair.ready(Text);
    await expect(pair.transmit(Text, "x".repeat(1_000))).rejects.toThrow(
      / accepts no more than 1000;/,
    );
  });

  test("who connects where nobody listens is told how to listen", async () => {
    const listener = await openPair({ bind: loopback });
    await listener.close();
    const pair = await openPair({ connect: listener.address });
    const { message } = await incidentsOf(pair).next("connection-failed");
    expect(message).toMatch(/nobody listens there .* add \?bind to its URL/);
  });

  test("a message too long for an envelope is refused to its sender with any messageBytesMax", async () => {
    const pair = await openPair({ bind: loopback, messageBytesMax: 2 ** 30 });
    const sent = pair.transmitRaw(Text, new Uint8Array(2 ** 29));
    await expect(sent).rejects.toThrow("payload of 536870912 bytes, at most 536870911 fit");
  });

  test("a payload that is sent without a copy arrives complete", async () => {
    const pair = await openPair({ bind: loopback });
    const peer = await openPair({ connect: pair.address });
    const text = "0123456789".repeat(100_001);
    const arrives = first(peer, Text);
    await pair.transmit(Text, text);
    expect((await arrives) === text).toBe(true);
  });

  test("the name of a bound pair has the port that the system chose", async () => {
    const pair = await openPair({ bind: loopback });
    expect(pair.name).toBe(`pair://127.0.0.1:${pair.address.port}?bind`);
  });

  test("it needs one address: to bind, or to connect to", () => {
    expect(() => new PairGanglion({})).toThrow(UsageError);
    expect(() => new PairGanglion({ bind: loopback, connect: loopback })).toThrow(UsageError);
  });
});
