/** Messages through a stream: stored, delivered, repeated, and finally given up. */
import process from "node:process";
import { connect as connectBare } from "@nats-io/transport-node";
import { expect, onTestFinished, test } from "vitest";
import type { NatsStreamOptions } from "../../../src/brokers/nats/index.ts";
import type { Impulse } from "../../../src/core/impulse.ts";
import { Plexus } from "../../../src/plexus/plexus.ts";
import { countNeuron, numbers, sendCounts } from "../../../src/testing/ganglion/fixtures.ts";
import { until } from "../../../src/testing/until.ts";
import { UsageError } from "../../../src/util/errors.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import type { NatsServer } from "../../support/nats-server.ts";
import { countsOf, join, manage, streamName as name } from "./brewery.ts";
import { begin, startPacingServer, startServer } from "./server.ts";

const { name: topic } = countNeuron;

function start(): Promise<NatsServer> {
  return startServer({ jetstream: true });
}

test("a missing stream is created with limits, and captures every topic in use", async () => {
  const server = await start();
  const { ganglion } = await join(server);
  await ganglion.transmit(countNeuron, 1);
  await ganglion.transmitRaw("dev.other.Note.json", new Uint8Array());
  await ganglion.flush();
  const { streams } = await manage(server.address);
  const { config, state } = await streams.info(name);
  expect(config).toMatchObject({
    subjects: ["dead-letter.BREWERY.>", countNeuron.name, "dev.other.Note.json"],
    storage: "file",
    max_bytes: 2 ** 30,
    max_age: 7 * 24 * 3_600 * 1e9,
  });
  expect(state.messages).toBe(2);
  expect(ganglion.stats().dropped).toEqual({});
});

test("a stream can be made without limits, and every program can then ask for that", async () => {
  const server = await start();
  const endless = { bytesMax: Number.POSITIVE_INFINITY, ageMsMax: Number.POSITIVE_INFINITY };
  await join(server, endless);
  await join(server, endless);
  const { streams } = await manage(server.address);
  expect((await streams.info(name)).config).toMatchObject({ max_bytes: -1, max_age: 0 });
});

test("an existing stream is used unchanged, and refused if it does not fit", async () => {
  const server = await start();
  const { streams } = await manage(server.address);
  const made = { name, subjects: ["dev.plexo.>"], max_msgs: 10 };
  const { config } = await streams.add(made);
  const { ganglion, incidents } = await join(server);
  await ganglion.transmit(countNeuron, 1);
  await ganglion.flush();
  expect((await streams.info(name)).config).toEqual(config);
  await ganglion.transmitRaw("dev.other.Note.json", new Uint8Array());
  await expect(ganglion.flush()).rejects.toThrow("no stream captures");
  expect(ganglion.stats().dropped).toEqual({ refused: 1 });
  expect(incidents[0]?.message).toMatch(/no stream captures dev.other.Note.json/);
  const refusalOf = async (options: Omit<NatsStreamOptions, "name">, prefix?: string) => {
    const client = begin({
      servers: [server.address],
      stream: { name, ...options },
      ...(prefix === undefined ? {} : { prefix }),
    });
    await expect(client.ganglion.opened).rejects.toThrow(UsageError);
    return await client.ganglion.opened.catch(({ message }: Error) => message);
  };
  expect(await refusalOf({ bytesMax: 5 })).toMatch(/bytesMax \(max_bytes\) is -1, not 5/);
  expect(await refusalOf({}, "plant7")).toMatch(/does not capture plant7\.>, but dev\.plexo\.>/);
  await streams.add({ name: "SILENT", subjects: ["silent.>"], no_ack: true });
  const silent = begin({ servers: [server.address], stream: { name: "SILENT" } });
  await expect(silent.ganglion.opened).rejects.toThrow(/sends no acks/);
});

test("a ganglion whose stream does not fit leaves no connection behind, even if nobody closes it", async () => {
  const server = await start();
  await join(server, { bytesMax: 1_000 });
  const countConnections = (): number =>
    process.getActiveResourcesInfo().filter((kind) => kind === "TCPSocketWrap").length;
  // This may include connections of earlier tests that are still closing.
  const before = countConnections();
  const { ganglion, incidents } = begin({
    servers: [server.address],
    stream: { name, bytesMax: 2_000 },
  });
  await expect(ganglion.opened).rejects.toThrow(UsageError);
  await until("its connection is closed", () => countConnections() <= before);
  expect(ganglion.server).toBeUndefined();
  expect(incidents).toEqual([]);
});

