/** A sender's first message has its schema, on NATS and on the transports that a bridge joins to it. */
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { z } from "zod";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Impulse } from "../../../src/core/impulse.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Question } from "../../../src/core/question.ts";
import { Receptor } from "../../../src/core/receptor.ts";
import { identityOf } from "../../../src/core/schema-identity.ts";
import { CustomGanglion } from "../../../src/ganglion/custom.ts";
import { ControlRouter } from "../../../src/plexus/control/router.ts";
import { openGanglion } from "../../../src/plexus/open-ganglion.ts";
import { networkTopic } from "../../../src/protocol/kept/network-topic.ts";
import { freePort } from "../../support/free-port.ts";
import { paceClock } from "../../support/paced-clock.ts";
import { incidentsOf } from "../../support/pairs.ts";
import { quietPlexus } from "../../support/wired.ts";
import { startPacingMosquitto } from "../mqtt/broker.ts";
import { startPacingServer } from "./server.ts";

function typeOf(meta, name = "Heat") {
  const codec = jsonCodec(z.object({ value: z.number().meta(meta), note: z.string().optional() }));
  return new Neuron(name, new Namespace("dev.brewery"), codec);
}
const [Celsius, Fahrenheit] = [typeOf({ unit: "°C" }), typeOf({ unit: "°F" })];
const Long = typeOf({ unit: "°F", description: "long ".repeat(10_000) });

const twice = (url) => [url, url];
const urls = {
  pair: (port) => [`pair://127.0.0.1:${port}?bind`, `pair://127.0.0.1:${port}`],
  "ws to a server": (port) => [`ws://127.0.0.1:${port}?bind`, `ws://127.0.0.1:${port}`],
  "ws to a client": (port) => urls["ws to a server"](port).reverse(),
  multicast: (port) => twice(`multicast://239.255.0.0/16:${port}?interface=127.0.0.1`),
  NATS: async () => twice(`nats://${(await startPacingServer()).address}`),
  MQTT: async () => twice((await startPacingMosquitto()).url),
};

/** The reader and the sender. */
async function programs(addresses, senderOptions) {
  const [near, far] = await Promise.all(addresses.map((url) => openGanglion(url)));
  const sender = quietPlexus({ ganglia: [far], name: "sondé", ...senderOptions });
  return [quietPlexus({ ganglia: [near] }), sender];
}

function countSearches() {
  const spy = vi.spyOn(ControlRouter.prototype, "subscribe");
  onTestFinished(() => spy.mockRestore());
  return () => spy.mock.calls.filter(([topic]) => topic === networkTopic).length;
}

/** Lists a change for each message that the reader refuses: "unit" only if it has the schema. */
async function changesAt(reader, got = []) {
  const missed = (_, { message }) => got.push(message.includes("the unit is") ? "unit" : message);
  const receptor = new Receptor(Celsius, () => void got.push("none"), {}, missed);
  await reader.subscribeReceptor(Celsius, receptor).ready;
  return got;
}

async function recordsAt(reader) {
  const got = [];
  await reader.reactRaw(Celsius.name, (_, { schemaRecord }) => void got.push(!!schemaRecord)).ready;
  return got;
}

describe.each(Object.keys(urls))("over %s", (transport) => {
  const open = async () => {
    // A broker paces the clock itself.
    if (!["NATS", "MQTT"].includes(transport)) paceClock();
    return programs(await urls[transport](await freePort()));
  };

  test("only the first message has a schema of 50 kB, and the reader fetches nothing", async () => {
    const [[reader, sender], searchCount] = [await open(), countSearches()];
    const incidents = incidentsOf(reader);
    const [changes, records] = [await changesAt(reader), await recordsAt(reader)];
    await sender.ready(Long);
    for (const value of [68, 69]) await sender.transmit(Long, { value });
    await expect.poll(() => changes).toEqual(["unit", "unit"]);
    expect([records, searchCount()]).toEqual([[true, false], 0]);
    expect(incidents.of("schema-mismatch")[0].message).toContain("sondé");
  });

  test("a request and its reply bring their schemas", async () => {
    const [[responder, requester], searchCount] = [await open(), countSearches()];
    const questionOf = (title) => new Question(typeOf({ title }, "Set"), typeOf({ title }, "Done"));
    await responder.answer(questionOf("old"), (request) => request).ready;
    const question = questionOf("new");
    // A server does not wait for a client that has not connected yet.
    await requester.ready(question.asked);
    expect(await requester.ask(question, { value: 4 })).toEqual({ value: 4 });
    expect(searchCount()).toBe(0);
  });
});

