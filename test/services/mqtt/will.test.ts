/** The will of a plexus, with a real mosquitto and killed processes. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import process from "node:process";
import { Neuron, openGanglion } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { Relay } from "../../support/relay.ts";
import { quietPlexus } from "../../support/wired.ts";
import { startMosquitto } from "./broker.ts";
import { brewery, join, plainClient } from "./clients.ts";

const Level = new Neuron("Level", brewery, jsonCodec(), { keep: ({ tank }) => tank });
const willTopic = "plexo/$will";
const patiently = { timeout: 10_000 };

const script = `
  import { Namespace, Neuron, openGanglion, Plexus } from "plexo";
  import { jsonCodec } from "plexo/json";
  const [url, tank] = process.argv.slice(1);
  const plexus = new Plexus({ ganglia: [await openGanglion(url)] });
  const keep = (level) => level.tank;
  const Level = new Neuron("Level", new Namespace("dev.brewery"), jsonCodec(), { keep });
  await plexus.transmit(Level, { tank });
  await plexus.flush();
  console.log("ready");`;

async function startPublisher(url, tank) {
  const child = spawn(process.execPath, ["--input-type=module", "-e", script, url, tank], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  await once(child.stdout, "data");
  return child;
}

async function publish(url, tank) {
  const member = await join(url);
  await member.plexus.transmit(Level, { tank });
  await member.plexus.flush();
  return member;
}

/** Subscribes, and records each change of a value's freshness. */
async function watch(plexus, tanks) {
  const state = plexus.state(Level);
  const statusOf = (tank) => state.entry(tank) && (state.entry(tank).stale?.reason ?? "fresh");
  await expect.poll(() => tanks.map(statusOf), patiently).toEqual(tanks.map(() => "fresh"));
  const changes = [];
  state.on("change", ({ key }) => void changes.push(`${key} ${statusOf(key)}`));
  return changes;
}

const places = {
  "on the broker": async (url) => (await join(url)).plexus,
  "behind a bridge": async (url) => {
    const bound = await openGanglion("pair://127.0.0.1:0?bind");
    quietPlexus({ ganglia: [await openGanglion(url), bound] });
    return quietPlexus({ ganglia: [await openGanglion(`pair://127.0.0.1:${bound.address.port}`)] });
  },
};

test.each(Object.keys(places))("a killed publisher's value is stale %s", async (place) => {
  const { port } = await startMosquitto({ acl: "topic plant/plexo/#\ntopic plant/dev/#" });
  const url = `mqtt://127.0.0.1:${port}?prefix=plant`;
  const [child] = await Promise.all([startPublisher(url, "killed"), publish(url, "alive")]);
  const changes = await watch(await places[place](url), ["killed", "alive"]);
  child.kill("SIGKILL");
  await expect.poll(() => changes, patiently).toEqual(["killed connection-lost"]);
});

test.each(Object.keys(places))("a reconnect or a late will is temporary %s", async (place) => {
  const { url, port } = await startMosquitto();
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = { host: "127.0.0.1", port };
  const { client, packets } = await plainClient(url);
  await client.subscribeAsync(willTopic);
  await publish(`mqtt://127.0.0.1:${relay.address.port}`, "one");
  const changes = await watch(await places[place](url), ["one"]);
  const blip = ["one connection-lost", "one fresh"];
  const { target } = relay;
  relay.target = undefined;
  relay.cut();
  await expect.poll(() => changes, patiently).toEqual(["one connection-lost"]);
  relay.target = target;
  await expect.poll(() => changes, patiently).toEqual(blip);
  await client.publishAsync(willTopic, "not a name");
  await client.publishAsync(willTopic, packets[0].payload);
  await expect.poll(() => changes, patiently).toEqual([...blip, ...blip]);
});

/** A proxy that records what the broker sends, and may handle a CONNECT with a will itself. */
async function startProxy(port, refuse) {
  const proxy = { url: "", received: "", refusedCount: 0 };
  const server = createServer((near) => {
    onTestFinished(() => void near.destroy());
    near.on("error", () => {});
    near.once("data", (packet) => {
      if (refuse !== undefined && packet.includes(willTopic)) {
        proxy.refusedCount += 1;
        return refuse(near);
      }
      const far = connect(port, "127.0.0.1").on("error", () => {});
      far.on("data", (data) => (proxy.received += data.toString("latin1"))).write(packet);
      near.pipe(far).pipe(near);
    });
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return Object.assign(proxy, { url: `mqtt://127.0.0.1:${server.address().port}` });
}

test("a publisher gets no wills, and a clean close sends none", async () => {
  const { url, port } = await startMosquitto();
  const { client, packets } = await plainClient(url);
  await client.subscribeAsync(willTopic);
  const proxy = await startProxy(port);
  const sensor = await publish(proxy.url, "sensor");
  const [child, closing] = await Promise.all([startPublisher(url, "killed"), publish(url, "shut")]);
  const changes = await watch((await join(url)).plexus, ["sensor", "killed", "shut"]);
  await closing.plexus.close();
  child.kill("SIGKILL");
  await expect.poll(() => changes, patiently).toEqual(["shut closed", "killed connection-lost"]);
  await Promise.all([sensor.ganglion.flush(), client.unsubscribeAsync(willTopic)]);
  expect(packets).toHaveLength(1);
  expect(proxy.received).toContain("plexo/$talk");
  expect(proxy.received).not.toContain(willTopic);
});

test.each([
  ["a CONNACK", (socket) => socket.end(Uint8Array.of(0x20, 3, 0, 0x87, 0))],
  ["closing", (socket) => socket.end()],
  ["a reset", (socket) => socket.resetAndDestroy()],
])("a broker that refuses the will by %s still works", async (_, refuse) => {
  const { url, port } = await startMosquitto();
  const proxy = await startProxy(port, refuse);
  const { incidents } = await publish(proxy.url, "one");
  await watch((await join(url)).plexus, ["one"]);
  expect([proxy.refusedCount, incidents]).toEqual([1, []]);
});