test("answers of other subscribers are not mistaken for the stream's confirmation", async () => {
  const server = await startPacingServer({ jetstream: true });
  const { streams } = await manage(server.address);
  await streams.add({ name, subjects: ["dev.plexo.>"], max_msgs: 1, discard: "new" });
  const { ganglion, incidents } = await join(server);
  const other = await connectBare({ servers: server.address });
  onTestFinished(() => other.close());
  let heardCount = 0;
  other.subscribe(topic, {
    callback: (_, message) => {
      heardCount += 1;
      message.respond("ok");
      message.respond('{"result":1}');
    },
  });
  await other.flush();
  await sendCounts(ganglion, 2);
  await until("the second, for which there is no room, is sent again", () => heardCount > 3);
  await streams.purge(name);
  await ganglion.flush();
  expect((await streams.info(name)).state.last_seq).toBe(2);
  expect(incidents).toEqual([]);
});

test("a service gets the messages it has missed, and each goes to one of its programs", async () => {
  const server = await start();
  const sender = await join(server);
  const first = await join(server, { service: "billing" });
  const got = await countsOf(first);
  await sendCounts(sender.ganglion, 3);
  await until("they have come", () => got.length === 3);
  await first.ganglion.close();
  await sendCounts(sender.ganglion, 5);
  await sender.ganglion.flush();
  const [second, third] = [
    await join(server, { service: "billing", inFlightMax: 1 }),
    await join(server, { service: "billing", inFlightMax: 1 }),
  ];
  const both = [await countsOf(second), await countsOf(third)];
  await until("what was missed has come", () => both.flat().length >= 5);
  expect(both.flat().sort((one, other) => one - other)).toEqual(numbers(5));
});

test("new limits also apply to a service that the server already knows", async () => {
  const server = await start();
  const { consumers } = await manage(server.address);
  for (const [ackWaitMs, inFlightMax] of [
    [2_000, 7],
    [3_000, 7],
    [3_000, 8],
  ] as const) {
    const { ganglion } = await join(server, { service: "billing", ackWaitMs, inFlightMax });
    await ganglion.react(countNeuron, () => {}).ready;
    const [consumer] = await consumers.list(name).next();
    expect(consumer?.config).toMatchObject({
      ack_wait: ackWaitMs * 1e6,
      max_ack_pending: inFlightMax,
    });
    await ganglion.close();
  }
});

test("a new consumer starts with new messages, all, the last of each type, a time or a number", async () => {
  const server = await start();
  const sender = await join(server);
  await sendCounts(sender.ganglion, 3);
  await sender.ganglion.transmitRaw("dev.plexo.suite.Other.json", new Uint8Array());
  await sender.ganglion.flush();
  const { streams } = await manage(server.address);
  const second = await streams.getMessage(name, { seq: 2 });
  const starts = ["new", "all", "last", second?.time.toISOString() ?? "", "3"];
  const got = await Promise.all(
    starts.map(async (from) => await countsOf(await join(server, { from }))),
  );
  await sender.ganglion.transmit(countNeuron, 9);
  await until("all have it", () => got.every((each) => each.at(-1) === 9));
  const [fromNew, fromAll, fromLast, fromTime = [], fromNumber] = got;
  expect([fromNew, fromAll, fromLast, fromNumber]).toEqual([[9], [0, 1, 2, 9], [2, 9], [2, 9]]);
  // Messages within a millisecond have the same time.
  expect(fromTime.slice(-3)).toEqual([1, 2, 9]);
});