test.each(["hidden", "no-schemas"])(
  "a sender with the visibility %s sends its schema too",
  async (visibility) => {
    const [reader, outer] = await programs(urls.pair(await freePort()));
    const [records, inner] = [await recordsAt(reader), quietPlexus({ visibility })];
    outer.infuse(inner);
    await inner.transmit(Fahrenheit, { value: 68 });
    await expect.poll(() => records).toEqual([true]);
  },
);

test.each(["pair", "ws to a server", "multicast"])(
  "over %s, a message arrives although its schema does not fit",
  async (transport) => {
    const [near, far] = urls[transport](await freePort());
    const limited = `${near}&messageBytesMax=4096`;
    const [reader, sender] = await programs([limited, near === far ? limited : far]);
    const records = await recordsAt(reader);
    await sender.ready(Long);
    await sender.transmit(Long, { value: 68 });
    await expect.poll(() => records).toEqual([false]);
  },
);

test("a custom medium that refuses the schema still carries the message", async () => {
  const near = new CustomGanglion({ send() {} });
  const far = new CustomGanglion({
    async send(message) {
      if (message.length > 1_500) throw new Error("too long");
      await near.receive(message);
    },
  });
  const [records, sender] = [await recordsAt(near), quietPlexus({ ganglia: [far] })];
  for (const neuron of [Long, Fahrenheit]) await sender.transmit(neuron, { value: 68 });
  await expect.poll(() => records).toEqual([false, true]);
});

test("the schema goes with the next message if the first is refused", async () => {
  const [reader, sender] = await programs(await urls.NATS());
  const records = await recordsAt(reader);
  await sender.ready(Long);
  await expect(sender.transmit(Long, { value: 1, note: "x".repeat(2 ** 21) })).rejects.toThrow(
    "too long",
  );
  await sender.transmit(Long, { value: 68 });
  await expect.poll(() => records).toEqual([true]);
});

test("all members of a group find the schema of a sender that has exited", async () => {
  const [url] = await urls.NATS();
  const [changes, sent] = [[], []];
  for (const member of await programs(twice(`${url}?group=cellar`)))
    await changesAt(member, changes);
  // No request can reach this sender.
  const sender = quietPlexus({
    ganglia: [new CustomGanglion({ send: (each) => void sent.push(each) })],
  });
  for (let value = 0; value < 40; value++) await sender.transmit(Fahrenheit, { value });
  await sender.close();
  const inlet = new CustomGanglion({ send() {} });
  await quietPlexus({ ganglia: [inlet, await openGanglion(url)] }).adapt("dev.>");
  for (const message of sent) await inlet.receive(message);
  await expect.poll(() => changes).toEqual(Array(40).fill("unit"));
});

test("a long schema from one client does not hide the server's schema from another", async () => {
  const [near, far] = urls["ws to a server"](await freePort());
  const [server, client] = await programs([`${near}&messageBytesMax=65536`, far]);
  const got = [];
  await server.react(Fahrenheit, ({ value }) => void got.push(value)).ready;
  await server.transmit(Fahrenheit, { value: 1 });
  for (const neuron of [Long, typeOf({ unit: "°F", description: "wide ".repeat(10_000) })]) {
    await client.ready(neuron);
    await client.transmit(neuron, { value: 2 });
  }
  await expect.poll(() => got).toEqual([1, 2, 2]);
  const changes = await changesAt(quietPlexus({ ganglia: [await openGanglion(far)] }));
  await server.transmit(Fahrenheit, { value: 68 });
  await expect.poll(() => changes).toHaveLength(1);
  expect(changes).toEqual(["unit"]);
});

test.each([JSON.stringify(identityOf(Celsius.codec).schema), "[", "null"])(
  "a record that does not have the message's id is ignored: %#",
  async (record) => {
    const [reader, sender] = await programs(urls.pair(await freePort()));
    const changes = await changesAt(reader);
    const addSchemaRecord = Reflect.get(Impulse.prototype, "addSchemaRecord");
    const spy = vi.spyOn(Impulse.prototype, "addSchemaRecord").mockImplementation(function () {
      addSchemaRecord.call(this, record.replace("°", "\\u00b0"));
    });
    onTestFinished(() => spy.mockRestore());
    await sender.transmit(Fahrenheit, { value: 68 });
    await expect.poll(() => changes).toEqual(["unit"]);
  },
);
