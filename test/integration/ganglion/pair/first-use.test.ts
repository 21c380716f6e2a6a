/** What arrives at a pair whose program has done nothing with it yet. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { stringCodec } from "../../../../src/codec/string.ts";
import { Namespace } from "../../../../src/core/namespace.ts";
import { Neuron } from "../../../../src/core/neuron.ts";
import { PairGanglion } from "../../../../src/ganglion/pair/index.ts";
import { systemClock } from "../../../../src/io/clock.ts";
import { Plexus } from "../../../../src/plexus/plexus.ts";
import { until } from "../../../../src/testing/until.ts";
import { WirePeer } from "../../../support/zmtp/endpoints.ts";
import { greeting31, readyPair } from "../../../support/zmtp/recorder.ts";
import { command, compact, envelope, ping, ready } from "../../hostile/frames.ts";

const namespace = new Namespace("dev.plexo.test");
const Ale = new Neuron("Ale", namespace, stringCodec);
const Stout = new Neuron("Stout", namespace, stringCodec);

let pair: PairGanglion;
let peer: WirePeer;
let log: string[];
/** Timers of 1 s ring when a test says so, however slow the machine is. */
let seconds: (() => void)[];
const note = (text: string): void => void log.push(text);

beforeEach(async () => {
  log = [];
  seconds = [];
  const startTimer = systemClock.startTimer.bind(systemClock);
  vi.spyOn(systemClock, "startTimer").mockImplementation((delayMs, ring) => {
    if (delayMs !== 1_000) return startTimer(delayMs, ring);
    seconds.push(ring);
    return { cancel: () => {}, ref: () => {}, unref: () => {} };
  });
  pair = new PairGanglion({ bind: { host: "127.0.0.1", port: 0 }, lingerMs: 100 });
  await pair.opened;
  peer = await WirePeer.connect(pair.address);
  const messages = [envelope(Ale.name, "1"), envelope(Stout.name, "2"), envelope(Ale.name, "3")];
  // In one piece: when the answer is there, the messages have been looked at, too.
  peer.send(greeting31 + readyPair + ping() + messages.join(""));
  await until("the PING is answered", () => peer.rest.endsWith(command("PONG")));
});

afterEach(async () => {
  peer.socket.destroy();
  await pair.close();
  vi.restoreAllMocks();
});

test("waits for the first reactants", async () => {
  pair.react(Ale, note);
  pair.react(Stout, note);
  await until("all have come", () => log.length === 3);
  expect(log).toEqual(["1", "2", "3"]);
  expect(pair.stats()).toMatchObject({ received: 3, dropped: {} });
});

test("waits for the first reactants of the plexus around it", async () => {
  const plexus = new Plexus();
  plexus.infuse(pair);
  await Promise.resolve();
  plexus.react(Ale, note);
  plexus.react(Stout, note);
  await until("all have come", () => log.length === 3);
  expect(log).toEqual(["1", "2", "3"]);
  await plexus.close();
});

test("waits for a reactant that comes when the one before it is ready", async () => {
  const plexus = new Plexus({ ganglia: [pair] });
  await plexus.react(Ale, note).ready;
  await plexus.react(Stout, note).ready;
  await until("all have come", () => log.length === 3);
  expect(log).toEqual(["1", "2", "3"]);
  await plexus.close();
});

test("waits no longer once something is transmitted", async () => {
  pair.on("incident", () => {});
  await pair.transmit(Ale, "cheers");
  await until("all are counted", () => pair.stats().received === 3);
  expect(pair.stats().dropped).toEqual({ unclaimed: 3 });
});

test("waits for a second at most", async () => {
  pair.on("incident", () => {});
  expect(pair.stats().received).toBe(0);
  for (const ring of seconds) ring();
  await until("all are counted", () => pair.stats().received === 3);
  expect(pair.stats().dropped).toEqual({ unclaimed: 3 });
});

test("is dropped when its connection is gone", async () => {
  const other = new PairGanglion({ bind: { host: "127.0.0.1", port: 0 }, lingerMs: 100 });
  await other.opened;
  other.on("incident", () => {});
  const join = async (): Promise<WirePeer> => {
    const joined = await WirePeer.connect(other.address);
    joined.send(greeting31 + ready("PAIR", ".abc") + ping() + compact(Ale.name, "1"));
    await until("the PING is answered", () => joined.rest.includes(command("PONG")));
    return joined;
  };
  const first = await join();
  expect(other.stats().received).toBe(0);
  // The same peer once more: it gets its place back, and the first connection ends.
  const second = await join();
  await until("the first message is counted", () => other.stats().received === 1);
  expect(other.stats().dropped).toEqual({ unclaimed: 1 });
  for (const { socket } of [first, second]) socket.destroy();
  await other.close();
});

test("is counted, with its topic, if the peer leaves before", async () => {
  const topics: unknown[] = [];
  pair.on("incident", ({ topic }) => topics.push(topic));
  peer.socket.end();
  await until("all are counted", () => pair.stats().received === 3);
  expect(topics).toEqual([Ale.name, Stout.name, Ale.name]);
  expect(pair.stats().dropped).toEqual({ unclaimed: 3 });
});

test("is counted if the pair closes unused, like messages that arrive meanwhile", async () => {
  pair.on("incident", () => {});
  const over = pair.close({ lingerMs: 20_000 });
  await peer.ended;
  peer.send(envelope(Ale.name, "4"));
  peer.socket.end();
  await over;
  const { unclaimed = 0, closed = 0 } = pair.stats().dropped;
  expect(closed).toBeGreaterThan(0);
  expect([unclaimed + closed, pair.stats().received]).toEqual([4, 4]);
});

test("is dropped alone if its topic is malformed", async () => {
  const other = new PairGanglion({ bind: { host: "127.0.0.1", port: 0 }, lingerMs: 100 });
  await other.opened;
  other.on("incident", () => {});
  const hostile = await WirePeer.connect(other.address);
  hostile.send(greeting31 + readyPair + ping() + envelope("a..b", "") + envelope(Ale.name, "1"));
  await until("the PING is answered", () => hostile.rest.endsWith(command("PONG")));
  other.react(Ale, note);
  await until("the good one has come", () => log.length === 1);
  expect(other.stats()).toMatchObject({ dropped: { malformed: 1 } });
  hostile.socket.destroy();
  await other.close();
});