test("a failed message is repeated, with the number of the attempt and the same id", async () => {
  const server = await start();
  const [sender, receiver] = [await join(server), await join(server, { retryDelaysMs: [20] })];
  const attempts: unknown[] = [];
  const others: number[] = [];
  await receiver.ganglion.react(countNeuron, async (_, { delivery }) => {
    await Promise.resolve();
    attempts.push([delivery?.attempt, delivery?.messageId]);
    if (attempts.length < 3) throw new Error("not yet");
  }).ready;
  await receiver.ganglion.react(countNeuron, (count) => void others.push(count)).ready;
  await sender.ganglion.transmit(countNeuron, 7);
  await until("it has come three times", () => attempts.length === 3);
  const [, messageId] = attempts[0] as [number, string];
  expect(messageId).toContain(topic);
  expect(attempts).toEqual([1, 2, 3].map((attempt) => [attempt, messageId]));
  expect(others).toEqual([7, 7, 7]);
  expect(receiver.ganglion.stats().dropped).toEqual({});
  const { consumers } = await manage(server.address);
  const isConfirmed = async (): Promise<boolean> =>
    (await consumers.list(name).next()).every(({ num_ack_pending: count }) => count === 0);
  while (!(await isConfirmed()));
});

test("a message that fails too often becomes a dead letter with the cause, and delays nothing", async () => {
  const server = await start();
  const sender = await join(server);
  const options = { service: "billing", attemptsMax: 2, retryDelaysMs: [10] };
  const receiver = await join(server, options);
  const got: number[] = [];
  await receiver.ganglion.react(countNeuron, (count) => {
    if (count === 1) throw new Error("one is\r\npoison");
    got.push(count);
  }).ready;
  const dead: unknown[] = [];
  const undertaker = await join(server);
  await undertaker.ganglion.reactRaw("dead-letter.>", (bytes, impulse) => {
    dead.push([impulse.topic, new TextDecoder().decode(bytes), impulse.delivery?.cause]);
  }).ready;
  await sendCounts(sender.ganglion, 3);
  await until("it was given up", () => dead.length > 0);
  expect(dead).toEqual([
    [`dead-letter.${name}.${topic}`, "1", expect.stringMatching(/^one is.*poison$/)],
  ]);
  await expect.poll(() => got).toEqual([0, 2]);
  expect(receiver.ganglion.stats()).toMatchObject({ failed: 2, dropped: { "dead-letter": 1 } });
});

test("a message refused by the limit of topics is repeated until it becomes a dead letter", async () => {
  const server = await start();
  const sender = await join(server);
  const options = { attemptsMax: 2, retryDelaysMs: [10] };
  const receiver = await join(server, options, { topicsMax: 0 });
  await receiver.ganglion.reactRaw("dev.>", () => {}).ready;
  const dead: unknown[] = [];
  const undertaker = await join(server);
  await undertaker.ganglion.reactRaw("dead-letter.>", (_, { delivery }) => {
    dead.push(delivery?.cause);
  }).ready;
  await sender.ganglion.transmit(countNeuron, 7);
  await until("it was given up", () => dead.length > 0);
  expect(dead).toEqual(["no place: topic-limit"]);
});

test("the server is told that a slow reactant is still working, and does not repeat the message", async () => {
  const server = await start();
  const [sender, receiver] = [await join(server), await join(server, { ackWaitMs: 4_000 })];
  const gate = makeLatch();
  const attempts: unknown[] = [];
  await receiver.ganglion.react(countNeuron, (_, { delivery }) => {
    attempts.push(delivery?.attempt);
    return gate.opened;
  }).ready;
  const bare = await connectBare({ servers: server.address });
  onTestFinished(() => bare.close());
  let signCount = 0;
  bare.subscribe("$JS.ACK.>", {
    callback: (_, message) => {
      if (message.string() === "+WPI") signCount += 1;
    },
  });
  await bare.flush();
  await sendCounts(sender.ganglion, 2);
  // Three signs for each message within the time limit. With twelve for two messages, it is over.
  await until("it has heard so for long", () => signCount >= 12);
  gate.open();
  await until("both are done", () => attempts.length === 2);
  expect(attempts).toEqual([1, 1]);
});

test("a server killed while messages are sent has each of them once when it is back", async () => {
  const server = await start();
  // The server repeats messages under way to the receiver when their time limit is over.
  const [sender, receiver] = [await join(server), await join(server, { ackWaitMs: 1_000 })];
  const got = await countsOf(receiver);
  const sent = sendCounts(sender.ganglion, 2_000);
  await until("the first have come", () => got.length > 10);
  await server.stop("SIGKILL");
  await server.restart();
  await sent;
  await sender.ganglion.flush();
  const { streams } = await manage(server.address);
  expect((await streams.info(name)).state.messages).toBe(2_000);
  await until("all have come", () => new Set(got).size === 2_000);
  expect(sender.ganglion.stats().dropped).toEqual({});
});

