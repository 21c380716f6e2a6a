/** The key-value bucket beside a stream, when the server is away, refuses, or loses it. */
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { until } from "../../../src/testing/until.ts";
import { StoreError } from "../../../src/util/errors.ts";
import { NatsCluster } from "../../support/nats-cluster.ts";
import { Relay } from "../../support/relay.ts";
import { manage } from "./brewery.ts";
import { bucketName, StoreClient, topic } from "./bucket.ts";
import { startServer } from "./server.ts";

const start = (configuration = "") => startServer({ jetstream: true, configuration });
const bucketStream = `KV_${bucketName}`;
const untilOffline = ({ ganglion }) => until("it is offline", () => ganglion.server === undefined);

test("while the server is away, changes time out, are bounded, and are stored later", async () => {
  const server = await start();
  const client = await StoreClient.open(server, { sendTimeoutMs: 0, queueBytesMax: 1_000 });
  const { values, calls } = client.watch();
  for (const key of ["A", "B"]) void client.put(key, "old");
  await client.ganglion.flush();
  await expect.poll(() => values.size).toBe(2);
  const before = client.failures.length;
  await server.stop("SIGKILL");
  await untilOffline(client);
  for (let count = 0; count < 10_000; count++) void client.put("A", `${count}`);
  void client.delete("B");
  await expect(client.put("C", "x".repeat(1_000))).rejects.toThrow("queueBytesMax");
  await expect(client.put("D", "new")).rejects.toThrow("has not confirmed a change within 1000 ms");
  const flushed = client.ganglion.flush();
  await server.restart();
  await flushed;
  expect(await client.read()).toEqual({ A: "9999", D: "new" });
  await expect.poll(() => calls.slice(2).sort()).toEqual(["-B", "A=9999", "D=new"]);
  expect(client.failures.slice(before)).toEqual([
    expect.stringMatching(/^store-failed: .* is too slow or offline/),
    expect.stringMatching(/^store-failed: .* has not confirmed/),
  ]);
});

test("close waits for changes, and reports those that it has to abandon", async () => {
  const server = await start();
  const [first, second] = [await StoreClient.open(server), await StoreClient.open(server)];
  void first.put("A", "1");
  await first.ganglion.close({ lingerMs: 60_000 });
  expect([await second.read(), first.failures]).toEqual([{ A: "1" }, []]);
  await server.stop();
  await untilOffline(second);
  const [deleted, flushed] = [second.delete("A"), second.ganglion.flush().catch((why) => why)];
  const { ready } = second.watch();
  await second.ganglion.close({ lingerMs: 10 });
  await expect(deleted).rejects.toThrow(StoreError);
  expect([await ready, await flushed]).toMatchObject([false, { code: "PLEXO_CLOSED" }]);
  expect(second.failures).toEqual([expect.stringContaining("had not confirmed a change")]);
  await expect(second.put("A", "2")).rejects.toThrow(StoreError);
});

test("a value that a broken connection delivers after its withdrawal does not come back", async () => {
  const server = await start();
  // Holds back what the first connection sends, like a congested network.
  const links = [];
  const proxy = createServer((near) => {
    const far = connect(server.port, "127.0.0.1");
    links.push({ near, far });
    far.pipe(near, { end: false });
    near.pipe(far, { end: false });
    for (const socket of [near, far]) socket.on("error", () => {});
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    proxy.close();
    for (const { near, far } of links) for (const socket of [near, far]) socket.destroy();
  });
  const client = await StoreClient.open({ address: `127.0.0.1:${proxy.address().port}` });
  await client.put("A", "first");
  const [{ near, far }] = links;
  let held = "";
  near.unpipe(far);
  near.on("data", (bytes) => (held += bytes.toString("latin1"))).resume();
  void client.put("A", "delayed");
  await expect.poll(() => held).toContain("delayed");
  far.unpipe(near);
  near.destroy();
  await client.delete("A");
  let replies = "";
  far.on("data", (bytes) => (replies += bytes.toString("latin1"))).resume();
  far.write(held, "latin1");
  await expect.poll(() => replies).toContain(bucketStream);
  expect(await client.read()).toEqual({});
});

test("a watch that was offline notices a deletion whose marker is gone", async () => {
  const server = await start();
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  const target = { host: "127.0.0.1", port: server.port };
  relay.target = target;
  const writer = await StoreClient.open(server);
  const reader = await StoreClient.open({ address: `127.0.0.1:${relay.address.port}` });
  for (const key of ["A", "B"]) await writer.put(key, "1");
  const { ready, calls } = reader.watch();
  await ready;
  relay.target = undefined;
  relay.cut();
  await writer.delete("A");
  const { streams } = await manage(server.address);
  await streams.purge(bucketStream, { filter: `$KV.${bucketName}.${topic}.A` });
  await writer.put("C", "1");
  relay.target = target;
  await expect.poll(() => calls).toEqual(["A=1", "B=1", "-A", "C=1"]);
  await expect
    .poll(() => streams.info(bucketStream))
    .toMatchObject({
      state: { consumer_count: 1 },
    });
});

