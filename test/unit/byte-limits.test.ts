/** After a drain, the whole of each byte limit is available again. A leak of one byte fails these tests. */

import { EventEmitter } from "node:events";
import { PassThrough } from "node:stream";
import { setImmediate as nextTick } from "node:timers/promises";
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { MqttConnection } from "../../src/brokers/mqtt/connection.ts";
import { PendingChanges } from "../../src/brokers/nats/bucket/pending-changes.ts";
import { SendWindow } from "../../src/brokers/shared/send-window.ts";
import {
  descriptionsLengthMax,
  lastPayloadsLengthMax,
  stateBytesMax,
} from "../../src/devices/discovery/limits.ts";
import { Registry } from "../../src/devices/discovery/registry.ts";
import { Topics } from "../../src/devices/discovery/topics.ts";
import { Bursts } from "../../src/devices/routes/bursts.ts";
import { RoutedKeys } from "../../src/devices/routes/routed-keys.ts";
import { EventQueue } from "../../src/inspect/monitor/event-queue.ts";
import { NextHop } from "../../src/plexus/calls/next-hop.ts";
import { ReceiveWindow } from "../../src/protocol/epgm/receive-window.ts";
import { HistoryBuffer } from "../../src/protocol/history/buffer.ts";
import { costOf } from "../../src/protocol/requests/call-frame.ts";
import { OutgoingCall, RequesterSession } from "../../src/protocol/requests/requester-session.ts";
import { ResponderSession } from "../../src/protocol/requests/responder-session.ts";
import { SessionCall } from "../../src/protocol/requests/session-call.ts";
import { SubscriptionIndex } from "../../src/protocol/zmtp/subscription-index.ts";
import { WriteQueue } from "../../src/record/file/write-queue.ts";
import { Moment } from "../../src/record/moment.ts";
import { withTypesFirst } from "../../src/record/play/types-first.ts";
import { RecentEvents } from "../../src/record/recorder/recent-events.ts";
import { Output as ClientOutput } from "../../src/server/clients/output.ts";
import { Subscriber } from "../../src/server/clients/subscriber.ts";
import { Pool } from "../../src/server/console/history/pool.ts";
import { EventFeed } from "../../src/server/http/event-feed.ts";
import { ValueTable } from "../../src/store/value-table.ts";
import { HeldActions } from "../../src/util/waiting/held-actions.ts";

const mebibyte = 2 ** 20;
const topic = "a.B.json";
const stoppedClock = { nowMs: () => 0, startTimer: () => ({ cancel() {}, unref() {} }) };
const bytes = (count: number) => new Uint8Array(count);
const messageOf = (count: number) => ({
  kind: "message",
  timeMs: 0,
  topic,
  sender: "a",
  role: "message",
  payload: bytes(count),
});

/** @param fits Adds that many bytes, drains the buffer, and returns whether they were within the limit. */
async function expectLastingRoom(
  roomBytes: number,
  fits: (count: number) => boolean | Promise<boolean>,
) {
  const results = [];
  for (const excess of [0, 1, 0, 1]) results.push(await fits(roomBytes + excess));
  expect(results).toEqual([true, false, true, false]);
}

test("the pending changes of a NATS bucket, also replaced ones", async () => {
  const changes = new PendingChanges({ countMax: 10, bytesMax: 100 });
  await expectLastingRoom(100 - "AB".length, (count) => {
    changes.add("A", { payload: bytes(50) });
    changes.add("A", { payload: bytes(0) });
    const added = changes.add("B", { payload: bytes(count) });
    for (const change of changes.all()) changes.remove(change);
    return added !== undefined;
  });
});

test("the changes in flight to a NATS bucket", async () => {
  const changes = new PendingChanges({ countMax: 10, bytesMax: Infinity });
  await expectLastingRoom(4 * mebibyte - "A".length - 1, (count) => {
    changes.add("A", { payload: bytes(count) });
    changes.add("B", { payload: bytes(0) });
    const sent = [...changes.take()];
    for (const change of changes.all()) changes.remove(change);
    return sent.length === 2;
  });
});