test("a program that ends returns unprocessed messages, and those it sent are in the stream", async () => {
  const server = await start();
  const sender = await join(server);
  const first = await join(server, { service: "billing" });
  const gate = makeLatch();
  let startedCount = 0;
  await first.ganglion.react(countNeuron, () => {
    startedCount += 1;
    return gate.opened;
  }).ready;
  void sendCounts(sender.ganglion, 10);
  await sender.ganglion.close({ lingerMs: 60_000 });
  await until("it works on the first", () => startedCount === 1);
  const second = await join(server, { service: "billing" });
  const got = await countsOf(second);
  await first.ganglion.close({ lingerMs: 10 });
  await until("the other one has all", () => got.length === 10);
  gate.open();
  expect(got.sort((left, right) => left - right)).toEqual(numbers(10));
});

test("a returned message does not become a dead letter", async () => {
  const server = await start();
  const [sender, undertaker] = [await join(server), await join(server)];
  const dead: string[] = [];
  await undertaker.ganglion.reactRaw("dead-letter.>", ({ length }) => void dead.push(`${length}`))
    .ready;
  const options = { service: "billing", attemptsMax: 2 };
  await sender.ganglion.transmit(countNeuron, 7);
  await sender.ganglion.flush();
  // nats-server 2.9.10 does not count all of them.
  for (const _ of numbers(3)) {
    const { ganglion } = await join(server, { ...options, from: "all" });
    const gate = makeLatch();
    let hasStarted = false;
    await ganglion.react(countNeuron, () => {
      hasStarted = true;
      return gate.opened;
    }).ready;
    await until("it works on it", () => hasStarted);
    await ganglion.close({ lingerMs: 10 });
    gate.open();
  }
  const got = await countsOf(await join(server, options));
  await until("somebody has it", () => got.length + dead.length > 0);
  expect({ got, dead }).toEqual({ got: [7], dead: [] });
});

test("messages that wait for a slow reactant are kept, not returned", async () => {
  const server = await start();
  const [sender, receiver] = [await join(server), await join(server, {}, { queueBytesMax: 1 })];
  const gate = makeLatch();
  const attempts: unknown[] = [];
  const slow = (_: number, { delivery }: Impulse): Promise<void> => {
    attempts.push(delivery?.attempt);
    return gate.opened;
  };
  await receiver.ganglion.react(countNeuron, slow, { queue: { limit: 1 } }).ready;
  await sendCounts(sender.ganglion, 6);
  const { consumers } = await manage(server.address);
  while ((await consumers.list(name).next())[0]?.num_ack_pending !== 6);
  // The server answers this only after it has sent the messages.
  await receiver.ganglion.reactRaw("dev.plexo.suite.Other.json", () => {}).ready;
  gate.open();
  await until("all are done", () => attempts.length >= 6);
  expect(attempts).toEqual([1, 1, 1, 1, 1, 1]);
});

test("each plexus hears a transmitted message once", async () => {
  const server = await start();
  const [one, other] = [await join(server), await join(server)];
  const [here, there] = [
    new Plexus({ ganglia: [one.ganglion] }),
    new Plexus({ ganglia: [other.ganglion] }),
  ];
  onTestFinished(async () => {
    await here.close();
    await there.close();
  });
  const got: string[] = [];
  await here.react(countNeuron, (count) => void got.push(`here ${count}`)).ready;
  await there.react(countNeuron, (count) => void got.push(`there ${count}`)).ready;
  for (const count of numbers(3)) await here.transmit(countNeuron, count);
  await until("all have come", () => got.length >= 6);
  await there.transmit(countNeuron, 3);
  await until("the answer has come", () => got.length >= 8);
  expect(got.filter((each) => each.startsWith("here"))).toEqual(numbers(4).map((n) => `here ${n}`));
  expect(got.filter((each) => each.startsWith("there"))).toEqual(
    numbers(4).map((n) => `there ${n}`),
  );
  expect(here.stats().dropped).toEqual({});
});

