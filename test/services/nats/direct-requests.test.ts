/** On NATS and MQTT, a request reaches only the chosen replica, and all other traffic is unaffected. */
import { connect as connectBare } from "@nats-io/transport-node";
import { connectAsync } from "mqtt";
import { Neuron, NoAnswerError, openGanglion, type Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { describe, expect, onTestFinished, test } from "vitest";
import { Relay } from "../../support/relay.ts";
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
import { startMosquitto } from "../mqtt/broker.ts";
import { startServer } from "./server.ts";

const Job = new Question(new Neuron("Job", shop, jsonCodec()), Receipt);
const [subject, mqttTopic] = ["dev.shop.Job.json", "dev/shop/Job/json"];
const replicaCount = 4;
const large = "x".repeat(20_000);
const soon = { timeout: 15_000 };

/** With restrictions, `guest` is denied the request topic, and `clerk` its direct subjects. */
const brokers = {
  async NATS(isRestricted: boolean) {
    const users = `authorization { users: [
      { user: plant, password: test }
      { user: guest, password: test, permissions: { publish: { deny: "${subject}" } } }
      { user: clerk, password: test, permissions: { publish: { deny: "$plexo.${subject}.>" } } }
    ] }`;
    const server = await startServer({ configuration: isRestricted ? users : "" });
    const openNative = async () => {
      const client = await connectBare({ servers: server.address });
      onTestFinished(() => client.close());
      return {
        publish: (text: string) => client.publish(subject, text),
        request: (text: string) => client.publish(subject, text, { reply: "replies" }),
        async subscribe(receive: (text: string) => void, isMember = false) {
          client.subscribe(subject, {
            ...(isMember && { queue: "q" }),
            callback: (_, message) => receive(message.string()),
          });
          await client.flush();
        },
      };
    };
    return { server, url: `nats://${server.address}`, openNative };
  },
  async MQTT(isRestricted: boolean) {
    const users = { plant: "test", guest: "test", clerk: "test" };
    const acl = [
      "user plant\ntopic readwrite #",
      "user guest\ntopic readwrite plexo/#",
      `user clerk\ntopic deny plexo/$talk/${mqttTopic}/#\ntopic readwrite #`,
    ].join("\n");
    const server = await startMosquitto({
      countsTraffic: true,
      ...(isRestricted && { users, acl }),
    });
    const openNative = async () => {
      const client = await connectAsync(server.url, { protocolVersion: 5 });
      onTestFinished(() => client.endAsync(true));
      return {
        publish: (text: string) => client.publish(mqttTopic, text),
        request: (text: string) =>
          client.publish(mqttTopic, text, { properties: { responseTopic: "replies" } }),
        async subscribe(receive: (text: string) => void, isMember = false) {
          client.on("message", (_, payload) => receive(payload.toString()));
          await client.subscribeAsync(
            isMember ? `$share/plexo-responders/${mqttTopic}` : mqttTopic,
          );
        },
      };
    };
    return { server, url: server.url, openNative };
  },
};

/** Starts the replicas and a requester, and asks until the broker delivers `copies` of a request. */
async function openService(name: keyof typeof brokers, { user = "", query = "", copies = 2 } = {}) {
  const broker = await brokers[name](user !== "");
  const incidents: string[] = [];
  const join = async (login = user, url = broker.url + query) => {
    const plexus = quietPlexus([
      await openGanglion(url, login ? { user: login, password: "test" } : {}),
    ]);
    plexus.on("incident", ({ message }) => incidents.push(message));
    return plexus;
  };
  /** The values that each replica has handled. */
  const handled: unknown[][] = [];
  const serve = async (plexus: Plexus) => {
    const values: unknown[] = [];
    handled.push(values);
    const subscription = plexus.answer(Job, (value) => values.push(value));
    await subscription.ready;
    return { plexus, subscription };
  };
  const replicas = await Promise.all(range(replicaCount).map(async () => serve(await join())));
  const requester = await join();
  const askMany = (value: string, plexus = requester) =>
    Promise.all(range(12).map(() => plexus.ask(Job, value, patient)));
  const untilCopies = (count: number, plexus = requester) => {
    const measure = async () => {
      const { byteCount } = await broker.server.trafficOf(() => askMany(large, plexus));
      return Math.abs(byteCount / (12 * large.length) - count);
    };
    return expect.poll(measure, soon).toBeLessThan(0.2);
  };
  const runsOf = (value: string) =>
    handled.map((values) => values.filter((each) => each === value).length);
  const totalOf = (value: string) => runsOf(value).reduce((sum, count) => sum + count);
  await untilCopies(copies);
  return {
    ...broker,
    incidents,
    join,
    serve,
    replicas,
    requester,
    askMany,
    untilCopies,
    runsOf,
    totalOf,
  };
}

describe.each(["NATS", "MQTT"] as const)("%s", (name) => {
  test("ask, askAll and native requests run once, and loggers see each", async () => {
    const service = await openService(name);
    const [native, logger] = [await service.openNative(), await service.join()];
    const logs: unknown[][] = [[], []];
    await native.subscribe((text) => logs[0].push(JSON.parse(text)));
    await logger.react(Job.asked, (value: unknown) => void logs[1].push(value)).ready;
    await service.askMany("one");
    await collect(service.requester.askAll(Job, "all", patient));
    native.request('"native"');
    const expected = [...Array(12).fill("one"), "all", "native"];
    await expect.poll(() => logs, soon).toEqual([expected, expected]);
    await service.untilCopies(2 + logs.length);
    expect(["one", "native"].map(service.totalOf)).toEqual([12, 1]);
    expect(service.runsOf("all")).toEqual([1, 1, 1, 1]);
    expect(service.incidents).toEqual([]);
  });

  test.each(["a native client", "a plexus", "a replica"])(
    "every replica runs each of a series of equal plain messages from %s",
    async (sender) => {
      const service = await openService(name);
      const native = await service.openNative();
      const plexus = sender === "a replica" ? service.replicas[0].plexus : await service.join();
      for (const _ of range(50)) {
        if (sender === "a native client") native.publish('"plain"');
        else await plexus.transmit(Job.asked, "plain");
        await new Promise(setImmediate);
      }
      await expect.poll(() => service.totalOf("plain"), soon).toBe(200);
      await service.untilCopies(replicaCount + 1);
      expect(service.runsOf("plain")).toEqual([50, 50, 50, 50]);
      expect(service.incidents).toEqual([]);
    },
  );

  test("a replica's own subscriber sees all requests, and an ended handler leaves no subscription", async () => {
    const service = await openService(name);
    const seen: unknown[] = [];
    const logger = service.replicas[0].plexus.react(Job.asked, (value) => void seen.push(value));
    await logger.ready;
    await service.askMany("logged");
    await expect.poll(() => seen, soon).toEqual(Array(12).fill("logged"));
    logger.unsubscribe();
    service.replicas[1].subscription.unsubscribe();
    service.replicas[2].subscription.unsubscribe();
    await service.serve(service.replicas[2].plexus);
    await service.untilCopies(2);
    expect(service.incidents).toEqual([]);
  });

  test("replicas subscribe again beside a member that does not relay", async () => {
    const service = await openService(name);
    const native = await service.openNative();
    await native.subscribe(() => {}, true);
    await service.untilCopies(replicaCount + 2);
    for (const _ of range(50)) native.publish('"plain"');
    await expect.poll(() => service.runsOf("plain"), soon).toEqual([50, 50, 50, 50]);
  });

  test("a paused member relays its share when it resumes", async () => {
    const service = await openService(name);
    const [native, relay] = [await service.openNative(), await Relay.open()];
    onTestFinished(() => relay.close());
    relay.target = { host: "127.0.0.1", port: service.server.port };
    await service.serve(
      await service.join("", service.url.replace(/\d+$/, `${relay.address.port}`)),
    );
    await service.untilCopies(2);
    relay.stall();
    for (const _ of range(50)) native.publish('"plain"');
    await expect.poll(() => service.totalOf("plain"), soon).toBeGreaterThan(0);
    relay.resume();
    await expect.poll(() => service.runsOf("plain"), soon).toEqual([50, 50, 50, 50, 50]);
  });

  test("a bridge sends directly too", async () => {
    const service = await openService(name);
    const pair = await createNetwork("pair");
    await openBridge([await pair(0), await openGanglion(service.url)]);
    const remote = quietPlexus([await pair(1)]);
    await service.untilCopies(2, remote);
    await service.askMany("bridged", remote);
    expect(service.totalOf("bridged")).toBe(12);
  });

  test("requests run once after a restart of the broker", async () => {
    const service = await openService(name);
    await service.server.stop();
    await service.server.restart();
    const countReplies = async () =>
      (await collect(service.requester.askAll(Job, "", patient))).filter(({ value }) => value)
        .length;
    await expect.poll(countReplies, soon).toBe(replicaCount);
    await service.askMany("later");
    expect(service.totalOf("later")).toBe(12);
  });

  test("members of a group keep the topic", async () => {
    const service = await openService(name, { query: "?group=workers", copies: replicaCount + 2 });
    await service.askMany("grouped");
    expect(service.totalOf("grouped")).toBe(12);
  });

  test.each([
    { query: "?protectedState", copies: 2 },
    { query: "", copies: replicaCount + 1 },
  ])("with a login and $query, the request topic decides who runs a handler", async (options) => {
    const service = await openService(name, { user: "plant", ...options });
    await service.askMany("permitted", await service.join("clerk"));
    expect(service.incidents).toEqual([]);
    const guest = await service.join("guest");
    await expect(guest.ask(Job, "denied", { timeoutMs: 1_000 })).rejects.toThrow(NoAnswerError);
    expect(["permitted", "denied"].map(service.totalOf)).toEqual([12, 0]);
  });
});
