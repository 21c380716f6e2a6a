/** How many consumers of the bucket a process needs, and what it reports if it gets none. */
import { writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { NatsCluster } from "../../support/nats-cluster.ts";
import { manage } from "./brewery.ts";
import { bucketName, StoreClient, topic as textTopic } from "./bucket.ts";
import { startServer } from "./server.ts";
import { expectAll, pageOf, startReplica, startStream, Target, topic } from "./settings-site.ts";

const bucket = "KV_plexo_SITE";
const countOf = async (streams, name) => (await streams.info(name)).state.consumer_count;

function serveTarget(url: string) {
  const file = makeFolder();
  writeFileSync(
    file("types.mjs"),
    `import { Neuron } from "${pathToFileURL("dist/index.js").href}";
    import { jsonCodec } from "${pathToFileURL("dist/codec/json.js").href}";
    export const Target = new Neuron("Target", "dev.brewery", jsonCodec(), { keep: "tank", durable: true });`,
  );
  return startServe([url, "--store", file("store"), "--types", file("types.mjs")]);
}

async function saveAndStop(url: string): Promise<void> {
  const old = await startReplica(url);
  await old.set("A", 12);
  await old.plexus.close();
}

async function expectUnreadUntil(url: string, reason: string, repair: () => Promise<unknown>) {
  const [served, replica] = await Promise.all([serveTarget(url), startReplica(url)]);
  const states = [replica.plexus.state(Target), replica.page.state(Target)];
  for (const { ready } of states)
    expect(await ready).toEqual({ isComplete: false, missingCount: 1 });
  await expect
    .poll(async () => (await served.json("/health")).parts.filter(({ isOk }) => !isOk))
    .toMatchObject([{ name: "bucket", problem: expect.stringContaining(reason) }]);
  expect((await served.request("/health")).status).toBe(503);
  expect(await served.json(`/state/${topic}`)).toMatchObject({ isComplete: false });
  await expect.poll(() => replica.incidents.join()).toContain(reason);

  await repair();
  await expect.poll(async () => (await served.request("/health")).status).toBe(200);
  await expectAll(states, { A: 12 });
  for (const open of [() => replica.plexus, () => pageOf(replica.url)])
    await expect.poll(() => open().state(Target).ready).toMatchObject({ missingCount: 0 });
}

test("late watches read what the bucket has now, and share a consumer until the last closes", async () => {
  const server = await startServer({ jetstream: true });
  const client = await StoreClient.open(server);
  const { streams } = await manage(server.address);
  const name = `KV_${bucketName}`;
  for (const key of "ABCD") await client.put(key, "1");
  const first = client.watch();
  await first.ready;
  await streams.purge(name, { filter: `$KV.${bucketName}.${textTopic}.D` });
  await client.delete("B");
  await client.put("A", "2");
  const late = client.watch();
  expect([await late.ready, late.calls]).toEqual([true, ["C=1", "A=2"]]);
  await expect.poll(() => countOf(streams, name)).toBe(1);
  await expect.poll(() => first.calls.slice(4)).toEqual(["-B", "A=2"]);
  first.close();
  await client.delete("C");
  await expect.poll(() => late.calls).toEqual(["C=1", "A=2", "-C"]);
  late.close();
  await expect.poll(() => countOf(streams, name)).toBe(0);
});

test("watches that join beside a writer miss and repeat nothing", async () => {
  const server = await startServer({ jetstream: true });
  const [writer, reader] = [await StoreClient.open(server), await StoreClient.open(server)];
  const [watches, expected] = [[], []];
  for (let key = 0; key < 100; key += 1) {
    if (key % 5 === 0) watches.push(reader.watch());
    await writer.put(`${key}`, "1");
    expected.push(`${key}=1`);
  }
  for (const { calls } of watches) await expect.poll(() => calls).toEqual(expected);
  const { streams } = await manage(server.address);
  await expect.poll(() => countOf(streams, `KV_${bucketName}`)).toBe(1);
});

test("plexo serve keeps one consumer for a durable type", async () => {
  const { nats, url } = await startStream();
  await saveAndStop(url);
  const served = await serveTarget(url);
  await expect.poll(async () => (await served.request("/health")).status).toBe(200);
  await expectAll([pageOf(served.socketUrl, { token: served.token }).state(Target)], { A: 12 });
  await served.json(`/state/${topic}`);
  const { streams } = await manage(nats.address);
  await expect.poll(() => countOf(streams, bucket)).toBe(1);
});

test("a replica is neither healthy nor complete while its consumer is refused", async () => {
  const { nats, url } = await startStream();
  const { streams, consumers } = await manage(nats.address);
  const names = ["a", "b", "c", "d", "e", "f"];
  await streams.add({ name: bucket, subjects: ["$KV.plexo_SITE.>"], max_consumers: names.length });
  for (const name of names)
    await consumers.add(bucket, { durable_name: name, ack_policy: "explicit" });
  await saveAndStop(url);
  await expectUnreadUntil(url, "maximum consumers", () =>
    Promise.all(names.map((name) => consumers.delete(bucket, name))),
  );
});

test("a replica is neither healthy nor complete while the bucket's node is dead", {
  tags: "long",
}, async () => {
  await using cluster = await NatsCluster.start(startServer);
  const { streams } = await manage(...cluster.addresses);
  await streams.add({ name: "SITE", subjects: ["dev.>"], num_replicas: 3 });
  await streams.add({ name: bucket, subjects: ["$KV.plexo_SITE.>"] });
  const url = `nats://${cluster.addresses.join()}?stream=SITE&waitForServer`;
  await saveAndStop(url);
  const node = await cluster.leaderOf(() => streams.info(bucket));
  await node.stop("SIGKILL");
  await expectUnreadUntil(url, "does not deliver the values", () => node.restart());
});

test.each([`STREAM.INFO.${bucket}`, `CONSUMER.CREATE.${bucket}.>`])(
  "a server without permission for %s is healthy",
  async (subject) => {
    const { url } = await startStream(`no_auth_user: guest
    authorization: { users: [
      { user: guest, password: a, permissions: { publish: { deny: "$JS.API.${subject}" } } }
    ] }`);
    const served = await serveTarget(url);
    await expect.poll(async () => (await served.request("/health")).status).toBe(200);
    const { ready } = pageOf(served.socketUrl, { token: served.token }).state(Target);
    expect(await ready).toEqual({ isComplete: false, missingCount: 0 });
  },
);