test("a message that reaches the stream by two routes is stored once", async () => {
  const server = await start();
  const ways = [await join(server), await join(server)];
  const receiver = await join(server);
  const got = await countsOf(receiver);
  const plexus = new Plexus({ ganglia: ways.map(({ ganglion }) => ganglion) });
  onTestFinished(() => plexus.close());
  for (const count of numbers(3)) await plexus.transmit(countNeuron, count);
  await Promise.all(ways.map(({ ganglion }) => ganglion.flush()));
  const { streams } = await manage(server.address);
  expect((await streams.info(name)).state.messages).toBe(3);
  await until("all have come", () => got.length === 3);
});

test("a pattern that begins with a wildcard gets only the matching messages of the stream", async () => {
  const server = await start();
  const [sender, receiver] = [await join(server), await join(server)];
  const got: string[] = [];
  await receiver.ganglion.reactRaw("*.*.*.Count.json", (_, impulse) => void got.push(impulse.topic))
    .ready;
  await sender.ganglion.transmitRaw("dev.plexo.suite.Note.json", new Uint8Array());
  await sender.ganglion.transmitRaw("dev.Count.json", new Uint8Array());
  await sender.ganglion.transmit(countNeuron, 1);
  await until("one has come", () => got.length > 0);
  expect(got).toEqual([topic]);
  expect(receiver.ganglion.stats()).toMatchObject({ received: 1, dropped: {} });
});

test("a reactant may take the place of another one at once, again and again", async () => {
  const server = await startServer({ jetstream: true });
  const [sender, receiver] = [await join(server), await join(server)];
  const got: number[] = [];
  for (const count of numbers(5)) {
    const subscription = receiver.ganglion.react(countNeuron, (each) => void got.push(each));
    await subscription.ready;
    await sender.ganglion.transmit(countNeuron, count);
    await until("it has come", () => got.length > count);
    subscription.unsubscribe();
  }
  expect(got).toEqual(numbers(5));
  expect(receiver.incidents).toEqual([]);
});

test("a consumer that somebody removes is created again, and misses nothing", async () => {
  const server = await start();
  const [sender, receiver] = [await join(server), await join(server)];
  const got = await countsOf(receiver);
  await sendCounts(sender.ganglion, 3);
  await until("they have come", () => got.length === 3);
  const { consumers } = await manage(server.address);
  const [consumer] = await consumers.list(name).next();
  // nats-server 2.9.10 may report an error for files that it is writing, but removes the consumer.
  await consumers.delete(name, consumer?.name ?? "").catch(() => {});
  await sender.ganglion.transmit(countNeuron, 3);
  await until("the next has come, too", () => got.length === 4);
  expect(got).toEqual(numbers(4));
  expect(receiver.incidents[0]?.message).toContain("lost the position");
});

test("a program of a service may also get messages that it has sent itself", async () => {
  const server = await start();
  const { ganglion } = await join(server, { service: "billing" });
  const got: number[] = [];
  await ganglion.react(countNeuron, (count) => void got.push(count)).ready;
  await sendCounts(ganglion, 3);
  await until("nobody else was there to take them", () => got.length === 3);
  expect(got).toEqual(numbers(3));
});

test("a server without JetStream is reported", async () => {
  const server = await startServer();
  const { ganglion } = begin({ servers: [server.address], stream: { name } });
  await expect(ganglion.opened).rejects.toThrow(/stream BREWERY.*jetstream/i);
});

test("programs that start together all get their topics into the stream, each once", async () => {
  const server = await start();
  const programs = await Promise.all(numbers(8).map(() => join(server)));
  const [bare, seen] = [await connectBare({ servers: server.address }), []];
  onTestFinished(() => bare.close());
  const topics = numbers(48).map((index) => `dev.site.Count${index}.json`);
  const subscriptions = topics.map((each, index) =>
    programs[index % 8].ganglion.reactRaw(each, () => void seen.push(each)),
  );
  await Promise.all(subscriptions.map(({ ready }) => ready));
  for (const each of topics) await bare.request(each, "1");
  await expect.poll(() => new Set(seen)).toEqual(new Set(topics));
  const { streams, consumers } = await manage(server.address);
  expect((await streams.info(name)).state.messages).toBe(48);
  expect(await consumers.list(name).next()).toHaveLength(48);
});
