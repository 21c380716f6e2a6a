/** What is found on a server under a name is used only if it is the one that is meant, and as it is. */
import { expect, test } from "vitest";
import { consumerNameOf } from "../../../src/brokers/nats/stream/consumer-name.ts";
import { countNeuron, numbers, sendCounts } from "../../../src/testing/ganglion/fixtures.ts";
import { until } from "../../../src/testing/until.ts";
import { freePort } from "../../support/free-port.ts";
import { countsOf, join, manage, streamName as name } from "./brewery.ts";
import { connect, startServer } from "./server.ts";

const { name: topic } = countNeuron;

test.each([
  ["plant7", "plant8"],
  ["cellar", "bar"],
])("services of one name in %s and %s each get their own messages", async (...prefixes) => {
  const server = await startServer({ jetstream: true });
  const got: number[][] = [];
  for (const prefix of prefixes) {
    got.push(await countsOf(await join(server, { service: "billing" }, { prefix })));
  }
  for (const [index, prefix] of prefixes.entries()) {
    const { ganglion } = await join(server, {}, { prefix });
    for (const count of numbers(4)) await ganglion.transmit(countNeuron, 10 * index + count);
    await ganglion.flush();
  }
  await until("all have come", () => got.flat().length >= 8);
  expect(got).toEqual([
    [0, 1, 2, 3],
    [10, 11, 12, 13],
  ]);
});

test("a service with a prefix goes on at a stored consumer whose name lacks the prefix", async () => {
  const server = await startServer({ jetstream: true });
  const prefix = "plant7";
  const sender = await join(server, {}, { prefix });
  await sendCounts(sender.ganglion, 3);
  await sender.ganglion.flush();
  const { consumers } = await manage(server.address);
  await consumers.add(name, {
    durable_name: consumerNameOf("billing", topic),
    ack_policy: "explicit",
    deliver_policy: "by_start_sequence",
    opt_start_seq: 2,
    filter_subject: `${prefix}.${topic}`,
  });
  const got = await countsOf(await join(server, { service: "billing" }, { prefix }));
  await until("what it had not had has come", () => got.length === 2);
  const other = await join(server, { service: "billing", from: "all" }, { prefix: "plant8" });
  await countsOf(other);
  expect(got).toEqual([1, 2]);
  const names = (await consumers.list(name).next()).map((consumer) => consumer.name).sort();
  expect(names).toEqual(
    [topic, `plant8.${topic}`].map((subject) => consumerNameOf("billing", subject)).sort(),
  );
});

test("a consumer's name lacks the prefix if that has the stream for itself", async () => {
  const server = await startServer({ jetstream: true });
  await countsOf(await join(server, { service: "billing" }, { prefix: "plant7" }));
  const { consumers } = await manage(server.address);
  const names = (await consumers.list(name).next()).map((consumer) => consumer.name);
  expect(names).toEqual([consumerNameOf("billing", topic)]);
});

test("a consumer that belongs to somebody else is left alone, and reported", async () => {
  const server = await startServer({ jetstream: true });
  const { ganglion, incidents } = await join(server, { service: "billing" });
  await ganglion.transmit(countNeuron, 1);
  await ganglion.flush();
  const { consumers } = await manage(server.address);
  const filter_subject = "dead-letter.BREWERY.>";
  const durable_name = consumerNameOf("billing", topic);
  await consumers.add(name, { durable_name, ack_policy: "explicit", filter_subject });
  const why = /exists for dead-letter\.BREWERY\.>, not dev.*give this service another name/;
  await expect(ganglion.react(countNeuron, () => {}).ready).rejects.toThrow(why);
  expect(incidents[0]?.message).toMatch(why);
});

test("only the own stream confirms a message, not one with the same name beyond a leaf node", async () => {
  const port = await freePort();
  const hub = await startServer({
    configuration: `server_name: hub
      jetstream { domain: hub, store_dir: "FOLDER/store" }
      leafnodes { listen: "127.0.0.1:${port}" }`,
  });
  const leaf = await startServer({
    configuration: `server_name: leaf
      jetstream { domain: leaf, store_dir: "FOLDER/store" }
      leafnodes { remotes: [{ url: "nats://127.0.0.1:${port}" }] }`,
  });
  const [atHub, atLeaf] = [await manage(hub.address), await manage(leaf.address)];
  await atHub.streams.add({ name, subjects: ["dev.>"] });
  await atLeaf.streams.add({ name, subjects: ["dev.>"], max_msgs: 1, discard: "new" });
  const { ganglion } = await join(leaf);
  const isArchived = async (count: number): Promise<boolean> =>
    (await atHub.streams.info(name)).state.messages >= count;
  for (let count = 0; !(await isArchived(1)); count++) {
    // The subjects of the hub reach the leaf node a moment after the start.
    await ganglion.transmitRaw("dev.plexo.suite.Probe.json", new Uint8Array());
    await ganglion.flush();
    await atLeaf.streams.purge(name);
  }
  await sendCounts(ganglion, 2);
  let isFlushed = false;
  const flushed = ganglion.flush().then(() => {
    isFlushed = true;
  });
  while (!(await isArchived(3)));
  await ganglion.react(countNeuron, () => {}).ready;
  expect(isFlushed).toBe(false);
  await atLeaf.streams.purge(name);
  await flushed;
  expect((await atLeaf.streams.info(name)).state.messages).toBe(1);
});

