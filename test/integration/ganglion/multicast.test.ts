import { createSocket } from "node:dgram";
import { once } from "node:events";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import os, { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { EpgmNode } from "../../../src/ganglion/epgm/node.ts";
import { ControlPlane } from "../../../src/ganglion/multicast/control-plane.ts";
import { MulticastGanglion } from "../../../src/ganglion/multicast/index.ts";
import { openGanglion } from "../../../src/plexus/open-ganglion.ts";
import { Plexus } from "../../../src/plexus/plexus.ts";
import { until } from "../../../src/testing/until.ts";
import {
  ClosedError,
  ConsensusError,
  TransportError,
  UsageError,
} from "../../../src/util/errors.ts";
import { incidentsAt, MulticastNodes } from "../../support/multicast-nodes.ts";
import { microtasks } from "../../support/notebook.ts";
import { has, loopbackName, needs } from "../../support/platform.ts";

const namespace = new Namespace("dev.plexo.test");
const Count = new Neuron("Count", namespace, jsonCodec<number>());

test("close with lingerMs 0 resolves under fake timers", async () => {
  const nodes = await MulticastNodes.create();
  const node = await nodes.open();
  onTestFinished(() => void vi.useRealTimers());
  vi.useFakeTimers();
  await expect(node.close({ lingerMs: 0 })).resolves.toBeUndefined();
});

describe("options", () => {
  test.each([
    [{ network: "10.0.0.0/8" }, /"10\.0\.0\.0\/8" is not a multicast network/],
    [{ heartbeatIntervalMs: 5 }, /heartbeatIntervalMs is 5; it must be .* from 10 to 3600000/],
    [{ messageBytesMax: 0 }, /messageBytesMax/],
    [{ queueBytesMax: 0 }, /queueBytesMax/],
    [{ segment: "" }, /segment/],
  ])("%j is refused at the call", (options, message) => {
    expect(() => new MulticastGanglion(options)).toThrow(UsageError);
    expect(() => new MulticastGanglion(options)).toThrow(message);
  });

  test("an unknown option is refused, with a suggestion", () => {
    const options = { netwrok: "239.255.0.0/16" } as object;
    expect(() => new MulticastGanglion(options)).toThrow(/netwrok.*network/);
  });
});

describe("a node that cannot open", () => {
  test.each([
    [
      { interface: "no-such", open: true },
      UsageError,
      /no interface "no-such" with an IPv4 address; there are/,
    ],
    [{ port: 70_000 }, UsageError, /port is 70000; give a whole number from 1 to 65535/],
    [{ groupKey: new Uint8Array(8) }, UsageError, /groupKey has 8 bytes; .* at least 32/],
  ])("%j: all calls that need the node report why", async (options, kind, message) => {
    const node = (await MulticastNodes.create()).make(options);
    const incidents = incidentsAt(node);
    await expect(node.opened).rejects.toBeInstanceOf(kind);
    await expect(node.opened).rejects.toThrow(message);
    await expect(node.transmit(Count, 1)).rejects.toThrow(message);
    await expect(node.flush()).rejects.toThrow(message);
    await expect(node.adapt(Count)).rejects.toThrow(message);
    await expect(node.ready(Count)).rejects.toThrow(message);
    await expect(node.react(Count, () => {}).ready).rejects.toThrow(message);
    expect(incidents).toEqual([]);
  });

  test("causes an incident if nobody waits for it", async () => {
    const node = (await MulticastNodes.create()).make({ interface: "no-such", open: true });
    const incidents = incidentsAt(node);
    await until("it is told", () => incidents.length > 0);
    expect(incidents[0]).toMatchObject({ kind: "connection-failed", ganglion: node.name });
    expect(incidents[0]?.message).toContain("no-such");
  });

  test("reports that another program occupies the port", async () => {
    const nodes = await MulticastNodes.create();
    const selfish = createSocket("udp4");
    onTestFinished(() => void selfish.close());
    selfish.bind(nodes.port, "0.0.0.0");
    await once(selfish, "listening");
    const node = nodes.make();
    await expect(node.opened).rejects.toBeInstanceOf(TransportError);
    await expect(node.opened).rejects.toThrow(
      has.Windows ? /EACCES/ : /another program .* exclusive use of this port.* another port/,
    );
  });
});

describe("flush", () => {
  test("rejects with the reason if the node cannot open, so that waiting messages will never be sent", async () => {
    const node = (await MulticastNodes.create()).make({ interface: "no-such", open: true });
    void node.transmit(Count, 1);
    await expect(node.flush()).rejects.toThrow(/no-such/);
    await expect(node.opened).rejects.toThrow(/no-such/);
  });

  test("rejects if the node closes while messages still wait for an address", async () => {
    const node = await (await MulticastNodes.create()).open();
    incidentsAt(node);
    void node.transmit(Count, 1);
    const flushed = node.flush().catch((cause: unknown) => cause);
    await node.close({ lingerMs: 0 });
    expect(await flushed).toBeInstanceOf(ClosedError);
    expect(node.stats().dropped).toEqual({ closed: 1 });
  });

  test("rejects if the host has lost the address that messages were sent from", async () => {
    const nodes = await MulticastNodes.create();
    const [sender, receiver] = [await nodes.open(), await nodes.open()];
    await sender.transmit(Count, 1);
    await sender.flush();
    const list = vi.spyOn(os, "networkInterfaces").mockReturnValue({});
    syncBuiltinESMExports();
    onTestFinished(() => {
      list.mockRestore();
      syncBuiltinESMExports();
    });
    await expect(sender.flush()).rejects.toThrow(/no longer has the address 127\.0\.0\.1/);
    // It has sent nothing.
    await receiver.flush();
  });
});

test("the trace of a message reaches the other nodes if all read the compact form", async () => {
  const nodes = await MulticastNodes.create();
  const [sender, receiver] = [await nodes.open(), await nodes.open()];
  await nodes.meet(sender, receiver);
  const trace = { traceparent: "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01" };
  const plexus = new Plexus({ ganglia: [sender], traceContext: () => trace });
  const got: unknown[] = [];
  await receiver.react(Count, (count, impulse) => void got.push([count, impulse.trace])).ready;
  await plexus.ready(Count, { receivers: 1 });
  await plexus.transmit(Count, 7);
  await until("it has come", () => got.length > 0);
  expect(got).toEqual([[7, trace]]);
});

test("a kept value brings its metadata to a node that its sender has not discovered yet", async () => {
  const Level = new Neuron("Level", namespace, jsonCodec<number>(), { keep: true });
  const nodes = await MulticastNodes.create();
  const [sender, receiver] = [await nodes.open(), await nodes.open()];
  const plexus = new Plexus({ ganglia: [sender], timestamps: true });
  onTestFinished(() => plexus.close());
  const got: unknown[] = [];
  await receiver.react(Level, (_, { sentAt, version }) => void got.push({ sentAt, version })).ready;
  await plexus.ready(Level, { receivers: 1 });
  vi.spyOn(ControlPlane.prototype, "isAlone", "get").mockReturnValue(true);
  vi.spyOn(ControlPlane.prototype, "isCompact", "get").mockReturnValue(false);
  onTestFinished(() => void vi.restoreAllMocks());
  await plexus.transmit(Level, 7);
  await until("it has come", () => got.length > 0);
  expect(got).toEqual([{ sentAt: expect.any(Date), version: expect.any(Number) }]);
});

describe("the view of the network", () => {
  test("two nodes hear each other and hold the same addresses, and a watcher is called", async () => {
    const nodes = await MulticastNodes.create();
    const [one, other] = [await nodes.open(), await nodes.open()];
    let changes = 0;
    const stopWatching = one.watch(() => {
      changes += 1;
    });
    await nodes.meet(one, other);
    await other.adapt(Count);
    await until("both have the address", () => one.assignments.length === 1);
    expect(one.assignments).toEqual(other.assignments);
    expect(one.assignments[0]).toMatchObject({ topic: Count.name, epoch: 0n, pyplexo: false });
    expect(one.assignments[0]?.address).toMatch(/^239\.255\.\d+\.\d+$/);
    expect(one.peers[0]).toMatchObject({ pyplexo: false, voter: true, heartbeatIntervalMs: 1_000 });
    expect(changes).toBeGreaterThan(0);
    stopWatching();
    changes = 0;
    await other.close();
    await until("it is known to have gone", () => one.peers.length === 0);
    expect(changes).toBe(0);
  });

  test("a watcher that throws affects nothing else, and is reported", async () => {
    const node = (await MulticastNodes.create()).make();
    const incidents = incidentsAt(node);
    const cause = new Error("no screen");
    node.watch(() => {
      throw cause;
    });
    await node.react(Count, () => {}).ready;
    await until("it is told", () => incidents.length > 0);
    expect(incidents[0]).toMatchObject({ kind: "reactant-failed", cause });
  });

  test("a program that is busy before it has heard anybody still waits for its listeners", async () => {
    const nodes = await MulticastNodes.create();
    const receiver = await nodes.open();
    const got: number[] = [];
    // By a pattern: it learns the type's address from the sender.
    const all = receiver.reactRaw(`${namespace.path}.*.json`, (bytes) => void got.push(...bytes));
    await all.ready;
    const sender = await nodes.open();
    const busyUntilMs = performance.now() + 300;
    while (performance.now() < busyUntilMs);
    await sender.transmitRaw(Count, Uint8Array.of(7));
    await until("it has arrived", () => got.length > 0);
    expect(got).toEqual([7]);
  });

  test("50 types used at once get different addresses", async () => {
    const nodes = await MulticastNodes.create();
    const [sender, receiver] = [await nodes.open(), await nodes.open()];
    await nodes.meet(sender, receiver);
    const topics = Array.from({ length: 50 }, (_, index) => `${namespace.path}.T${index}.json`);
    const got = new Set<string>();
    const reacting = topics.map((topic) => receiver.reactRaw(topic, () => void got.add(topic)));
    await Promise.all(reacting.map(({ ready }) => ready));
    await Promise.all(topics.map((topic) => sender.transmitRaw(topic, Uint8Array.of(1))));
    await until("each has arrived", () => got.size === topics.length);
    const addresses = sender.assignments.map(({ address }) => address);
    expect(new Set(addresses).size).toBe(topics.length);
  });
});

describe("adapt", () => {
  test("resolves when the type has an address", async () => {
    const node = await (await MulticastNodes.create()).open();
    await node.adapt(Count);
    expect(node.assignments.map(({ topic }) => topic)).toEqual([Count.name]);
  });

  test("rejects if there is no agreement in time", async () => {
    const node = (await MulticastNodes.create()).make({ sendTimeoutMs: 1 });
    await expect(node.adapt(Count)).rejects.toBeInstanceOf(ConsensusError);
    await expect(node.adapt(Count)).rejects.toThrow(/no address was agreed on for .*Count.* 1 ms/);
  });

  test("ends with its signal, and with the node", async () => {
    const node = (await MulticastNodes.create()).make();
    const controller = new AbortController();
    const why = new Error("no longer wanted");
    const aborted = node.adapt(Count, { signal: controller.signal });
    controller.abort(why);
    await expect(aborted).rejects.toBe(why);
    const [closed] = await Promise.allSettled([node.adapt(Count), node.close()]);
    expect(closed).toMatchObject({ reason: expect.any(ClosedError) as unknown });
  });

  test("ends with a signal of another class, such as a polyfill's", async () => {
    const node = (await MulticastNodes.create()).make();
    const signal = new OtherSignal();
    const why = new Error("no longer wanted");
    const aborted = node.adapt(Count, { signal });
    await microtasks();
    signal.abort(why);
    await expect(aborted).rejects.toBe(why);
  });
});

describe("ready", () => {
  test("rejects its promise instead of throwing", async () => {
    const node = (await MulticastNodes.create()).make({ ignored: [Count] });
    for (const target of ["a..b", Count, 7 as unknown as string]) {
      await expect(node.ready(target)).rejects.toBeInstanceOf(UsageError);
    }
  });

  test("also counts listeners to a pattern", async () => {
    const nodes = await MulticastNodes.create();
    const [sender, receiver] = [await nodes.open(), await nodes.open()];
    await receiver.reactRaw("dev.plexo.>", () => {}).ready;
    await sender.ready(Count, { receivers: 1 });
    await receiver.close();
    let isReady = false;
    void sender.ready(Count, { receivers: 1 }).then(
      () => {
        isReady = true;
      },
      () => {},
    );
    await until("it is known to have gone", () => sender.peers.length === 0);
    expect(isReady).toBe(false);
  });
});

test("who sends what nobody listens to is told, once, and what others listen to", async () => {
  const nodes = await MulticastNodes.create();
  const [sender, receiver] = [await nodes.open(), await nodes.open()];
  await nodes.meet(sender, receiver);
  const incidents = incidentsAt(sender);
  await receiver.react(Count, () => {}).ready;
  await sender.transmit(Count, 1);
  const Cuont = new Neuron("Cuont", namespace, jsonCodec<number>());
  for (const count of [1, 2]) await sender.transmit(Cuont, count);
  await until("it is told", () => incidents.length > 0);
  expect(incidents).toMatchObject([{ kind: "nobody-listens", topic: Cuont.name }]);
  expect(incidents[0]?.message).toContain(`but a subscriber reacts to ${Count.name}`);
});

test("a subscription is ready with nobody else there, however soon its group is joined", async () => {
  const node = await (await MulticastNodes.create()).open();
  const neurons = ["One", "Two", "Three"].map((type) => new Neuron(type, namespace, jsonCodec()));
  await Promise.all(neurons.map((neuron) => node.adapt(neuron)));
  for (const neuron of neurons) await node.react(neuron, () => {}).ready;
  expect(node.peers).toEqual([]);
});

describe("queueBytesMax", () => {
  test("limits the messages that wait to be sent", async () => {
    const queue = { policy: "drop-newest" } as const;
    const node = (await MulticastNodes.create()).make({ queue, queueBytesMax: 2 });
    for (const count of [1, 2, 3]) await node.transmit(Count, count);
    expect(node.stats()).toMatchObject({ queueDepth: 2, dropped: { "queue-full": 1 } });
  });

  test("limits the messages that wait for a slow reactant", async () => {
    const nodes = await MulticastNodes.create();
    const [sender, receiver] = [await nodes.open(), await nodes.open({ queueBytesMax: 2 })];
    const stuck = new Promise<void>(() => {});
    await receiver.react(Count, () => stuck, { queue: { limit: 1 } }).ready;
    await sender.ready(Count, { receivers: 1 });
    // The reactant has the first, its queue the second, and the third waits for a place there.
    for (const count of [1, 2, 3, 4, 5, 6]) await sender.transmit(Count, count);
    await until("one is dropped", () => receiver.stats().dropped["queue-full"] === 1);
    expect(receiver.stats().queueDepth).toBe(4);
  });
});

describe("close", () => {
  test("first sends the messages that wait for an address", async () => {
    const nodes = await MulticastNodes.create();
    const receiver = await nodes.open();
    const got: number[] = [];
    await receiver.react(Count, (count) => void got.push(count)).ready;
    const sender = nodes.make();
    const sent = [1, 2, 3].map((count) => sender.transmit(Count, count));
    await sender.close();
    await Promise.all(sent);
    await until("all have arrived", () => got.length === 3);
    expect(sender.stats()).toMatchObject({ sent: 3, dropped: {} });
  });

  test("without linger time, messages that wait for an address are dropped, counted and reported", async () => {
    const node = (await MulticastNodes.create()).make();
    const incidents = incidentsAt(node);
    await node.transmit(Count, 1);
    await node.close({ lingerMs: 0 });
    expect(node.stats().dropped).toEqual({ closed: 1 });
    expect(incidents).toMatchObject([{ kind: "dropped", reason: "closed", topic: Count.name }]);
  });

  test("a node without listeners does not wait", async () => {
    const node = await (await MulticastNodes.create()).open({ graceMs: 600_000 });
    await node.react(Count, () => {}).ready;
    await node.transmit(Count, 1);
    await expect(node.close()).resolves.toBeUndefined();
  });
});

test("after unref nothing keeps the process alive, not even later sockets; after ref the sockets do", async () => {
  const nodes = await MulticastNodes.create();
  await until("those of other tests are gone", () => socketCount() === 0);
  const node = nodes.make();
  node.unref();
  await node.opened;
  await node.react(Count, () => {}).ready;
  await node.transmit(Count, 1);
  await node.adapt(new Neuron("Other", namespace, jsonCodec<number>()));
  await until("none is being opened any more", () => node.isDrained && socketCount() === 0);
  node.ref();
  expect(socketCount()).toBeGreaterThan(0);
});

function socketCount(): number {
  return process.getActiveResourcesInfo().filter((kind) => kind === "UDPWrap").length;
}

describe("messages of others", () => {
  test.each([
    [
      "a control message that is none",
      0,
      ["dev.plexo.PlexoHeartbeat.capnp", "x"],
      /PlexoHeartbeat/,
    ],
    [
      "of one frame",
      0,
      ["dev.plexo.PlexoHeartbeat.capnp"],
      /a control message of 1 frames instead of 2/,
    ],
    [
      "of another topic",
      0,
      ["a.B.json", "x"],
      /another topic among those of dev\.plexo\.PlexoHeart/,
    ],
  ])("%s is counted and reported", async (_, offset, frames, message) => {
    needs("sockets bound to a group");
    const nodes = await MulticastNodes.create();
    const node = await nodes.open();
    const incidents = incidentsAt(node);
    const stranger = await EpgmNode.open({ port: nodes.port, interface: "127.0.0.1", graceMs: 0 });
    onTestFinished(() => stranger.close());
    const channel = await stranger.join(`239.255.0.${offset}`);
    await channel.send(frames.map((frame) => new TextEncoder().encode(frame)));
    await until("it is told", () => incidents.length > 0);
    expect(incidents[0]).toMatchObject({ kind: "dropped", reason: "malformed" });
    expect(incidents[0]?.message).toMatch(message);
    expect(node.stats().dropped).toEqual({ malformed: 1 });
  });

  test("a datagram that is not a valid packet is counted and reported", async () => {
    needs("sockets bound to a group");
    const nodes = await MulticastNodes.create();
    const node = await nodes.open();
    const incidents = incidentsAt(node);
    const socket = createSocket("udp4");
    onTestFinished(() => void socket.close());
    socket.bind(0, "127.0.0.1");
    await once(socket, "listening");
    socket.setMulticastInterface("127.0.0.1");
    socket.send("no packet", nodes.port, "239.255.0.0");
    await until("it is told", () => incidents.length > 0);
    expect(incidents[0]?.message).toMatch(/a datagram is not an EPGM packet: short/);
    expect(node.stats().dropped).toEqual({ malformed: 1 });
  });
});

describe("a group key", () => {
  const groupKey = new Uint8Array(32).fill(7);

  test("nodes with the key can talk; nodes without it, or with another one, hear nothing, and report that", async () => {
    const nodes = await MulticastNodes.create();
    const [sender, receiver] = [nodes.make({ groupKey }), nodes.make({ groupKey })];
    const without = nodes.make();
    const wrong = nodes.make({ groupKey: new Uint8Array(32).fill(8) });
    // Before they open: what strangers send at once is told at once, and then for long no more.
    const [ofWithout, ofWrong, ofSender] = [without, wrong, sender].map(incidentsAt);
    await Promise.all([sender, receiver, without, wrong].map(({ opened }) => opened));
    await nodes.meet(sender, receiver);
    const got: string[] = [];
    for (const [name, node] of Object.entries({ receiver, without, wrong })) {
      await node.react(Count, (count) => void got.push(`${name} ${count}`)).ready;
    }
    await sender.ready(Count, { receivers: 1 });
    await sender.transmit(Count, 1);
    await until("it has arrived", () => got.length > 0);
    await until("all are told", () => [ofWithout, ofWrong, ofSender].every((each) => each?.length));
    expect(got).toEqual(["receiver 1"]);
    expect([sender, without, wrong].map(({ peers }) => peers.length)).toEqual([1, 0, 0]);
    expect(without.stats().dropped.malformed).toBeGreaterThan(0);
    expect(wrong.stats().dropped.malformed).toBeGreaterThan(0);
    expect(ofWithout?.[0]?.message).toMatch(/encrypted with a group key, and this node has none/);
    expect(ofWrong?.some(({ message }) => /not encrypted with this node's/.test(message))).toBe(
      true,
    );
    expect(ofSender?.some(({ message }) => /is not encrypted, though/.test(message))).toBe(true);
  });
});

describe("openGanglion", () => {
  test("takes all options from the URL, and the key from the file named there", async () => {
    const folder = mkdtempSync(join(tmpdir(), "plexo-key-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, "group.key");
    writeFileSync(file, "07".repeat(32), { mode: 0o600 });
    const nodes = await MulticastNodes.create();
    const place = `multicast://239.255.0.0/16:${nodes.port}`;
    const url = `${place}?interface=127.0.0.1&key=${file}&segment=cellar`;
    await using sender = await openGanglion(url, { graceMs: 50, lingerMs: 100 });
    const receiver = await nodes.open({ groupKey: new Uint8Array(32).fill(7) });
    expect(sender.segment).toBe("cellar");
    expect(decodeURIComponent(sender.name)).toContain(`${place}?interface=${loopbackName}`);
    const got: number[] = [];
    await receiver.react(Count, (count) => void got.push(count)).ready;
    await sender.ready(Count, { receivers: 1 });
    await sender.transmit(Count, 1);
    await until("it has arrived", () => got.length === 1);
    if (!has["POSIX file permissions"]) return;
    chmodSync(file, 0o644);
    await expect(openGanglion(url)).rejects.toThrow(/other users can access the key file/);
  });

  test.each([
    ["multicast://239.0.0.0", {}, /239\.0\.0\.0 is not a network with a prefix/],
    ["multicast://10.0.0.0/8", {}, /"10\.0\.0\.0\/8" is not a multicast network/],
    ["multicast://?open&interface=no-such", {}, /no interface "no-such"/],
    ["multicast://", { bitsPerSecnd: 1 }, /bitsPerSecnd.*bitsPerSecond/],
    ["multicast://", { port: 1 }, /port/],
  ])("%s with %j is refused", async (url, given, message) => {
    // As from JavaScript.
    const options: object = given;
    await expect(openGanglion(url, options)).rejects.toBeInstanceOf(UsageError);
    await expect(openGanglion(url, options)).rejects.toThrow(message);
  });
});

/** Has all members of an AbortSignal, but is none to Node. */
class OtherSignal extends EventTarget implements AbortSignal {
  aborted = false;
  reason: unknown;
  onabort = null;

  throwIfAborted(): void {
    if (this.aborted) throw this.reason;
  }

  abort(reason: unknown): void {
    this.aborted = true;
    this.reason = reason;
    this.dispatchEvent(new Event("abort"));
  }
}
