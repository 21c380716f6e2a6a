/** Logins, TLS, and a broker that restarts, freezes, refuses or limits. */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import process from "node:process";
import { promisify } from "node:util";
import { Neuron, openGanglion, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { makeCertificates } from "../nats/certificates.ts";
import { startMosquitto } from "./broker.ts";
import { brewery, Count, countsAt, countTopic, join, plainClient } from "./clients.ts";

test("a login works with a password or its file, and a wrong one is final", async () => {
  const { url } = await startMosquitto({ users: { brewer: "s3cret" } });
  const folder = mkdtempSync(`${tmpdir()}/plexo-login-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(`${folder}/password`, "s3cret\n");
  const counts = await countsAt(await join(url, { user: "brewer", password: "s3cret" }));
  await (await join(`${url}?user=brewer&passwordFile=${folder}/password`)).plexus.transmit(
    Count,
    1,
  );
  await expect.poll(() => counts).toEqual([1]);
  const opening = openGanglion(`${url}?waitForServer`, { user: "brewer", password: "wr0ng" });
  await expect(opening).rejects.toThrow(
    /^the MQTT broker at \S+ rejected the credentials(?!.*wr0ng)/,
  );
});

test("TLS checks the broker's certificate, and sends the client's", async () => {
  using certificates = makeCertificates();
  const { caFile, addressed, client } = certificates;
  const { port, url: plain } = await startMosquitto({
    configuration: `cafile ${caFile}\ncertfile ${addressed.certFile}\nkeyfile ${addressed.keyFile}\nrequire_certificate true`,
  });
  const url = `mqtts://127.0.0.1:${port}`;
  const counts = await countsAt(await join(url, { tls: { caFile, ...client } }));
  const files = `ca=${caFile}&cert=${client.certFile}&key=${client.keyFile}`;
  await (await join(`${url}?${files}`)).plexus.transmit(Count, 1);
  await expect.poll(() => counts).toEqual([1]);
  await expect(openGanglion(url, { tls: client })).rejects.toThrow("is not trusted");
  await expect(openGanglion(`mqtts://localhost:${port}?${files}`)).rejects.toThrow(
    "is not trusted",
  );
  await expect(openGanglion(`${url}?ca=${caFile}`)).rejects.toThrow(
    "is TLS the same at both ends?",
  );
  await expect(openGanglion(plain)).rejects.toThrow("is TLS the same at both ends?");
  await expect(openGanglion(`${url}?ca=${caFile}.missing`)).rejects.toThrow(
    "cannot read the certificate",
  );
});

test("without a broker, opening fails, or waits with waitForServer", async () => {
  const broker = await startMosquitto();
  await broker.stop();
  await expect(openGanglion(broker.url)).rejects.toThrow("no MQTT broker can be reached");
  const joining = join(`${broker.url}?waitForServer`);
  await broker.restart();
  await (await joining).plexus.flush();
});

test.each([0, 1])(
  "at QoS %i, a crash loses only counted messages, and subscriptions return",
  async (qos) => {
    const broker = await startMosquitto();
    const { plexus, ganglion, incidents } = await join(broker.url, { qos });
    const counts = [];
    await ganglion.react(Count, (count) => void counts.push(count)).ready;
    broker.pause();
    for (const count of [1, 2, 3]) await plexus.transmit(Count, count);
    const flushed = plexus.flush().catch(String);
    await broker.stop();
    expect(await flushed).toContain("broke");
    await expect.poll(() => ganglion.stats().dropped.unconfirmed).toBe(3);
    expect(incidents[0]).toMatchObject({ kind: "connection-lost" });
    await plexus.transmit(Count, 4);
    await broker.restart();
    await plexus.flush();
    expect(ganglion.stats()).toMatchObject({ sent: 4, dropped: { unconfirmed: 3 } });
    (await plainClient(broker.url)).client.publish(countTopic, "5");
    await expect.poll(() => counts).toEqual([5]);
  },
);

test.each([0, 1])("at QoS %i, one later flush reports what a crash has cost", async (qos) => {
  const broker = await startMosquitto();
  const { plexus, ganglion } = await join(broker.url, { qos });
  broker.pause();
  await plexus.transmit(Count, 1);
  await broker.stop();
  await expect.poll(() => ganglion.stats().dropped.unconfirmed).toBe(1);
  await broker.restart();
  await expect(plexus.flush()).rejects.toThrow("since the last flush may be lost");
  await plexus.flush();
});

test("a frozen broker is noticed, and the queue stays bounded", async () => {
  const broker = await startMosquitto();
  const { plexus, incidents } = await join(broker.url, {
    heartbeatMs: 500,
    queue: { limit: 2, policy: "error" },
  });
  broker.pause();
  await expect.poll(() => incidents[0]?.message).toContain("missed 3 heartbeats");
  for (const count of [1, 2]) await plexus.transmit(Count, count);
  await expect(plexus.transmit(Count, 3)).rejects.toThrow("send queue");
  broker.resume();
  await plexus.flush();
});

test("at QoS 1, a denied message is counted once, and later ones pass", async () => {
  const { url } = await startMosquitto({ acl: "topic readwrite plexo/#\ntopic readwrite open/#" });
  const { plexus, ganglion, incidents } = await join(`${url}?qos=1`);
  const { client, packets } = await plainClient(url);
  await client.subscribeAsync("open/#");
  await plexus.transmit(Count, 1);
  await plexus.transmitRaw("open.a", Uint8Array.of(1));
  await expect(plexus.flush()).rejects.toThrow("has been refused");
  expect(ganglion.statsOf(Count).dropped.refused).toBe(1);
  expect(incidents).toMatchObject([{ message: expect.stringContaining("Not authorized") }]);
  await expect.poll(() => packets.length).toBe(1);
});

test.each(["max_inflight_messages 2", "max_qos 0"])("QoS 1 obeys %s", async (line) => {
  const { url } = await startMosquitto({ configuration: line });
  const counts = await countsAt(await join(`${url}?qos=1`));
  const { plexus, incidents } = await join(`${url}?qos=1`);
  for (let count = 0; count < 500; count++) await plexus.transmit(Count, count);
  await plexus.flush();
  await expect.poll(() => counts.length).toBe(500);
  expect(incidents).toEqual([]);
});

test("the longest payload that the error names passes max_packet_size", async () => {
  const { url } = await startMosquitto({ configuration: "max_packet_size 2000" });
  const lengths = [];
  await (await join(url)).plexus.reactRaw("a.b", ({ length }) => void lengths.push(length)).ready;
  const { plexus } = await join(url);
  const error = await plexus.transmitRaw("a.b", new Uint8Array(2_000)).catch((cause) => cause);
  expect(error.message).toContain("raise max_packet_size");
  await plexus.transmitRaw("a.b", new Uint8Array(error.details.bytesMax));
  await expect.poll(() => lengths).toEqual([error.details.bytesMax]);
});

test.each([
  ["", 64 * 2 ** 20],
  ["?messageBytesMax=5000", 5_000],
  ["?messageBytesMax=5000&qos=1", 5_000],
])(
  "with %j, a sender refuses what exceeds %i bytes, and the rest arrives",
  async (query, limit) => {
    const url = `${(await startMosquitto()).url}${query}`;
    const lengths = [];
    await (await join(url)).plexus.reactRaw("a.b", ({ length }) => void lengths.push(length)).ready;
    const { plexus } = await join(url);
    const error = await plexus.transmitRaw("a.b", new Uint8Array(limit)).catch((cause) => cause);
    expect(error.message).toContain("raise messageBytesMax");
    expect(error.details.bytesMax).toBeGreaterThan(limit - 200);
    await plexus.transmitRaw("a.b", new Uint8Array(error.details.bytesMax));
    await expect.poll(() => lengths).toEqual([error.details.bytesMax]);
  },
);

test.each([0, 1])("at QoS %i, the broker withholds a plain client's long messages", async (qos) => {
  const { url } = await startMosquitto();
  const { plexus, incidents } = await join(`${url}?messageBytesMax=2000&qos=${qos}`);
  const lengths = [];
  await plexus.reactRaw("a.b", ({ length }) => void lengths.push(length)).ready;
  const { client } = await plainClient(url);
  // Every size around the Maximum Packet Size, which the broker and the library each compute.
  const around = Array.from({ length: 60 }, (_, index) => 2_980 + index);
  for (const length of [...around, 1_000_000, 1])
    await client.publishAsync("a/b", Buffer.alloc(length), { qos });
  await expect.poll(() => lengths.at(-1)).toBe(1);
  expect(Math.max(...lengths)).toBeLessThan(3_024);
  expect(incidents).toEqual([]);
});

test("a subscriber with a lower limit than its sender counts the loss", async () => {
  const { url } = await startMosquitto();
  const { plexus: subscriber, ganglion } = await join(`${url}?messageBytesMax=2000`);
  await subscriber.reactRaw("a.b", () => {}).ready;
  const { plexus } = await join(url);
  for (const length of [1, 10_000, 1]) await plexus.transmitRaw("a.b", new Uint8Array(length));
  await expect.poll(() => ganglion.stats()).toMatchObject({ received: 2, dropped: { lost: 1 } });
});

test("a request or reply beyond messageBytesMax fails with the remedy", async () => {
  const url = `${(await startMosquitto()).url}?messageBytesMax=5000`;
  const [Text, Twice] = ["Text", "Twice"].map((name) => new Neuron(name, brewery, jsonCodec()));
  const Doubling = new Question(Text, Twice);
  const [responder, { plexus }] = [await join(url), await join(url)];
  await responder.plexus.answer(Doubling, (text) => text + text).ready;
  expect(await plexus.ask(Doubling, "x".repeat(1_000))).toHaveLength(2_000);
  await expect(plexus.ask(Doubling, "x".repeat(6_000))).rejects.toThrow("raise messageBytesMax");
  await expect(plexus.ask(Doubling, "x".repeat(3_000))).rejects.toMatchObject({
    name: "AnswerError",
  });
  expect(JSON.stringify(responder.incidents)).toContain("raise messageBytesMax");
});

test("a messageBytesMax without room for control messages is refused", async () => {
  await expect(openGanglion("mqtt://127.0.0.1:1?messageBytesMax=100")).rejects.toThrow(
    "messageBytesMax is 100; give a whole number of at least 1024",
  );
});

test("a gap in a sender's ids is counted as lost", async () => {
  const { url } = await startMosquitto();
  const receiver = await join(`${url}?qos=1`);
  const counts = await countsAt(receiver);
  const { plexus } = await join(url);
  await plexus.transmit(Count, 0);
  await expect.poll(() => counts.length).toBe(1);
  const { client, packets } = await plainClient(url);
  await client.subscribeAsync(countTopic);
  await plexus.transmit(Count, 1);
  await expect.poll(() => packets.length).toBe(1);
  const { userProperties } = packets[0].properties;
  const id = userProperties["Plexo-Id"];
  const later = { ...userProperties, "Plexo-Id": `${id.slice(0, 30)}0900` };
  client.publish(countTopic, "9", { properties: { userProperties: later } });
  await expect.poll(() => counts).toEqual([0, 1, 9]);
  expect(receiver.ganglion.statsOf(Count).dropped.lost).toBe(7);
});

test("ids that the sender has not published are no loss", async () => {
  const { url } = await startMosquitto();
  const Single = new Neuron("Single", brewery, Count.codec, { keep: true });
  const [receiver, { plexus }] = [await join(url), await join(url)];
  let count = 0;
  await receiver.plexus.reactRaw(">", () => void count++).ready;
  await plexus.transmit(Single, 1);
  plexus.withdraw(Single);
  await plexus.transmit(Single, 2);
  await expect.poll(() => count).toBe(2);
  expect(receiver.incidents).toEqual([]);
});

test("at QoS 1, a message beyond message_size_limit is counted and explained", async () => {
  const { url } = await startMosquitto({ configuration: "message_size_limit 3000" });
  const { plexus, ganglion, incidents } = await join(`${url}?qos=1`);
  await plexus.transmitRaw("a.b", new Uint8Array(4_000));
  await expect.poll(() => Object.values(ganglion.stats().dropped)).toEqual([1]);
  expect(incidents[0].message).toMatch(/message_size_limit|refused/);
});

test("a program ends after close, and after unref", async () => {
  const { url } = await startMosquitto();
  const program = `import { openGanglion } from "plexo";
    await (await openGanglion("${url}")).close();
    (await openGanglion("${url}")).unref();`;
  const ended = promisify(execFile)(process.execPath, ["--input-type=module", "-e", program], {
    timeout: 60_000,
  });
  await expect(ended).resolves.toEqual({ stdout: "", stderr: "" });
});