test("the bursts of a device", async () => {
  const bursts = new Bursts(stoppedClock, 1, () => {});
  await expectLastingRoom(4 * mebibyte, (count) => {
    bursts.add({ source: "discarded" }, "part", 1, 10);
    bursts.discard();
    const isAdded = bursts.add({ source: "flushed" }, "part", 1, count);
    bursts.flush(() => true);
    return isAdded;
  });
});

test("the values of routes", async () => {
  const neuron = new Neuron("B", "a", jsonCodec(), { keep: true });
  const keys = new RoutedKeys({ transmit() {}, withdraw() {} }, stoppedClock, () => {});
  await expectLastingRoom(8 * mebibyte, (byteCount) => {
    const result = keys.set({ neuron, value: 1, source: "tank", serial: 1, byteCount }, 10);
    keys.withdrawSource("tank");
    return result !== false;
  });
});

test("the last payloads of discovered devices", async () => {
  const receivers = new Map();
  const subscribe = (filter, receive) => {
    receivers.set(filter, receive);
    return { close() {} };
  };
  const topics = new Topics({ broker: { subscribe } }, "homeassistant");
  onTestFinished(() => topics.close());
  const payload = bytes(stateBytesMax);
  await expectLastingRoom(lastPayloadsLengthMax / stateBytesMax, async (count) => {
    const names = Array.from({ length: count }, (_, index) => `tank/${index}`);
    const stops = names.map((name) => topics.listen(name, () => {}));
    await topics.replayed();
    for (const name of names) receivers.get(name)({ topic: name, payload, isReplay: false });
    let isRemembered = false;
    stops.push(topics.listen(names.at(-1), () => (isRemembered = true)));
    for (const stop of stops) stop();
    return isRemembered;
  });
});

test("the call frames that wait for a peer", async () => {
  const calls = { check() {}, send: () => Promise.resolve() };
  const writer = { write: ({ length }) => ({ length }) };
  const hop = new NextHop({}, { control: { calls } }, "peer", writer, () => {});
  const send = (length: number) => hop.send({ kind: "check", address: { topic }, length });
  const overheadBytes = 256;
  await expectLastingRoom(64 * mebibyte - overheadBytes - 1, async (count) => {
    // The first frame blocks the carrier.
    const errors = [0, count, 0].map(send);
    await nextTick();
    return errors.every((error) => error === undefined);
  });
});

test("held actions, also failed ones", async () => {
  const held = new HeldActions();
  const overheadBytes = 1_024;
  await expectLastingRoom(64 * mebibyte - overheadBytes, async (count) => {
    const result = held.add("A", undefined, count, () => Promise.reject(new Error("failed")));
    const { isFull } = held;
    await expect(result).rejects.toThrow("failed");
    return !isFull;
  });
});

test("the history of a sender", async () => {
  const history = new HistoryBuffer(1);
  const headBytes = 10;
  let heldAtMs = 0;
  await expectLastingRoom(history.bytesMax - headBytes, (count) => {
    heldAtMs += 2;
    return !history.add({ sequence: 0, heldAtMs, queuedMs: 0, sentAtMs: 0, payload: bytes(count) });
  });
});

test("the events that an HTTP stream can resume", async () => {
  const feed = new EventFeed();
  const overheadBytes = 400;
  await expectLastingRoom(512 * 1_024 - overheadBytes, (payloadBytes) => {
    const [lastId, event, sent] = [feed.id, { payloadBytes, read: () => {} }, []];
    feed.append(event);
    feed.resume({ send: (each) => sent.push(each) }, lastId);
    return sent.includes(event.read);
  });
});

test("the queue of a monitor", async () => {
  const queue = new EventQueue(
    () => Promise.resolve(),
    () => {},
  );
  await expectLastingRoom(4 * mebibyte - 1, async (count) => {
    // The first event occupies the consumer.
    for (const each of [0, count]) queue.push(messageOf(each));
    const { wait } = queue;
    await queue.idle();
    return wait === undefined;
  });
});

test("the recent events of a recorder", async () => {
  const saved = [];
  const writer = { begin() {}, skip() {}, finish() {}, write: (event) => void saved.push(event) };
  const recent = new RecentEvents(writer, { lastMs: 1, bytesMax: 1_000 });
  const overheadBytes = 300;
  await expectLastingRoom(1_000 - overheadBytes, async (count) => {
    await recent.write(messageOf(count));
    await recent.save(0);
    return saved.pop() !== undefined;
  });
});

