/**
 * Servers and programs that are killed: a stream has every confirmed message once, and it is processed.
 */
import { connect as connectBare } from "@nats-io/transport-node";
import { expect, onTestFinished, test } from "vitest";
import type { NatsStreamOptions } from "../../../src/brokers/nats/index.ts";
import { countNeuron, numbers } from "../../../src/testing/ganglion/fixtures.ts";
import { turn } from "../../../src/testing/until.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { join, manage, streamName as name } from "../../services/nats/brewery.ts";
import { type Client, startServer } from "../../services/nats/server.ts";
import { NatsCluster } from "../../support/nats-cluster.ts";
import { Worker } from "./work.ts";

/** Longer than the server is away, even on a slow machine. */
const sendTimeoutMs = 120_000;

/** Waits without a time limit, because the test has one. */
async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await turn();
}

async function send({ ganglion }: Client, count: number, first = 0): Promise<void> {
  for (const each of numbers(count)) await ganglion.transmit(countNeuron, first + each);
  await ganglion.flush();
}

/** Collects the received counts, by their numbers in the stream. */
async function recordOf({ ganglion }: Client): Promise<ReadonlyMap<number, number>> {
  const record = new Map<number, number>();
  await ganglion.react(countNeuron, (count, { delivery }) => {
    record.set(delivery?.sequence ?? 0, count);
  }).ready;
  return record;
}

/** The possible orders for a sender. The first one is the default. */
const orders = [
  { how: "in order", sending: {} },
  { how: "in any order", sending: { order: "loose" } },
] as const;

/** Checks that the stream has each count once: in order, unless the sender does not require that. */
function expectAll(
  record: ReadonlyMap<number, number>,
  count: number,
  { order }: Pick<NatsStreamOptions, "order"> = {},
): void {
  const inStream = [...record].sort(([one], [other]) => one - other).map(([, each]) => each);
  if (order === "loose") inStream.sort((one, other) => one - other);
  expect(inStream).toEqual(numbers(count));
}

test("a server is killed twice with 100,000 messages under way: the stream has each once and in order, and all arrive", async () => {
  const count = 100_000;
  const server = await startServer({ jetstream: true });
  const sender = await join(server, {}, { sendTimeoutMs });
  const receiver = await join(server, { service: "billing", ackWaitMs: 2_000 });
  const record = await recordOf(receiver);
  const sent = send(sender, count);
  for (const part of [0.2, 0.6]) {
    await until(() => record.size >= part * count);
    await server.stop("SIGKILL");
    await server.restart();
  }
  await sent;
  const { streams } = await manage(server.address);
  expect((await streams.info(name)).state.messages).toBe(count);
  await until(() => record.size >= count);
  expectAll(record, count);
  expect(sender.ganglion.stats().dropped).toEqual({});
});

test.each(orders)(
  "the leader of a stream in a cluster of three is killed and restarted: all messages arrive once, $how",
  async ({ sending }) => {
    const count = 20_000;
    const cluster = await NatsCluster.start(startServer);
    const servers = cluster.addresses;
    const [address = ""] = servers;
    const stream = { replicas: 3, ackWaitMs: 2_000 };
    const sender = await join({ address }, { ...stream, ...sending }, { servers, sendTimeoutMs });
    const receiver = await join({ address }, { ...stream, service: "billing" }, { servers });
    const record = await recordOf(receiver);
    const { streams } = await manage(...servers);
    const sent = send(sender, count);
    await until(() => record.size >= 0.2 * count);
    const leader = await cluster.leaderOf(() => streams.info(name));
    await leader.stop("SIGKILL");
    await until(() => record.size >= 0.6 * count);
    await leader.restart();
    await sent;
    await until(() => record.size >= count);
    expectAll(record, count, sending);
    expect(sender.ganglion.stats().dropped).toEqual({});
  },
);

