/** A schema never costs its message, whatever size limit a broker, a stream or a subscriber has. */
import { jetstreamManager } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";
import { connectAsync } from "mqtt";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { z } from "zod";
import { ReplyInbox } from "../../../src/brokers/nats/reply-inbox.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Question } from "../../../src/core/question.ts";
import { openGanglion } from "../../../src/plexus/open-ganglion.ts";
import { freePort } from "../../support/free-port.ts";
import { quietPlexus } from "../../support/wired.ts";
import { startPacingMosquitto } from "../mqtt/broker.ts";
import { startPacingServer } from "./server.ts";

function typeOf(name, schemaBytes) {
  const codec = jsonCodec(z.number().describe("x".repeat(schemaBytes)));
  return new Neuron(name, new Namespace("shop"), codec);
}
const [Long, Short] = [typeOf("Long", 5_000), typeOf("Short", 200)];

async function join(url, options) {
  const plexus = quietPlexus({ ganglia: [await openGanglion(url, options)] });
  const incidents = [];
  plexus.on("incident", ({ message }) => incidents.push(message));
  return { plexus, incidents };
}

const summaryOf = (message) => [
  message.json(),
  (message.headers ?? message.header).has("Plexo-Schema-Record"),
];

/** A server, with a non-plexo subscriber to all subjects. */
async function startNats(options = { jetstream: true }) {
  const { address } = await startPacingServer(options);
  const client = await connect({ servers: address });
  onTestFinished(() => client.close());
  const all = [];
  client.subscribe(">", { callback: (_, message) => void all.push(message) });
  await client.flush();
  const seen = () => all.filter(({ subject }) => subject.startsWith("shop.")).map(summaryOf);
  return { url: `nats://${address}`, client, all, seen };
}

/** Returns a function that reads the stream. */
async function capture(client, limits) {
  const { streams } = await jetstreamManager(client);
  await streams.add({ name: "AUDIT", subjects: ["shop.>"], ...limits });
  return async () => {
    const { messages: length } = (await streams.info("AUDIT")).state;
    const reads = Array.from({ length }, (_, at) => streams.getMessage("AUDIT", { seq: at + 1 }));
    return (await Promise.all(reads)).map(summaryOf);
  };
}

function spyOnLookups() {
  const spy = vi.spyOn(ReplyInbox.prototype, "request");
  onTestFinished(() => spy.mockRestore());
  return spy;
}

describe("a capturing stream", () => {
  test.each([
    [{ max_msg_size: 4_096 }, "", true],
    [{ max_msg_size: 4_096 }, "?stream=AUDIT", true],
    [{ max_msg_size: 300 }, "", false],
    [{ max_bytes: 4_096 }, "", true],
  ])("with %o stores all messages of a script%s", async (limits, query, isShortKept) => {
    const { url, client } = await startNats();
    const stored = await capture(client, limits);
    const { plexus, incidents } = await join(url + query);
    for (const [at, type] of [Long, Short, Long].entries()) await plexus.transmit(type, at);
    await plexus.close({ lingerMs: 60_000 });
    await expect.poll(stored).toEqual([
      [0, false],
      [1, isShortKept],
      [2, false],
    ]);
    if (query === "") expect(incidents).toEqual([]);
  });

  test("that is newer than a bridge stores a forwarded message", async () => {
    const { url, client } = await startNats();
    const pair = `pair://127.0.0.1:${await freePort()}`;
    const ganglia = [await openGanglion(`${pair}?bind`), await openGanglion(url)];
    await quietPlexus({ ganglia }).adapt("shop.>");
    const stored = await capture(client, { max_msg_size: 4_096 });
    const { plexus } = await join(pair);
    await plexus.transmit(Long, 1);
    await expect.poll(stored).toEqual([[1, false]]);
  });

  test.each([0, 5_000])(
    "stores the message if JetStream is silent, with lingerMs %i",
    async (lingerMs) => {
      const { url, client } = await startNats();
      const stored = await capture(client, { max_msg_size: 4_096 });
      spyOnLookups().mockReturnValue(() => {});
      const { plexus } = await join(url, { lingerMs });
      await plexus.transmit(Long, 1);
      await plexus.close();
      await expect.poll(stored).toEqual([[1, false]]);
    },
  );
});

const usersWith = (permissions) =>
  `users: [{ user: admin, password: a }, { user: shop, password: s, permissions: { ${permissions} } }]`;
const restricted = (permissions) => `authorization { ${usersWith(permissions)} }`;

