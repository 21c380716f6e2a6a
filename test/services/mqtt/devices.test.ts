/** `Broker`, and devices beside plexo topics, with MQTT 5 and with a broker that has only 3.1.1. */
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { openGanglion } from "plexo";
import { routeIn, routeOut } from "plexo/mqtt";
import { describe, expect, onTestFinished, test } from "vitest";
import { openBroker } from "../../../src/brokers/mqtt/open-broker.ts";
import { Relay } from "../../support/relay.ts";
import { startMosquitto } from "./broker.ts";
import { Count, countsAt, join, plainClient } from "./clients.ts";

const one = Uint8Array.of(0x31);

/** mosquitto behind a proxy that refuses version 5, as MQTT 3.1.1 prescribes in 3.1.2.2. */
async function startOldBroker() {
  const { port } = await startMosquitto();
  const proxy = createServer((near) => {
    near.on("error", () => {});
    near.once("data", (first) => {
      if (first[8] === 5) return void near.end(Uint8Array.of(0x20, 2, 0, 1));
      const far = connect({ host: "127.0.0.1", port, noDelay: true }).on("error", () =>
        near.destroy(),
      );
      far.write(first);
      near.setNoDelay().pipe(far).pipe(near);
    });
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void proxy.close());
  return { url: `mqtt://127.0.0.1:${proxy.address().port}` };
}

async function open(url, options = {}) {
  const incidents = [];
  const broker = await openBroker(url, {
    report: (incident) => incidents.push(incident),
    ...options,
  });
  onTestFinished(() => broker.close());
  const listen = async (filter) => {
    const heard = [];
    await broker.subscribe(filter, ({ topic, isReplay }) =>
      heard.push(isReplay ? `${topic} replayed` : topic),
    ).ready;
    return heard;
  };
  return { broker, incidents, listen };
}

describe.each([
  ["5", startMosquitto],
  ["3.1.1", startOldBroker],
])("with MQTT %s", (_, start) => {
  test("each listener gets a message once, although filters overlap", async () => {
    const { broker, listen } = await open((await start()).url);
    const all = [
      await listen("a/+"),
      await listen("+/b"),
      await listen("a/b"),
      await listen("a/b"),
    ];
    const end = await listen("end");
    for (const topic of ["a/b", "end"]) await broker.publish(topic, one);
    await expect.poll(() => end).toEqual(["end"]);
    expect(all).toEqual([["a/b"], ["a/b"], ["a/b"], ["a/b"]]);
  });

  test("invalid names are refused without ending the connection", async () => {
    const { broker, incidents, listen } = await open((await start()).url);
    for (const name of ["", "a/#/b", "a\u0000", "a/".repeat(300)]) {
      await listen(name);
      await expect(broker.publish(name, one)).rejects.toThrow("not a valid MQTT topic name");
    }
    await Promise.all(Array.from({ length: 200 }, () => broker.publish("a", one)));
    expect(incidents.map(({ kind }) => kind)).toEqual(Array(4).fill("connection-failed"));
  });

  test("routes work in both directions, and their messages are no plexo topics", async () => {
    const { url } = await start();
    const { client, packets } = await plainClient(url, { protocolVersion: 4 });
    await client.subscribeAsync("cmnd/count");
    const routes = [routeIn("tele/count", Count), routeOut(Count, "cmnd/count")];
    const member = await join(url, { routes });
    await member.plexus.transmit(Count, 1);
    await expect.poll(() => packets.map(({ payload }) => payload.toString())).toEqual(["1"]);
    const topics = [];
    await member.plexus.reactRaw(">", (_bytes, { topic }) => void topics.push(topic)).ready;
    const counts = await countsAt(member);
    for (const text of ["2", "3"]) client.publish("tele/count", text);
    await expect.poll(() => counts).toEqual([2, 3]);
    expect(topics).toEqual([Count.name, Count.name]);
  });
});

test("a 3.1.1 broker is refused without routes, also with waitForServer", async () => {
  const { url } = await startOldBroker();
  await expect(openGanglion(`${url}?waitForServer`)).rejects.toThrow("supports only MQTT 3.1.1");
});

test("a replay goes only to the listener that has just subscribed", async () => {
  const { broker, listen } = await open((await startMosquitto()).url);
  await broker.publish("a/b", one, { retain: true });
  const all = [await listen("a/b"), await listen("a/b"), await listen("a/#")];
  await broker.publish("a/b", one);
  await expect.poll(() => all).toEqual(all.map(() => ["a/b replayed", "a/b"]));
});

test("the will is published when the connection breaks, but not after close", async () => {
  const { url, port } = await startMosquitto();
  const observer = await open(url);
  const wills = await observer.listen("will/+");
  await (await open(url, { will: { topic: "will/closed", payload: one } })).broker.close();
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = { host: "127.0.0.1", port };
  const { broker } = await open(`mqtt://127.0.0.1:${relay.address.port}`, {
    will: { topic: "will/cut", payload: one },
  });
  const changes = [];
  broker.onConnection((isConnected) => changes.push(isConnected));
  relay.cut();
  await expect.poll(() => [wills, changes]).toEqual([["will/cut"], [false, true]]);
  await broker.close();
});