test("a stream that only has sources is read", async () => {
  const server = await startServer({ jetstream: true });
  const sender = await join(server);
  await sendCounts(sender.ganglion, 3);
  await sender.ganglion.flush();
  const { streams } = await manage(server.address);
  await streams.add({ name: "ALL", sources: [{ name }] });
  const receiver = await connect(server, { stream: { name: "ALL", from: "all" } });
  const got = await countsOf(receiver);
  await until("all have come", () => got.length === 3);
  expect(got).toEqual(numbers(3));
  await receiver.ganglion.transmit(countNeuron, 3);
  await expect(receiver.ganglion.flush()).rejects.toThrow("no stream captures");
  expect(receiver.ganglion.stats().dropped).toEqual({ refused: 1 });
});

test("a service on a work queue gets what is there, also after its consumer is gone", async () => {
  const server = await startServer({ jetstream: true });
  const { streams, consumers } = await manage(server.address);
  await streams.add({ name, subjects: ["dev.>"], retention: "workqueue" });
  const sender = await join(server);
  await sendCounts(sender.ganglion, 2);
  await sender.ganglion.flush();
  const got = await countsOf(await join(server, { service: "billing" }));
  await until("what was there has come", () => got.length === 2);
  await consumers.delete(name, consumerNameOf("billing", topic)).catch(() => {});
  await sender.ganglion.transmit(countNeuron, 2);
  await until("the next has come, too", () => got.length === 3);
  expect(got).toEqual(numbers(3));
});

test("the last message of each type also comes to a pattern that begins with a wildcard", async () => {
  const server = await startServer({ jetstream: true });
  const sender = await join(server);
  await sendCounts(sender.ganglion, 3);
  await sender.ganglion.transmitRaw("dev.other.suite.Count.json", Uint8Array.of(0x37));
  await sender.ganglion.flush();
  for (const pattern of ["*.*.suite.Count.json", ">"]) {
    const { ganglion } = await join(server, { from: "last" });
    const got: string[] = [];
    await ganglion.reactRaw(pattern, (bytes) => void got.push(new TextDecoder().decode(bytes)))
      .ready;
    await until("both have come", () => got.length === 2);
    expect(got).toEqual(["2", "7"]);
  }
});

test("a message that waits for its next attempt is processed although the consumer was removed", async () => {
  const server = await startServer({ jetstream: true });
  const sender = await join(server);
  const receiver = await join(server, { service: "billing", retryDelaysMs: [3_600_000] });
  const got: number[] = [];
  let hasFailed = false;
  await receiver.ganglion.react(countNeuron, (count) => {
    if (count === 1 && !hasFailed) {
      hasFailed = true;
      throw new Error("not yet");
    }
    got.push(count);
  }).ready;
  await sendCounts(sender.ganglion, 4);
  await until("the others are done", () => got.length === 3);
  const { consumers } = await manage(server.address);
  await consumers.delete(name, consumerNameOf("billing", topic)).catch(() => {});
  await until("it has come again", () => got.length === 4);
  expect(got).toEqual([0, 2, 3, 1]);
});

test("a subscription that a subject transform leaves empty is refused", async ({ skip }) => {
  const server = await startServer({ jetstream: true });
  const subject_transform = { src: "dev.>", dest: "archive.dev.>" };
  const { streams } = await manage(server.address);
  const stream = await streams
    .add({ name, subjects: ["dev.>"], subject_transform })
    .catch(() => {});
  skip(stream?.config.subject_transform === undefined, "needs nats-server 2.10 or later");
  const { ganglion } = await join(server, { from: "all" });
  await sendCounts(ganglion, 2);
  await ganglion.flush();
  await expect(ganglion.react(countNeuron, () => {}).ready).rejects.toThrow(
    "has a subject transform from dev.> to archive.dev.>",
  );
  const reader = await join(server, { from: "all" });
  const topics = [];
  reader.ganglion.reactRaw("archive.>", (_, impulse) => void topics.push(impulse.topic));
  await expect.poll(() => topics).toEqual([`archive.${topic}`, `archive.${topic}`]);
});