test("a bucket that is deleted is created again, and watches continue", async () => {
  const server = await start();
  const [writer, reader] = [await StoreClient.open(server), await StoreClient.open(server)];
  await writer.put("A", "1");
  const watches = [writer.watch(), reader.watch()];
  for (const { ready } of watches) await ready;
  await (await manage(server.address)).streams.delete(bucketStream);
  await writer.put("B", "1");
  for (const { calls } of watches) await expect.poll(() => calls).toEqual(["A=1", "-A", "B=1"]);
  for (const { failures } of [writer, reader]) {
    expect(failures).toEqual([expect.stringMatching(/^store-failed: .* has been created again/)]);
  }
});

const guest = { user: "guest", password: "a" };
const denying = (subject) => `authorization: { users: [
  { user: guest, password: a, permissions: { publish: { deny: "${subject}" } } }
] }`;
const limited = (limits) =>
  `accounts: { A: { jetstream: { ${limits} }, users: [{ user: guest, password: a }] } }`;

test.each([
  ["to see it", denying(`$JS.API.STREAM.INFO.${bucketStream}`), "permissions", false],
  ["to create it", denying(`$JS.API.STREAM.CREATE.${bucketStream}`), "permissions", false],
  ["to write to it", denying("$KV.>"), `publish to $KV.${bucketName}.${topic}.*`, true],
  ["for another stream", limited("max_streams: 1"), "max_streams", false],
])("without permission %s, that is reported once", async (_, configuration, text, canRead) => {
  // A change that waited for the timeout would fail the test.
  const options = { ...guest, sendTimeoutMs: Number.POSITIVE_INFINITY };
  const client = await StoreClient.open(await start(configuration), options);
  for (let round = 0; round < 2; round++) {
    for (const change of [client.put("A", "1"), client.put("B", "1"), client.delete("C")]) {
      await expect(change).rejects.toThrow(StoreError);
    }
  }
  await client.ganglion.transduce(client.impulseOf("streamed"));
  await client.ganglion.flush();
  const { ready, calls } = client.watch();
  expect([await ready, calls]).toEqual([canRead, ["=streamed"]]);
  expect(client.failures).toEqual([expect.stringContaining(text)]);
  expect(client.failures[0]).toMatch(/^store-failed: the NATS bucket plexo_BREWERY /);
});

test.each(["CREATE", "MSG.NEXT"])(
  "without permission for CONSUMER.%s, a watch reports it and uses the stream",
  async (operation) => {
    const server = await start(denying(`$JS.API.CONSUMER.${operation}.${bucketStream}.>`));
    const client = await StoreClient.open(server, guest);
    await client.put("", "old");
    await client.ganglion.transduce(client.impulseOf("streamed"));
    await client.ganglion.flush();
    for (let round = 0; round < 2; round++) expect(await client.read()).toEqual({ "": "streamed" });
    expect(client.failures).toEqual([expect.stringMatching(/^store-failed: .* does not deliver/)]);
  },
);

test("a permission that is granted later takes effect with the next connection", async () => {
  const server = await start(denying("$KV.>"));
  const client = await StoreClient.open(server, guest);
  await expect(client.put("A", "1")).rejects.toThrow(StoreError);
  await server.stop();
  await untilOffline(client);
  server.configure(denying("other"));
  await server.restart();
  await client.put("A", "2");
  expect(await client.read()).toEqual({ A: "2" });
});

test("a full bucket refuses values, and accepts them again after a withdrawal", async () => {
  const server = await start(limited("max_bytes_required: true"));
  const client = await StoreClient.open(server, guest, { bytesMax: 2_000 });
  const text = "x".repeat(1_000);
  await client.put("A", text);
  for (const key of ["B", "C"]) await expect(client.put(key, text)).rejects.toThrow(StoreError);
  await client.delete("A");
  await client.put("B", text);
  expect(await client.read()).toEqual({ B: text });
  expect(client.failures).toEqual([expect.stringContaining("maximum bytes exceeded")]);
});

test("in a cluster, the bucket has the stream's replicas and survives its leader", {
  tags: "long",
}, async () => {
  await using cluster = await NatsCluster.start(startServer);
  const options = { servers: cluster.addresses, sendTimeoutMs: 100_000 };
  const client = await StoreClient.open({ address: "" }, options, { replicas: 3 });
  for (const key of ["A", "B"]) await client.put(key, "1");
  const { values, ready } = client.watch();
  await ready;
  const { streams } = await manage(...cluster.addresses);
  expect((await streams.info(bucketStream)).config.num_replicas).toBe(3);
  await (await cluster.leaderOf(() => streams.info(bucketStream))).stop("SIGKILL");
  await Promise.all([client.delete("A"), client.put("C", "1")]);
  await expect.poll(() => Object.fromEntries(values)).toEqual({ B: "1", C: "1" });
  expect(client.failures.filter((each) => each.startsWith("store-failed"))).toEqual([]);
});
