/** The key-value bucket beside a stream: its format, and what a watch delivers. */
import { describe, expect, test } from "vitest";
import { Impulse } from "../../../src/core/impulse.ts";
import { Origin } from "../../../src/core/impulse-id.ts";
import { StoreError } from "../../../src/util/errors.ts";
import { freePort } from "../../support/free-port.ts";
import { manage, streamName } from "./brewery.ts";
import { bucketName, officialBucket, StoreClient, topic } from "./bucket.ts";
import { startServer } from "./server.ts";

const start = (configuration = "") => startServer({ jetstream: true, configuration });
const utf8 = new TextEncoder();

test("is a standard bucket with the stream's storage, which other clients read and write", async () => {
  const server = await start();
  const { streams } = await manage(server.address);
  await streams.add({ name: streamName, subjects: ["plant7.>"], storage: "memory" });
  const client = await StoreClient.open(server, { prefix: "plant7" });
  expect(await streams.names().next()).toEqual([streamName]);
  await client.put("tank 1", "12");
  const bucket = await officialBucket(server);
  expect(await bucket.status()).toMatchObject({ history: 1, storage: "memory", ttl: 0 });
  const entry = `plant7.${topic}.tank=201`;
  expect((await bucket.get(entry)).string()).toBe("12");
  const { calls, ready } = client.watch();
  await ready;
  await client.delete("tank 1");
  expect((await bucket.get(entry)).operation).toBe("DEL");
  await expect.poll(() => calls).toEqual(["tank 1=12", "-tank 1"]);
  // Another prefix, a longer topic, and two names that are no keys.
  for (const name of [`${topic}.a`, `${entry}.a`, `${entry}=`, `${entry}=41`]) {
    await bucket.put(name, "no");
  }
  await bucket.put(entry, "13");
  await expect.poll(() => calls.slice(2)).toEqual(["tank 1=13"]);
  await bucket.purge(entry);
  await expect.poll(() => calls.slice(3)).toEqual(["-tank 1"]);
  expect(client.failures).toEqual([expect.stringMatching(/^store-failed: .* is skipped: its key/)]);
});

test("stores any key and an empty value, and refuses a key that is too long", async () => {
  const client = await StoreClient.open(await start());
  const longest = "x".repeat(3_000 - topic.length - 1);
  const keys = [
    "",
    ".",
    "a..b",
    "a b\r\n",
    "*",
    ">",
    "=",
    "a:~",
    "\uD83C",
    "€".repeat(256),
    longest,
  ];
  await Promise.all(keys.map((key, index) => client.put(key, "x".repeat(index))));
  for (const key of [`${longest}x`, `${longest}xx`]) {
    await expect(client.put(key, "")).rejects.toThrow(StoreError);
  }
  const expected = Object.fromEntries(keys.map((key, index) => [key, "x".repeat(index)]));
  expect(await client.read()).toEqual(expected);
  expect(client.failures).toEqual([
    expect.stringMatching(/3001 characters, and the limit is 3000/),
  ]);
});

test("a value keeps its metadata, and its bytes as they were at the call", async () => {
  const { store } = await StoreClient.open(await start("max_payload: 1024"));
  const trace = {
    traceparent: "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
    baggage: "tenant=7",
  };
  const marks = { trace, sentAtMs: 1_700_000_000_000, key: "A", staleAfterMs: 5_000 };
  const label = new Origin().label(7);
  const bytes = Buffer.from("12");
  const stored = store.put(topic, "A", Impulse.ofBytes(topic, bytes, undefined, label, marks));
  bytes.fill(0);
  await stored;
  // The longest message that the stream takes.
  const long = new Uint8Array(1024 - 106 - topic.length);
  await store.put(topic, "B", Impulse.ofBytes(topic, long, undefined, label, marks));
  const got = [];
  await store.watch(topic, { stored: (...args) => got.push(args.slice(0, 3)), deleted() {} }).ready;
  expect(got).toMatchObject([
    ["A", { ...marks, bytes: utf8.encode("12"), label: { ...label, hops: 1 } }, expect.any(Date)],
    ["B", { bytes: long }, expect.any(Date)],
  ]);
});

test("a watch is ready with an empty topic, with only markers, and with history", async () => {
  const server = await start();
  await officialBucket(server, 5);
  const client = await StoreClient.open(server);
  expect(await client.watch().ready).toBe(true);
  await client.put("A", "1");
  await client.delete("A");
  await client.put("B", "1");
  await client.put("B", "2");
  await client.delete("C");
  const { ready, calls } = client.watch();
  expect([await ready, calls]).toEqual([true, ["B=2"]]);
});

test("a watch has every key when it is ready, even while they are overwritten", async () => {
  const server = await start();
  const [writer, reader] = [await StoreClient.open(server), await StoreClient.open(server)];
  const keys = Array.from({ length: 2_500 }, (_, index) => `${index}`);
  const putAll = (text) => Promise.all(keys.map((key) => writer.put(key, text.repeat(1_500))));
  await putAll("a");
  const { ready, values } = reader.watch();
  const overwritten = putAll("b");
  expect([await ready, values.size]).toEqual([true, keys.length]);
  await overwritten;
  await expect.poll(() => [...values.values()].every(([first]) => first === "b")).toBe(true);
});