test("the messages that an MQTT broker has accepted or refused", async () => {
  const replies = [];
  const client = Object.assign(new EventEmitter(), {
    options: {},
    stream: new PassThrough(),
    publish: (_topic, _payload, _options, reply) => replies.push(reply),
  });
  const connection = new MqttConnection({ connect: () => client }, {}, 60_000, { writable() {} });
  client.emit("connect", {});
  onTestFinished(() => void client.emit("close"));
  await expectLastingRoom(mebibyte - 1, (count) => {
    for (const each of [10, count - 10])
      connection.publishConfirmed(topic, bytes(each), undefined, false, () => {});
    const { isWritable } = connection;
    for (const cause of [undefined, new Error("refused")]) replies.shift()(cause);
    return isWritable;
  });
});

test("the prefixes of all ZMTP subscribers together", { tags: "long" }, () => {
  const index = new SubscriptionIndex();
  const prefix = bytes(4 * mebibyte);
  index.add("gone", bytes(10));
  index.removeAll("gone");
  for (let subscriber = 0; subscriber < 16; subscriber++) index.add(subscriber, prefix);
  expect(index.match(prefix)).toHaveLength(16);
});

test.each(["flushed", "reset"])("the send window of a broker, after %s", async (method) => {
  const window = new SendWindow(
    100,
    () => Promise.resolve(),
    () => {},
  );
  await expectLastingRoom(100 - 1, async (count) => {
    for (const each of [count - 10, 10]) window.add(each);
    const { hasRoom } = window;
    const drained = window[method]();
    expect(window.hasRoom).toBe(hasRoom || method === "reset");
    await drained;
    return hasRoom;
  });
});

test("the look-ahead of play", async () => {
  const events = [0, 1, 0, 1].flatMap((excess, round) => [
    { ...messageOf(32 * mebibyte + excess), timeMs: round * 10_000 },
    { kind: "type" },
  ]);
  const played = [];
  for await (const batch of withTypesFirst([events.slice(0, 3), events.slice(3)]))
    played.push(...batch.map((event) => events.indexOf(event)));
  // A description overtakes only a message that fits.
  expect(played).toEqual([1, 0, 2, 3, 5, 4, 6, 7]);
});

test("the descriptions of discovered entities, also replaced ones", { tags: "long" }, () => {
  const broker = { subscribe: () => ({ close() {} }) };
  const host = { broker, sender: { transmit() {}, withdraw() {} }, dropped() {} };
  const registry = new Registry(host, "homeassistant", Infinity);
  onTestFinished(() => registry.close());
  const pathOf = (index: number) => `select/${10_000 + index}`;
  const options = Array.from({ length: 100 }, (_, index) => `${index}`.padEnd(200, "x"));
  const configure = (index: number, fields: object) => {
    registry.configure(pathOf(index), JSON.stringify({ command_topic: "set", ...fields }));
    const { description, device } = registry.get(pathOf(index)).definition;
    return JSON.stringify([description, device]).length;
  };
  for (let round = 0; round < 2; round++) {
    let [count, room] = [0, descriptionsLengthMax];
    while (room > 30_000) room -= configure(count++, { options });
    const small = { name: "x", options: ["on"] };
    const smallLength = configure(count, small);
    while (room >= smallLength) room -= configure(count++, small);
    const growthOfLast = (growth: number) =>
      configure(count - 1, { ...small, name: "x".repeat(1 + growth) }) - smallLength;
    expect([room + 1, room].map(growthOfLast)).toEqual([0, room]);
    while (count > 0) registry.configure(pathOf(--count), "");
  }
});

/** For the buffers that show their count. */
async function expectDrained(countOf: () => number, drain: () => unknown) {
  expect(countOf()).toBeGreaterThan(0);
  await drain();
  expect(countOf()).toBe(0);
}

