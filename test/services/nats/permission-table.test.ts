/** The table of docs/permissions.md suffices, and the broker has nothing to deny. */
import { describe, expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Neuron, openGanglion, Plexus, Question } from "../../../src/index.ts";
import { until } from "../../../src/testing/until.ts";
import { mosquittoAclOf, natsAuthorizationOf, password } from "../../support/permissions.ts";
import { startMosquitto } from "../mqtt/broker.ts";
import { startServer } from "./server.ts";

const typeOf = (name, options) =>
  new Neuron(name, "dev.brewery", jsonCodec(z.object({ count: z.number() })), options);
const [Alarm, Level] = [typeOf("Alarm"), typeOf("Level", { keep: true })];
const Stock = new Question(typeOf("Count"), typeOf("Counted"));
const pair = ["dev.brewery.Count.json", "dev.brewery.Counted.json"];

const usersOf = (topics, stream) => ({
  sensor: { sends: topics, stream },
  display: { reads: topics, stream },
  shop: { asks: [pair], stream },
  cellar: { answers: [pair], stream },
});

async function startNats(topics, stream) {
  const configuration = natsAuthorizationOf(usersOf(topics, stream));
  const server = await startServer({ configuration, jetstream: stream !== undefined });
  return { url: `nats://${server.address}${stream ? `?stream=${stream}` : ""}`, server };
}

const brokers = {
  NATS: (topics) => startNats(topics),
  "NATS with a stream": (topics) => startNats(topics, "PLANT"),
  async MQTT(topics) {
    const users = usersOf(topics);
    const server = await startMosquitto({
      users: Object.fromEntries(Object.keys(users).map((user) => [user, password])),
      acl: mosquittoAclOf(users),
      countsTraffic: true,
    });
    return { url: server.url, server };
  },
};

async function join(url, user, incidents = []) {
  const plexus = new Plexus({ ganglia: [await openGanglion(url, { user, password })] });
  plexus.on("incident", ({ message }) => incidents.push(`${user}: ${message}`));
  onTestFinished(() => plexus.close());
  return plexus;
}

describe.each(Object.entries(brokers))("on %s", (_, start) => {
  test.each([
    ["single topics", [Alarm.name, Level.name]],
    ["a namespace", ["dev.brewery.*.*"]],
  ])("messages, state and requests work with the rows for %s", async (_name, topics) => {
    const [{ url, server }, incidents, alarms] = [await start(topics), [], []];
    const programs = [];
    for (const user of ["sensor", "display", "shop", "cellar", "cellar"])
      programs.push(await join(url, user, incidents));
    const [sensor, display, shop, ...cellars] = programs;

    await sensor.transmit(Level, { count: 1 });
    await sensor.flush();
    const level = display.state(Level);
    await until("the snapshot has come", () => level.fresh()?.count === 1);
    await display.react(Alarm, ({ count }) => void alarms.push(count)).ready;
    await sensor.transmit(Alarm, { count: 2 });
    await expect.poll(() => alarms).toEqual([2]);
    for (const cellar of cellars) await cellar.answer(Stock, (request) => request).ready;
    for (let count = 0; count < 20; count++)
      expect(await shop.ask(Stock, { count })).toEqual({ count });
    await sensor.close();
    await until("it is stale", () => level.entry().stale?.reason === "closed");
    for (const each of programs) await each.close();

    expect(incidents).toEqual([]);
    const lines = server.log.split("\n");
    expect(lines.filter((line) => /Violation|Denied/.test(line))).toEqual([]);
  });
});

test("a state takes four subscriptions, and its sender three", async () => {
  const { url, server } = await startNats([Level.name]);
  const count = async () => (await server.subjects(/^\$plexo\.\$plexo/)).length;
  const sensor = await join(url, "sensor");
  await sensor.transmit(Level, { count: 1 });
  await sensor.flush();
  await expect.poll(count).toBe(3);
  await (await join(url, "display")).state(Level).ready;
  expect(await count()).toBe(7);
});