test("old markers are removed, except the newest and that of the empty key", async () => {
  const server = await start();
  const careful = await StoreClient.open(server);
  careful.store.markerRetention = { count: 2, ageMs: 600_000 };
  await careful.put("live", "1");
  await Promise.all(["", "a", "b", "c", "d"].map((key) => careful.delete(key)));
  await careful.put("a", "2");
  await careful.ganglion.close();
  const { streams } = await manage(server.address);
  const tokens = async () => {
    const { state } = await streams.info(`KV_${bucketName}`, { subjects_filter: ">" });
    return Object.keys(state.subjects)
      .sort()
      .map((subject) => subject.split(".").at(-1));
  };
  expect(await tokens()).toEqual(["=", "a", "b", "c", "d", "live"]);
  const eager = await StoreClient.open(server);
  eager.store.markerRetention = { count: 2, ageMs: 0 };
  await eager.delete("e");
  await expect.poll(tokens).toEqual(["=", "=purged", "a", "d", "e", "live"]);
  expect(await eager.read()).toEqual({ live: "1", a: "2" });
  await expect
    .poll(() => streams.info(`KV_${bucketName}`))
    .toMatchObject({
      state: { consumer_count: 0 },
    });
});

test("a value that the server revives after its marker is purged stays withdrawn", async () => {
  const server = await start(`authorization: { users: [
    { user: guest, password: a, permissions: { publish: { deny: "$JS.API.STREAM.PURGE.>" } } }
    { user: owner, password: b }
  ] }
  no_auth_user: owner`);
  // With history, the removal of a marker uncovers the value, as a crash of some servers does.
  const bucket = await officialBucket(server, 5);
  const guest = await StoreClient.open(server, { user: "guest", password: "a" });
  guest.store.markerRetention = { count: 0, ageMs: 0 };
  for (const key of ["A", "B", "C"]) await guest.put(key, "1");
  await guest.delete("B");
  await expect.poll(() => guest.failures).toEqual([expect.stringContaining("old delete markers")]);
  const { streams } = await manage(server.address);
  await streams.deleteMessage(`KV_${bucketName}`, (await bucket.get(`${topic}.B`)).revision);
  const revived = () => streams.getMessage(`KV_${bucketName}`, { seq: 2 });
  expect((await revived()).subject).toContain(`${topic}.B`);
  const owner = await StoreClient.open(server);
  owner.store.markerRetention = { count: 0, ageMs: 0 };
  expect(await owner.read()).toEqual({ A: "1", C: "1" });
  await owner.delete("C");
  await expect.poll(revived).toBeNull();
  await expect.poll(() => bucket.get(`${topic}.C`)).toBeNull();
  await owner.put("B", "2");
  await server.stop("SIGKILL");
  await server.restart();
  expect(await (await StoreClient.open(server)).read()).toEqual({ A: "1", B: "2" });
});

describe("the last message in the stream", () => {
  const send = async ({ ganglion }, impulse) => {
    await ganglion.transduce(impulse);
    await ganglion.flush();
  };

  test("is the value if the bucket has nothing newer, and it has no key", async () => {
    const server = await start();
    const [client, other] = [await StoreClient.open(server), await StoreClient.open(server)];
    await send(other, other.impulseOf("keyed", "A"));
    expect(await client.read()).toEqual({});
    await send(other, other.impulseOf("first"));
    expect(await client.read()).toEqual({ "": "first" });
    await client.put("", "newer");
    expect(await client.read()).toEqual({ "": "newer" });
    await client.delete("");
    expect(await client.read()).toEqual({});
    await send(other, other.impulseOf("newest"));
    const { ready, calls } = client.watch();
    await ready;
    expect(calls).toEqual(["=newest"]);
  });

  test("is not the value if it reaches the stream after its withdrawal", async () => {
    const client = await StoreClient.open(await start());
    const impulse = client.impulseOf("late");
    void client.store.put(topic, "", impulse);
    await client.delete("");
    await send(client, impulse);
    expect(await client.read()).toEqual({});
  });
});

test("from a leaf node, the bucket is in the domain of the stream", async () => {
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
  const client = await StoreClient.open(leaf, { waitForServer: true }, { domain: "hub" });
  await client.put("A", "1");
  expect(await client.read()).toEqual({ A: "1" });
  expect(await (await StoreClient.open(hub)).read()).toEqual({ A: "1" });
});

test("of racing records, the bucket keeps the highest version", async () => {
  const server = await startServer({ jetstream: true });
  const [one, two] = [await StoreClient.open(server), await StoreClient.open(server)];
  const put = ({ store }: StoreClient, key: string, version: number) =>
    store.put(topic, key, Impulse.ofBytes(topic, utf8.encode("1")), { version, writer: "-" });
  const keys = Array.from({ length: 50 }, (_, index) => `${index}`);
  await Promise.all(keys.flatMap((key) => [put(one, key, 2), put(two, key, 1)]));
  await Promise.all(keys.flatMap((key) => [put(one, key, 4), put(two, key, 3)]));
  for (const key of keys) expect(await one.store.read(topic, key)).toMatchObject({ version: 4 });
  await one.store.delete(topic, "0", { version: 6, writer: "-" });
  await put(two, "0", 5);
  expect(await two.store.read(topic, "0")).toMatchObject({ version: 6, impulse: undefined });
});