test.each(["drained", "end"])("the messages for a slow client, after %s", async (method) => {
  let bufferedBytes = 300_000;
  const output = new ClientOutput({ send() {}, bufferedBytes: () => bufferedBytes }, 1e6, () => {});
  output.flush();
  const reasons: string[] = [];
  const dropped = (reason: string) => reasons.push(reason);
  const subscriber = new Subscriber(output, { id: 1, keys: "all", queueBytesMax: 1, dropped });
  for (const tail of ["°C", "°F"]) subscriber.offer(tail);
  expect(reasons).toEqual(["queue-full"]);
  bufferedBytes = 0;
  await expectDrained(
    () => output.queuedBytes,
    () => (method === "end" ? subscriber.end() : output.drained()),
  );
});

test.each(["shift", "trimTo", "restart"])("an EPGM receive window, after %s", async (method) => {
  const window = new ReceiveWindow(0, { packetsMax: 10, bytesMax: 1_000 });
  for (const sequence of [1, 0]) window.add(sequence, bytes(10));
  await expectDrained(
    () => window.bytes,
    () => window[method](1),
  );
});

test("the unread parts of a streamed reply", async () => {
  const call = new SessionCall({ channel: { send() {} } }, 0, { bytes: bytes(1) }, 1, 1);
  for (const count of [10, 20]) call.reply({ bytes: bytes(count) }, false);
  await expectDrained(
    () => call.cost,
    () => call.credit(2),
  );
});

test("the parts of a streamed reply that a requester buffers", async () => {
  const address = { from: "a", to: "b", topic, session: 1 };
  const session = new RequesterSession(address, { send() {}, isReachable: true }, 0);
  const message = { bytes: bytes(10) };
  const call = new OutgoingCall(message, 10_000, { part() {} });
  session.receive({ kind: "welcome", address, token: 1, beat: 1 }, 0);
  session.start(call, 0);
  session.receive({ kind: "reply", address, id: call.id, part: 0, isLast: false, message }, 0);
  await expectDrained(
    () => call.bufferedCost,
    () => session.consume(call, costOf(message)),
  );
});

test("the history of the console", async () => {
  const pool = new Pool(100);
  pool.join(() => {}, "owner").charge(10);
  await expectDrained(
    () => pool.bytes,
    () => pool.leave("owner"),
  );
});

test("the values of a store, also replaced ones", async () => {
  const table = new ValueTable();
  for (const count of [10, 20])
    table.apply({ topic, key: "°", payload: bytes(count), fields: bytes(2) });
  await expectDrained(
    () => table.bytes,
    () => table.apply({ topic, key: "°" }),
  );
});

test("the writes of a recording", async () => {
  const queue = new WriteQueue({ append: () => Promise.resolve() }, stoppedClock, () => {});
  for (const count of [10, 20]) queue.push(bytes(count));
  await expectDrained(
    () => queue.queuedBytes,
    () => queue.written(),
  );
});

test("the state that a recording repeats", async () => {
  const moment = new Moment();
  moment.add({ kind: "type", topic, sender: "a", schema: { text: "{}" } });
  for (const count of [10, 500, 20]) moment.add({ ...messageOf(count), key: "A" });
  await expectDrained(
    () => moment.byteCount,
    () => {
      moment.add({ kind: "status", topic, key: "A", sender: "a", status: "withdrawn" });
      moment.add({ kind: "program", id: "a", status: "closed" });
      expect(moment.events(0)).toEqual([]);
    },
  );
});

test.each([
  { kind: "cancel", id: 0 },
  { kind: "hello", sentMs: 0, endedBelow: 1 },
  { kind: "check", fromId: 0, belowId: 1, calls: [] },
  { kind: "bye" },
])("the outcomes that a responder keeps, after $kind", async (frame) => {
  const reply = { bytes: bytes(10) };
  const budget = { freeCost: costOf(reply) + 100, freeIdCount: 0 };
  const queue = { add: (call) => calls.push(call), cancel() {}, unblocked() {} };
  const calls = [];
  await expectLastingRoom(100, (count) => {
    const session = new ResponderSession({ channel: { send() {} }, queue, budget });
    const message = { bytes: bytes(count) };
    session.receive({ kind: "request", id: 0, message, sentMs: 0, timeoutMs: 1_000 }, 0);
    const call = calls.pop();
    call.reply(reply, false);
    session.completed(call);
    const isKept = call.reservedCost > 0;
    session.receive(frame, 0);
    return isKept;
  });
});
