/** On NATS and MQTT, a requester receives only the offers and heartbeats of the types that it asks. */
import { connect as connectBare } from "@nats-io/transport-node";
import { connectAsync } from "mqtt";
import { Neuron, openGanglion, type Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { describe, expect, onTestFinished, test } from "vitest";
import { pathKind } from "../../../src/brokers/shared/direct/messages.ts";
import { systemClock } from "../../../src/io/clock.ts";
import { decodeKeptMessage } from "../../../src/protocol/kept/control-codec.ts";
import { answersTopic } from "../../../src/protocol/requests/control-priority.ts";
import { Fleet } from "../../support/fleet.ts";
import {
  collect,
  createNetwork,
  openBridge,
  patient,
  quietPlexus,
  Receipt,
  range,
  shop,
} from "../../support/requests/network.ts";
import { startPacingMosquitto } from "../mqtt/broker.ts";
import { connect, startPacingServer } from "./server.ts";

/** By the paced clock. */
const sleep = (delayMs: number) =>
  new Promise<void>((resolve) => systemClock.startTimer(delayMs, resolve));
const job = (index: number) => new Question(new Neuron(`Job${index}`, shop, jsonCodec()), Receipt);
/** Unlike `ask`, it waits for all offers. */
const askAll = async (plexus: Plexus, index: number) =>
  (await collect(plexus.askAll(job(index), 0, patient)))
    .map(({ value }) => Number(value))
    .toSorted((a, b) => a - b);

const brokers = {
  async NATS(receive: (frame: Uint8Array) => void) {
    const { address } = await startPacingServer();
    const client = await connectBare({ servers: address });
    onTestFinished(() => client.close());
    client.subscribe("$plexo.>", { callback: (_, { data }) => receive(data) });
    await client.flush();
    return `nats://${address}`;
  },
  async MQTT(receive: (frame: Uint8Array) => void) {
    const { url } = await startPacingMosquitto();
    const client = await connectAsync(url, { protocolVersion: 5 });
    onTestFinished(() => client.endAsync(true));
    client.on("message", (_, payload) => receive(payload));
    await client.subscribeAsync("plexo/$talk/#");
    return url;
  },
};

async function openBroker(name: keyof typeof brokers) {
  /** The plexuses that have sent a reply to `follow`, or a heartbeat other than a subscriber query. */
  const senders = new Set<string>();
  const url = await brokers[name]((frame) => {
    // The messages of direct requests have another format.
    if (frame[16] >= pathKind) return;
    const message = decodeKeptMessage(frame.subarray(16));
    if (message?.topic !== answersTopic || ["follow", "letter"].includes(message.kind)) return;
    if (message.kind !== "beat" || !message.seeks) senders.add(message.from);
  });
  const join = async () => quietPlexus([await openGanglion(url)]);
  const serve = async (index: number, plexus?: Plexus) => {
    const responder = plexus ?? (await join());
    await responder.answer(job(index), () => index).ready;
    await responder.flush();
    return responder;
  };
  return { url, senders, join, serve };
}

describe.each(["NATS", "MQTT"] as const)("%s", (name) => {
  test("responders of other types stay silent, whether they start before or after the requester", async () => {
    const { senders, join, serve } = await openBroker(name);
    await Promise.all([serve(0), serve(1)]);
    expect(await askAll(await join(), 0)).toEqual([0]);
    await serve(2);
    await sleep(2_200);
    await expect.poll(() => senders.size).toBe(1);
  });

  test("the first request of a further type reaches all its responders", async () => {
    const { join, serve } = await openBroker(name);
    await Promise.all([serve(0), serve(1), serve(1), serve(2)]);
    const requester = await join();
    expect(await askAll(requester, 0)).toEqual([0]);
    expect(await askAll(requester, 1)).toEqual([1, 1]);
    expect(await requester.ask(job(2), 0, patient)).toBe(2);
  });

  test("a responder that adds the wanted type sends its offer at once, and keeps it fresh", async () => {
    const { senders, join, serve } = await openBroker(name);
    const [other] = await Promise.all([serve(1), serve(0)]);
    const requester = await join();
    expect(await askAll(requester, 0)).toEqual([0]);
    await serve(0, other);
    // Well before the requester renews its subscription.
    const servedMs = systemClock.nowMs();
    await expect.poll(() => senders.size).toBe(2);
    expect(systemClock.nowMs() - servedMs).toBeLessThan(3_000);
    // Longer than an offer stays fresh without heartbeats.
    await sleep(4_000);
    expect(await askAll(requester, 0)).toEqual([0, 0]);
  });

  test("a responder ignores the plain messages of a requester of another type", async () => {
    const { join, serve } = await openBroker(name);
    const [responder, requester, publisher] = await Promise.all([join(), join(), join(), serve(0)]);
    const handled: unknown[] = [];
    await responder.answer(job(1), (value) => handled.push(value)).ready;
    await responder.flush();
    expect(await askAll(requester, 0)).toEqual([0]);
    await requester.transmit(job(1).asked, "ignored");
    await requester.flush();
    await publisher.transmit(job(1).asked, "handled");
    await expect.poll(() => handled).toContain("handled");
    expect(handled).toEqual(["handled"]);
  });

  test("a bridge passes the list on, also to a transport that it joins later", async () => {
    const { url, senders, serve } = await openBroker(name);
    await Promise.all([serve(0), serve(1), serve(2)]);
    const pair = await createNetwork("pair");
    const bridge = await openBridge([await pair(0)]);
    const requester = quietPlexus([await pair(1)]);
    await serve(0, bridge);
    expect(await askAll(requester, 0)).toEqual([0]);
    bridge.infuse(await openGanglion(url));
    const joinedMs = systemClock.nowMs();
    await expect.poll(() => askAll(requester, 0)).toEqual([0, 0]);
    expect(systemClock.nowMs() - joinedMs).toBeLessThan(5_000);
    expect(await askAll(requester, 1)).toEqual([1]);
    await expect.poll(() => senders.size).toBe(2);
  });

  test("a requester with too many types for the list receives all offers", async () => {
    const { senders, join, serve } = await openBroker(name);
    const [responder] = await Promise.all([serve(0), serve(500)]);
    await Promise.all(range(100).map((index) => serve(index + 1, responder)));
    const requester = await join();
    await Promise.all(range(100).map((index) => requester.ask(job(index), 0, patient)));
    await expect.poll(() => senders.size).toBe(1);
    expect(await askAll(requester, 100)).toEqual([100]);
    await expect.poll(() => senders.size).toBe(2);
    expect(await askAll(requester, 500)).toEqual([500]);
  });
});

test.each(["NATS", "MQTT"])(
  "%s delivers a responder's start to at most three programs of other types",
  async (name) => {
    const broker =
      name === "NATS"
        ? await startPacingServer()
        : await startPacingMosquitto({ countsTraffic: true });
    const url =
      name === "NATS" ? `nats://127.0.0.1:${broker.port}` : `mqtt://127.0.0.1:${broker.port}`;
    await using fleet = new Fleet(url);
    const { count } = await broker.trafficOf(() =>
      fleet.startMany(16, async (plexus, index) => {
        await plexus.answer(job(index), () => index).ready;
        await plexus.flush();
      }),
    );
    expect(count).toBeLessThanOrEqual(16 * 3);
  },
);

test("with a stream, where no native request can stand in, the first ask of a further type succeeds", async () => {
  const { address } = await startPacingServer({ jetstream: true });
  const join = async () =>
    quietPlexus([(await connect({ address }, { stream: { name: "SHOP" } })).ganglion]);
  for (const index of [0, 1]) await (await join()).answer(job(index), () => index).ready;
  const requester = await join();
  expect(await askAll(requester, 0)).toEqual([0]);
  // Past the wait for the offers of a new connection.
  await sleep(500);
  expect(await requester.ask(job(1), 0, patient)).toBe(1);
});

test.each(["NATS", "MQTT"] as const)(
  "on %s, a requester that starts last reaches every replica, and each request runs once",
  async (name) => {
    const { join } = await openBroker(name);
    const replicas = await Promise.all(range(5).map(join));
    const handled: unknown[] = [];
    for (const replica of replicas) {
      await replica.answer(job(0), (value) => handled.push(value)).ready;
      await replica.flush();
    }
    const requester = await join();
    await requester.ask(job(0), "one", patient);
    await expect.poll(() => collect(requester.askAll(job(0), "all", patient))).toHaveLength(5);
    expect(handled.filter((value) => value === "one")).toHaveLength(1);
  },
);
