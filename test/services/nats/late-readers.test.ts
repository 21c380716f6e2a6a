/** A reader that joins late gets the schema on its type's own path, where no description reaches it. */
import { describe, expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { connect } from "../../../src/client/index.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Question } from "../../../src/core/question.ts";
import { openGanglion } from "../../../src/plexus/open-ganglion.ts";
import { startServer } from "../../integration/client-server/wire.ts";
import { freePort } from "../../support/free-port.ts";
import { paceClock } from "../../support/paced-clock.ts";
import { incidentsOf } from "../../support/pairs.ts";
import { quietPlexus } from "../../support/wired.ts";
import { startPacingMosquitto } from "../mqtt/broker.ts";
import { startPacingServer } from "./server.ts";

function typeOf(meta, options = {}, name = "Heat") {
  const codec = jsonCodec(z.object({ value: z.number().meta(meta), note: z.string().optional() }));
  return new Neuron(name, "dev.brewery", codec, options);
}
const [Read, Written] = [typeOf({ unit: "°C" }), typeOf({ unit: "C", title: "Heat" })];
const kept = { keep: true };
const hidden = { visibility: "hidden" };

async function open(urls, options = {}) {
  const ganglia = await Promise.all([urls].flat().map((url) => openGanglion(url)));
  return quietPlexus({ ganglia, ...options });
}

async function valuesAt(reader, neuron = Read) {
  const values = [];
  await reader.react(neuron, ({ value }) => void values.push(value)).ready;
  return values;
}

const twice = (url) => [url, url];
/** The URLs of the sender and of its readers. */
const networks = {
  mesh: (port) => twice(`mesh://late-${port}`),
  "ws to clients": (port) => [`ws://127.0.0.1:${port}?bind`, `ws://127.0.0.1:${port}`],
  "ws between clients": async (port) => {
    await open(`ws://127.0.0.1:${port}?bind`);
    return twice(`ws://127.0.0.1:${port}`);
  },
  multicast: (port) => twice(`multicast://239.255.0.0/16:${port}`),
  NATS: async () => twice(`nats://${(await startPacingServer({ jetstream: true })).address}`),
  MQTT: async () => twice((await startPacingMosquitto()).url),
};

describe.each(Object.keys(networks))("over %s", (name) => {
  async function urlsOf() {
    // A broker paces the clock itself.
    if (!["NATS", "MQTT"].includes(name)) paceClock();
    return networks[name](await freePort());
  }

  /** Sends one message to a first reader, and one more after a second reader has joined. */
  async function expectLateReader(sender, url) {
    const first = await valuesAt(await open(url));
    await sender.ready(Written);
    await sender.transmit(Written, { value: 1 });
    await expect.poll(() => first).toEqual([1]);
    const reader = await open(url);
    const second = await valuesAt(reader);
    // The reader may not have been discovered yet, so the sender goes on until it has a message.
    await expect
      .poll(async () => {
        if (reader.statsOf(Read).received === 0) await sender.transmit(Written, { value: 2 });
        return reader.statsOf(Read).received;
      })
      .toBeGreaterThan(0);
    await expect.poll(() => second[0]).toBe(2);
  }

  test("a late reader gets the message of a hidden sender", async () => {
    const [near, far] = await urlsOf();
    await expectLateReader(await open(near, hidden), far);
  });

  test("a late reader gets the message of a visible sender", async () => {
    const [near, far] = await urlsOf();
    await expectLateReader(await open(near), far);
  });

  const senders = {
    "a visible sender": (url) => open(url),
    "a hidden sender": (url) => open(url, hidden),
    "a sender that describes no schemas": (url) => open(url, { visibility: "no-schemas" }),
    "a sender without a plexus": async (url) => {
      const ganglion = await openGanglion(url);
      onTestFinished(() => ganglion.close());
      return ganglion;
    },
  };

  test.each(Object.keys(senders))(
    "a late reader behind a bridge gets the message of %s",
    async (kind) => {
      const [near, far] = await urlsOf();
      const pair = `pair://127.0.0.1:${await freePort()}`;
      await (await open([near, `${pair}?bind`])).adapt("dev.>");
      await expectLateReader(await senders[kind](pair), far);
    },
  );

  test("a snapshot brings the schema of a hidden sender", async () => {
    const [near, far] = await urlsOf();
    await (await open(near, hidden)).transmit(typeOf({ unit: "C" }, kept), { value: 1 });
    const state = (await open(far)).state(typeOf({ unit: "°C" }, kept));
    await expect.poll(() => state.fresh()).toEqual({ value: 1 });
  });

  test("all responders get the request of a hidden requester", async () => {
    const [near, far] = await urlsOf();
    const questionOf = (title) =>
      new Question(typeOf({ title }, {}, "Set"), typeOf({ title }, {}, "Done"));
    const [requester, question] = [await open(near, hidden), questionOf("new")];
    for (const title of ["one", "two", "three"])
      await (await open(far, hidden)).answer(questionOf(title), (request) => request).ready;
    const repliesOfAll = async () => {
      const replies = [];
      for await (const reply of requester.askAll(question, { value: 4 })) replies.push(reply.value);
      return replies;
    };
    await requester.ready(question.asked);
    // A responder may not have been discovered yet, but none may refuse the request.
    let replies = [];
    while (replies.length < 3) {
      replies = await repliesOfAll();
      expect(replies).toEqual(replies.map(() => ({ value: 4 })));
    }
  });
});

test("a pair's peer keeps the schema of a type to which it subscribes only later", async () => {
  paceClock();
  const pair = `pair://127.0.0.1:${await freePort()}`;
  const [reader, sender] = [await open(`${pair}?bind`), await open(pair, hidden)];
  await sender.ready(Written);
  await sender.transmit(Written, { value: 1 });
  await expect.poll(() => reader.stats().received).toBe(1);
  const values = await valuesAt(reader);
  await sender.transmit(Written, { value: 2 });
  await expect.poll(() => values).toEqual([2]);
});

test("a kept value arrives although its schema does not fit into the snapshot", async () => {
  paceClock();
  const pair = `pair://127.0.0.1:${await freePort()}`;
  const Long = typeOf({ description: "long ".repeat(2_000) }, kept);
  const sender = await open(pair, hidden);
  const reader = await open(`${pair}?bind&messageBytesMax=4096`);
  await sender.transmit(Long, { value: 1 });
  await expect.poll(() => reader.stats().received).toBe(1);
  const state = reader.state(Long);
  await expect.poll(() => state.fresh()).toEqual({ value: 1 });
});

describe("logins that have only their topic", () => {
  async function loginsOn() {
    const { address } = await startPacingServer({
      configuration: `authorization { users: [
        { user: camera, password: a, permissions: { publish: "${Read.name}", subscribe: { deny: ">" } } }
        { user: panel, password: a, permissions: { publish: { deny: ">" }, subscribe: "${Read.name}" } }
        { user: admin, password: a }
      ] }
      no_auth_user: admin`,
    });
    return async (user) =>
      quietPlexus({ ganglia: [await openGanglion(`nats://${address}`, { user, password: "a" })] });
  }

  test("a reader that joins a fast sender loses no message", async () => {
    const login = await loginsOn();
    const camera = await login("camera");
    let count = 0;
    const send = () => camera.transmit(Written, { value: count++ });
    await Promise.all(Array.from({ length: 100 }, send));
    await camera.flush();
    const values = await valuesAt(await login("panel"));
    await expect.poll(() => send().then(() => values.length)).toBeGreaterThan(0);
    await expect.poll(() => values).toEqual(Array.from({ length: count - 100 }, (_, n) => 100 + n));
  });

  test("a late reader refuses another unit, and names it", async () => {
    const login = await loginsOn();
    const [camera, Fahrenheit] = [await login("camera"), typeOf({ unit: "°F" })];
    await camera.transmit(Fahrenheit, { value: 68 });
    await camera.flush();
    const panel = await login("panel");
    const [incidents, values] = [incidentsOf(panel), await valuesAt(panel)];
    await camera.transmit(Fahrenheit, { value: 69 });
    await expect.poll(() => panel.statsOf(Read).dropped.undecodable).toBe(1);
    expect([values, incidents.of("schema-mismatch")[0].message]).toEqual([
      [],
      expect.stringContaining("°F"),
    ]);
  });

  test("the clients of two servers exchange messages, also with a server that starts later", async () => {
    const login = await loginsOn();
    async function clientOf(user) {
      const { plexus, url } = await startServer();
      plexus.infuse(await login(user));
      const client = connect(url);
      onTestFinished(() => client.close());
      return client;
    }
    const camera = await clientOf("camera");
    for (const value of [1, 2]) {
      const values = await valuesAt(await clientOf("panel"));
      await camera.transmit(Written, { value });
      await expect.poll(() => values[0]).toBe(value);
    }
  });
});

test.each(["NATS", "MQTT", "multicast"])(
  "on open %s, only the first message of a visible sender has the schema",
  async (name) => {
    if (name === "multicast") paceClock();
    const [url] = await networks[name](await freePort());
    const [reader, sender, records] = [await open(url), await open(url), []];
    await reader.reactRaw(Read.name, (_, { schemaRecord }) => void records.push(schemaRecord))
      .ready;
    await sender.ready(Written);
    for (const value of [1, 2, 3]) {
      await sender.transmit(Written, { value });
      await expect.poll(() => records.length).toBe(value);
    }
    expect(records.map(Boolean)).toEqual([true, false, false]);
  },
);

test("a sender without a login repeats its schema once the broker has denied it something", async () => {
  const { address } = await startPacingServer({
    configuration: `authorization { users: [
      { user: guest, password: a, permissions: { publish: "${Read.name}", subscribe: "${Read.name}" } }
    ] }
    no_auth_user: guest`,
  });
  const url = `nats://${address}`;
  const sender = await open(url);
  await sender.transmit(Written, { value: 1 });
  await sender.flush();
  const values = await valuesAt(await open(url));
  await sender.transmit(Written, { value: 2 });
  await expect.poll(() => values).toEqual([2]);
});

test("a reader that cannot fetch a schema names the permission", async () => {
  const url = `nats://${(await startPacingServer()).address}`;
  const [reader, sender] = [await open(url), await open(`${url}?schemaBytesMax=0`, hidden)];
  const incidents = incidentsOf(reader);
  await valuesAt(reader);
  await sender.transmit(Written, { value: 1 });
  await expect
    .poll(() => incidents.of("schema-unchecked")[0]?.message)
    .toMatch(/is not available; .*subjects of \$plexo\.Network\.json/);
});

test("a hidden sender's burst on a broker repeats its schema only a few times", async () => {
  const url = `nats://${(await startPacingServer({ jetstream: true })).address}`;
  const [reader, sender, records] = [await open(url), await open(url, hidden), []];
  await reader.reactRaw(Read.name, (_, { schemaRecord }) => void records.push(schemaRecord)).ready;
  const startMs = performance.now();
  await Promise.all(Array.from({ length: 500 }, (_, value) => sender.transmit(Written, { value })));
  const repeatsMax = 9 + (performance.now() - startMs) / 250;
  await expect.poll(() => records.length).toBe(500);
  expect(records.filter(Boolean).length).toBeLessThanOrEqual(repeatsMax);
});

test.each(["NATS", "MQTT"])(
  "on %s, a late reader gets the last message of a sender that closes",
  async (name) => {
    const [url] = await networks[name]();
    const sender = await open(url);
    await sender.transmit(Written, { value: 1 });
    // The sender no longer expects observers of its first message.
    const settledMs = performance.now() + 1_000;
    await expect.poll(() => performance.now()).toBeGreaterThan(settledMs);
    const values = await valuesAt(await open(url));
    await sender.transmit(Written, { value: 2 });
    await sender.close();
    await expect.poll(() => values).toEqual([2]);
  },
);

test("a reader does not announce the schema of a hidden sender", async () => {
  const [url] = await networks.NATS();
  const [reader, sender] = [await open(url), await open(url, hidden)];
  const values = await valuesAt(reader);
  await sender.transmit(Written, { value: 1 });
  await expect.poll(() => values).toEqual([1]);
  expect(reader.internals.synapses.find(Read.name).receivedSchemas).toBeUndefined();
});

test("a reader knows its own schema as 0.10 has described it, without the names of enums", async () => {
  const [url] = await networks.NATS();
  const modeOf = (value) => new Neuron("Mode", "dev.brewery", jsonCodec(z.object({ value })));
  const [Named, Unnamed] = [modeOf(z.enum({ Off: 0, On: 1 })), modeOf(z.literal([0, 1]))];
  const values = await valuesAt(await open(url), Named);
  await (await open(`${url}?schemaBytesMax=0`, hidden)).transmit(Unnamed, { value: 1 });
  await expect.poll(() => values).toEqual([1]);
});