describe.each([
  ["no stream", true, restricted(""), 2],
  ["a server without JetStream", false, restricted(""), 0],
  ["an account without JetStream", true, `accounts { A { ${usersWith("")} } }`, 2],
  ["no permission to list streams", true, restricted('publish: { deny: "$JS.>" }'), 1],
  ["no permission for an inbox", true, restricted('subscribe: { deny: "_INBOX.>" }'), 1],
])("with %s", (_title, jetstream, users, lookupCount) => {
  const start = () => startNats({ jetstream, configuration: `${users}\nno_auth_user: admin` });
  const login = { user: "shop", password: "s" };

  // After a timeout, the schema would be missing.
  test("a burst keeps its schemas and its order, and fills no queue", async () => {
    const [{ url, seen }, lookups] = [await start(), spyOnLookups()];
    const { plexus, incidents } = await join(url, { ...login, queue: { policy: "drop-oldest" } });
    const values = Array.from({ length: 2_000 }, (_, at) => at);
    await Promise.all(values.map((value) => plexus.transmit(Long, value)));
    await plexus.flush();
    await plexus.transmit(Short, -1);
    await expect.poll(() => seen().map(([value]) => value)).toEqual([...values, -1]);
    expect([seen()[0][1], seen().at(-1)[1]]).toEqual([true, true]);
    expect([incidents, lookups.mock.calls.length]).toEqual([[], lookupCount]);
  });

  test("a reply does not overtake a first message", async () => {
    const { url, client, all } = await start();
    const { plexus } = await join(url, login);
    const question = new Question(Short, typeOf("Done", 1));
    await plexus.answer(question, async () => {
      await plexus.transmit(Long, 1);
      return 2;
    }).ready;
    client.publish(Short.name, "0", { reply: "back" });
    const order = [Long.name, "back"];
    await expect
      .poll(() => all.map(({ subject }) => subject).filter((each) => order.includes(each)))
      .toEqual(order);
  });
});

test.each([
  ["NATS", async () => (await startNats({ configuration: "max_payload: 4096" })).url],
  ["MQTT", async () => (await startPacingMosquitto({ configuration: "max_packet_size 4096" })).url],
])("traced messages, requests and replies arrive around the limit of %s", async (_, start) => {
  const url = await start();
  const trace = {
    traceparent: `00-${"1".repeat(32)}-${"2".repeat(16)}-01`,
    baggage: `a=${"b".repeat(1_500)}`,
  };
  const { plexus: near, incidents } = await join(url, { traceContext: () => trace });
  const { plexus: far } = await join(url);
  const [sizes, got] = [[500, 1_000, 1_500, 2_500, 3_500, 5_000], []];
  for (const size of sizes) {
    const [event, request, reply] = ["Event", "Ask", "Reply"].map((name) =>
      typeOf(name + size, size),
    );
    const question = new Question(request, reply);
    await far.react(event, (value) => void got.push(value)).ready;
    await far.answer(question, (value) => value).ready;
    await near.transmit(event, size);
    expect(await near.ask(question, size)).toBe(size);
  }
  await expect.poll(() => got).toEqual(sizes);
  expect(incidents).toEqual([]);
});

describe("schemaBytesMax", () => {
  test.each([0, 500])("of %i omits longer schemas on NATS", async (bytesMax) => {
    const { url, seen } = await startNats();
    const { plexus } = await join(`${url}?schemaBytesMax=${bytesMax}`);
    for (const type of [Long, Short]) await plexus.transmit(type, 1);
    await expect.poll(seen).toEqual([
      [1, false],
      [1, bytesMax > 0],
    ]);
  });

  test("lets an MQTT subscriber with a packet limit get messages, requests and replies", async () => {
    // This limit applies to the frame of a reply, and the broker does not announce it.
    const { url } = await startPacingMosquitto({ configuration: "message_size_limit 2048" });
    const device = await connectAsync(url, {
      protocolVersion: 5,
      properties: { maximumPacketSize: 1_024 },
    });
    onTestFinished(() => device.endAsync(true));
    const got = [];
    device.on("message", (_, payload) => got.push(Number(payload)));
    await device.subscribeAsync("shop/#");
    const { plexus: near } = await join(`${url}?schemaBytesMax=600`);
    const { plexus: far } = await join(`${url}?schemaBytesMax=600`);
    const question = new Question(typeOf("Ask", 350), typeOf("Reply", 5_000));
    await far.answer(question, () => 3).ready;
    await near.transmit(Long, 1);
    expect(await near.ask(question, 2)).toBe(3);
    await expect.poll(() => got).toEqual([1, 2, 3]);
  });

  test.each(["nats", "mqtt"])("must not be negative for %s", async (scheme) => {
    const opened = openGanglion(`${scheme}://127.0.0.1:${await freePort()}`, {
      schemaBytesMax: -1,
    });
    await expect(opened).rejects.toThrow("schemaBytesMax is -1");
  });
});
