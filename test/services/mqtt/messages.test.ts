/** What non-plexo clients see and send, state, shared subscriptions, and the commands. */
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { linesOf, TestShell } from "../../support/cli/shell.ts";
import { findingsOf } from "../../support/why/network.ts";
import { startMosquitto } from "./broker.ts";
import { brewery, Count, countsAt, countTopic, join, plainClient } from "./clients.ts";

const Tank = new Neuron("Tank", brewery, jsonCodec(), {
  keep: ({ name }) => name,
  staleAfterMs: 600_000,
});

test("a plain client gets the bare payload on a plain topic, and metadata as user properties", async () => {
  const { url } = await startMosquitto();
  const { client, packets } = await plainClient(url);
  await client.subscribeAsync("eu/plant7/dev/#");
  const traceparent = `00-${"1".repeat(32)}-${"2".repeat(16)}-01`;
  const { plexus } = await join(`${url}?prefix=eu/plant7`, {
    traceContext: () => ({ traceparent, baggage: "tenant=7" }),
  });
  await plexus.transmit(Tank, { name: "a 1" });
  await expect.poll(() => packets.length).toBe(1);
  const [{ topic, payload, properties }] = packets;
  expect([topic, payload.toString()]).toEqual([
    "eu/plant7/dev/brewery/Tank/json",
    '{"name":"a 1"}',
  ]);
  expect(properties.userProperties).toMatchObject({
    "Plexo-Id": expect.stringMatching(/^[0-9a-f]{34}$/),
    "Plexo-Key": "a%201",
    "Plexo-Stale-After-Ms": "600000",
    traceparent,
    baggage: "tenant=7",
  });
});

test("properties copied from another topic do not make a message a duplicate", async () => {
  const { url } = await startMosquitto();
  const member = await join(url);
  const counts = await countsAt(member);
  const { client, packets } = await plainClient(url);
  await client.subscribeAsync("dev/brewery/Tank/json");
  await member.plexus.transmit(Tank, { name: "A" });
  await expect.poll(() => packets.length).toBe(1);
  for (const text of ["1", "2"])
    client.publish(countTopic, text, { properties: packets[0].properties });
  await expect.poll(() => counts).toEqual([1, 2]);
});

test("a pattern gets no retained or control message, and counts names that are no topics", async () => {
  const { url } = await startMosquitto();
  const { client } = await plainClient(url, { protocolVersion: 4 });
  await client.publishAsync("old/news", "1", { retain: true, qos: 1 });
  const { plexus, ganglion, incidents } = await join(url);
  const topics = [];
  await plexus.reactRaw(">", (_, { topic }) => void topics.push(topic)).ready;
  for (const name of ["a.b/c", "a//b", "living room", "plexo/$talk/a", "a/b", "end"])
    client.publish(name, "1");
  await expect.poll(() => topics).toEqual(["a.b", "end"]);
  expect(ganglion.stats().dropped.malformed).toBe(3);
  expect(incidents).toEqual([]);
});

test("overlapping patterns deliver a message without an id once", async () => {
  const { url } = await startMosquitto();
  const { plexus } = await join(url);
  const texts = [];
  await plexus.reactRaw("a.*", (bytes) => void texts.push(new TextDecoder().decode(bytes))).ready;
  await plexus.reactRaw("*.b", () => {}).ready;
  const { client } = await plainClient(url);
  for (const text of ["1", "1", "2"]) client.publish("a/b", text);
  await expect.poll(() => texts).toEqual(["1", "1", "2"]);
});

test.each(["a+b.C.json", "a/b.C.json", "a#.C.json", "$a.C.json"])(
  "%s is refused, and the connection stays",
  async (topic) => {
    const { url } = await startMosquitto();
    const { plexus, incidents } = await join(url);
    const refusal = { name: "UsageError", message: expect.stringContaining("MQTT cannot carry") };
    await expect(plexus.transmitRaw(topic, Uint8Array.of(1))).rejects.toMatchObject(refusal);
    await expect(plexus.reactRaw(topic, () => {}).ready).rejects.toMatchObject(refusal);
    await plexus.flush();
    expect(incidents.map(({ kind }) => kind)).not.toContain("connection-lost");
  },
);

test("a late subscriber gets the state, withdrawals, and staleness; nothing is retained", async () => {
  const { url } = await startMosquitto();
  const { plexus: sender } = await join(url);
  for (const name of ["A", "B"]) await sender.transmit(Tank, { name });
  const member = await join(url);
  const state = member.plexus.state(Tank);
  await expect.poll(() => state.size).toBe(2);
  sender.withdraw(Tank, "A");
  await sender.transmit(Tank, { name: "B", level: 2 });
  await expect
    .poll(() => [state.entry("A")?.value, state.entry("B")?.value.level])
    .toEqual([undefined, 2]);
  await sender.close();
  await expect.poll(() => state.entry("B").stale?.reason).toBe("closed");
  expect(member.incidents).toEqual([]);
  const { client, packets } = await plainClient(url);
  await client.subscribeAsync("#");
  await client.publishAsync("end", "");
  await expect.poll(() => packets.some(({ topic }) => topic === "end")).toBe(true);
  expect(packets.filter(({ retain }) => retain)).toEqual([]);
});

test("a group shares the messages, including those of its members", async () => {
  const { url } = await startMosquitto();
  const members = [await join(`${url}?group=workers`), await join(`${url}?group=workers`)];
  const [first, second] = await Promise.all(members.map(countsAt));
  const { plexus } = await join(url);
  for (let count = 0; count < 20; count++) await plexus.transmit(Count, count);
  await expect.poll(() => first.length + second.length).toBe(20);
  expect([first.length, new Set([...first, ...second]).size]).toEqual([10, 20]);
  for (const count of [100, 101]) await members[0].plexus.transmit(Count, count);
  await expect
    .poll(() => new Set([...first.slice(10), ...second.slice(10)]))
    .toEqual(new Set([100, 101]));
  expect([first.length, second.length]).toEqual([11, 11]);
  expect(members.flatMap(({ incidents }) => incidents)).toEqual([]);
});

test("ls and why show a sensor without plexo", { tags: "long" }, async () => {
  const { url } = await startMosquitto();
  const counts = await countsAt(await join(url));
  const { client } = await plainClient(url, { protocolVersion: 4 });
  const timer = setInterval(() => client.publish(countTopic, "11"), 50);
  onTestFinished(() => clearInterval(timer));
  await expect.poll(() => counts.length).toBeGreaterThan(40);
  await expect.poll(() => findingsOf(Count.name, url)).toMatchObject([{ state: "ok" }]);
  // `ls` waits for a rate for a limited time.
  const list = async () => linesOf((await new TestShell().run("ls", "--via", url)).stdout);
  await expect
    .poll(list)
    .toMatchObject([{ senders: [], hasUnknownSender: true, perSecond: expect.any(Number) }]);
});

test("why names the broker's refusal", { tags: "long" }, async () => {
  const { url } = await startMosquitto({ acl: "topic readwrite plexo/#\ntopic read dev/#" });
  await countsAt(await join(url));
  const { plexus } = await join(`${url}?qos=1`);
  await plexus.transmit(Count, 1);
  await expect(plexus.flush()).rejects.toThrow("Not authorized");
  await expect
    .poll(async () => (await findingsOf(Count.name, url))[0])
    .toMatchObject({ cause: "permission", state: "wrong" });
});