test("the server that distributes a stream's messages is killed: another one takes over", async () => {
  const cluster = await NatsCluster.start(startServer);
  const servers = cluster.addresses;
  const stream = { replicas: 3, service: "billing" };
  const first = await join({ address: "" }, stream, { servers });
  await recordOf(first);
  const { consumers } = await manage(...servers);
  const leader = await cluster.leaderOf(async () => (await consumers.list(name).next())[0]);
  await first.ganglion.close();
  const others = servers.filter((address) => address !== leader.address);
  const sender = await join({ address: "" }, { replicas: 3 }, { servers: others, sendTimeoutMs });
  const receiver = await join({ address: "" }, stream, { servers: others });
  const bare = await connectBare({ servers: receiver.ganglion.server ?? "" });
  onTestFinished(() => bare.close());
  const pulls = bare.subscribe("$JS.API.CONSUMER.MSG.NEXT.>", { max: 1 });
  await bare.flush();
  const record = await recordOf(receiver);
  // The receiver waits for the killed server until its pull request is overdue. So requests are short.
  for await (const pull of pulls) expect(pull.json()).toMatchObject({ expires: 1e9 });
  await send(sender, 1);
  await until(() => record.size === 1);
  await leader.stop("SIGKILL");
  await send(sender, 1);
  await until(() => record.size === 2);
  expect(receiver.incidents).toEqual([]);
});

test("a program of a service is killed while it works: another one does the rest", async () => {
  const count = 2_000;
  const server = await startServer({ jetstream: true });
  const sender = await join(server);
  const options = { service: "billing", ackWaitMs: 1_000, from: "all" };
  await send(sender, count);
  const worker = new Worker({ servers: [server.address], stream: { name, ...options } });
  await until(() => worker.done.length >= 300);
  await worker.kill();
  const attempts = new Map<number, number>();
  const { ganglion } = await join(server, options);
  await ganglion.react(countNeuron, (each, { delivery }) => {
    attempts.set(each, delivery?.attempt ?? 0);
  }).ready;
  const done = (): ReadonlySet<number> => new Set([...worker.done, ...attempts.keys()]);
  await until(() => done().size === count);
  // A count that both programs got must be marked as a repetition.
  const both = worker.done.filter((each) => attempts.has(each));
  expect(both.filter((each) => attempts.get(each) === 1)).toEqual([]);
});

test("a message that kills every program is given up, and all others are processed", async () => {
  const server = await startServer({ jetstream: true });
  const sender = await join(server);
  const undertaker = await join(server);
  const dead: unknown[] = [];
  await undertaker.ganglion.reactRaw("dead-letter.>", (bytes, { delivery }) => {
    dead.push([new TextDecoder().decode(bytes), delivery?.cause]);
  }).ready;
  await send(sender, 10);
  const options = { service: "billing", ackWaitMs: 3_000, attemptsMax: 2, from: "all" };
  const workers: Worker[] = [];
  while (dead.length === 0) {
    const worker = new Worker({
      servers: [server.address],
      stream: { name, ...options },
      poison: 5,
    });
    workers.push(worker);
    await Promise.race([worker.ended, until(() => dead.length > 0)]);
  }
  expect(dead).toEqual([["5", "none of 4 attempts has come to an end"]]);
  const done = (): ReadonlySet<number> => new Set(workers.flatMap((each) => each.done));
  await until(() => done().size === 9);
  expect(done().has(5)).toBe(false);
});

test.each(orders)(
  "a full stream makes senders wait until it has room, and gets all messages, $how",
  async ({ sending }) => {
    const count = 5_000;
    const server = await startServer({ jetstream: true });
    // nats-server 2.9 removes an old message if a new one fits only without its record's overhead. So
    // all counts have four digits, and their records fill the stream to the last bytes.
    const [first, recordBytes] = [1_000, 224];
    const bytesMax = 450 * recordBytes + 1;
    const options = { keeps: "interest", whenFull: "block", bytesMax } as const;
    const sender = await join(server, { ...options, ...sending }, { sendTimeoutMs });
    const receiver = await join(server, { service: "billing", inFlightMax: 10 });
    const gate = makeLatch();
    const record = new Map<number, number>();
    await receiver.ganglion.react(countNeuron, async (each, { delivery }) => {
      await gate.opened;
      record.set(delivery?.sequence ?? 0, each - first);
    }).ready;
    const { streams } = await manage(server.address);
    let isSent = false;
    const sent = send(sender, count, first).then(() => {
      isSent = true;
    });
    const bytes = async (): Promise<number> => (await streams.info(name)).state.bytes;
    while ((await bytes()) < 0.99 * bytesMax);
    expect((await bytes()) % recordBytes).toBe(0);
    expect(isSent).toBe(false);
    gate.open();
    await sent;
    await until(() => record.size >= count);
    expectAll(record, count, sending);
    expect(sender.ganglion.stats().dropped).toEqual({});
  },
);
