/** `plexo bridge --answer` with plain clients of a real NATS server and a real mosquitto. */
import { once } from "node:events";
import { connect as connectNats } from "@nats-io/transport-node";
import { AnswerError, openGanglion } from "plexo";
import { describe, expect, onTestFinished, test } from "vitest";
import { answerClients } from "../../../src/cli/commands/bridge/answer.ts";
import { TestShell } from "../../support/cli/shell.ts";
import {
  Charge,
  createNetwork,
  discover,
  openBridge,
  Pay,
  patient,
  probed,
  quietPlexus,
  range,
  statsOf,
} from "../../support/requests/network.ts";
import { startMosquitto } from "../mqtt/broker.ts";
import { plainClient } from "../mqtt/clients.ts";
import { startServer } from "./server.ts";

/** Each starts a broker, and a plain client that sends requests and logs those of all clients. */
const brokers = {
  async nats() {
    const { address } = await startServer();
    const client = await connectNats({ servers: address });
    onTestFinished(() => client.close());
    const logged: string[] = [];
    client.subscribe(Charge.name, { callback: (_, each) => void logged.push(each.string()) });
    const request = async (value) => {
      const options = { timeout: patient.timeoutMs };
      const reply = await client.request(Charge.name, JSON.stringify(value), options);
      const [error, code] = ["", "-Code"].map((end) =>
        reply.headers?.get(`Nats-Service-Error${end}`),
      );
      return { body: reply.string(), error, code };
    };
    return { url: `nats://${address}`, request, logged, client };
  },
  async mqtt() {
    const { url } = await startMosquitto();
    const { client } = await plainClient(url);
    const topic = Charge.name.replaceAll(".", "/");
    const logged: string[] = [];
    const resolvers: ((reply: unknown) => void)[] = [];
    client.on("message", (name, payload, { properties }) => {
      if (name === topic) return void logged.push(String(payload));
      const { "Plexo-Error": error, "Plexo-Error-Code": code } = properties.userProperties ?? {};
      resolvers[Number(String(properties.correlationData))]({ body: String(payload), error, code });
    });
    await client.subscribeAsync([topic, "back"]);
    const request = (value, more = {}) =>
      new Promise((resolve) => {
        const correlationData = Buffer.from(`${resolvers.push(resolve) - 1}`);
        const properties = { responseTopic: "back", correlationData, ...more };
        client.publish(topic, JSON.stringify(value), { properties });
      });
    return { url, request, logged };
  },
};

async function openWorld(kind: keyof typeof brokers) {
  const [broker, lan] = await Promise.all([brokers[kind](), createNetwork("multicast")]);
  const runs: unknown[] = [];
  const record = (request) => (runs.push(request), request);
  const startResponder = async (ganglion, handler = record, options = {}) => {
    const plexus = quietPlexus([await ganglion]);
    await plexus.answer(Pay, probed(handler), options).ready;
    await plexus.flush();
    return plexus;
  };
  const startBridge = async (topics = [Charge.name]) => {
    const ganglion = await openGanglion(broker.url);
    const bridge = await openBridge([ganglion, await lan(0)]);
    answerClients(bridge, topics);
    await ganglion.flush();
    return bridge;
  };
  /** Every request gets its own reply, and starts one handler. */
  const expectEachOnce = async (count: number) => {
    const replies = await Promise.all(range(count).map((each) => broker.request(each)));
    expect(replies).toEqual(range(count).map((each) => ({ body: `${each}` })));
    // A second run of the earlier requests would precede this one.
    await broker.request(count);
    expect(runs.toSorted((a, b) => a - b)).toEqual(range(count + 1));
  };
  return { ...broker, lan, runs, startResponder, startBridge, expectEachOnce };
}

describe.each(["nats", "mqtt"] as const)("%s", (kind) => {
  test("two bridges share the requests, and each runs once at one of two responders", async () => {
    const { lan, logged, startResponder, startBridge, expectEachOnce } = await openWorld(kind);
    await Promise.all([startResponder(lan(0)), startResponder(lan(0))]);
    const bridges = await Promise.all([startBridge(), startBridge()]);
    await expectEachOnce(60);
    const counts = bridges.map((each) => statsOf(each).handled.ok);
    expect([counts[0] + counts[1], counts.includes(0)]).toEqual([61, false]);
    expect(new Set(logged).size).toBe(61);
  });

  test("a responder on the broker shares the requests with one behind the bridge", async () => {
    const { url, lan, startResponder, startBridge, expectEachOnce } = await openWorld(kind);
    const responders = await Promise.all([lan(0), openGanglion(url)].map((g) => startResponder(g)));
    const bridge = await startBridge();
    await discover(bridge, 2);
    const before = responders.map((each) => statsOf(each).handled.ok);
    await expectEachOnce(60);
    const isUsed = responders.map((each, index) => statsOf(each).handled.ok > before[index]);
    expect(isUsed).toEqual([true, true]);
  });

  test("without a responder, a request ends with 503 and passes only one of two bridges", async () => {
    const { request, startBridge } = await openWorld(kind);
    const bridges = await Promise.all([startBridge(), startBridge()]);
    expect(await request(1)).toMatchObject({
      code: "503",
      error: expect.stringMatching(/no responder/),
    });
    expect(bridges.map((each) => statsOf(each).handled.error).sort((a, b) => a - b)).toEqual([
      0, 1,
    ]);
  });

  test("a request whose responder leaves is not sent to the other bridge", async () => {
    const { lan, request, startResponder, startBridge } = await openWorld(kind);
    const hang = () => new Promise(() => {});
    const responder = await startResponder(lan(0), hang, { concurrency: 1 });
    const bridges = await Promise.all([startBridge(), startBridge()]);
    for (const each of bridges) await discover(each);
    const running = request(1);
    await expect.poll(() => statsOf(responder).running).toBe(1);
    const waiting = request(2);
    await expect.poll(() => statsOf(responder).waiting).toBe(1);
    await responder.close({ lingerMs: 100 });
    expect(await Promise.all([running, waiting])).toMatchObject([{ code: "502" }, { code: "503" }]);
    expect(statsOf(bridges[0]).handled.error + statsOf(bridges[1]).handled.error).toBe(2);
  });

  test("the client gets a handler's error, and its reply from a bridge that closes", async () => {
    const { lan, request, startResponder, startBridge } = await openWorld(kind);
    let closed: Promise<void> | undefined;
    await startResponder(lan(0), (value) => {
      if (value < 0) throw new AnswerError("negative", { status: 400, data: { value } });
      closed = bridge.close({ lingerMs: patient.timeoutMs });
      return value;
    });
    const bridge = await startBridge();
    expect(await request(-1)).toEqual({ body: '{"value":-1}', error: "negative", code: "400" });
    expect(await request(1)).toEqual({ body: "1" });
    await closed;
  });

  test("a bridge counts the requests of other topics, and names the flag once", async () => {
    const { url, lan, startResponder, startBridge, expectEachOnce } = await openWorld(kind);
    await Promise.all([startResponder(lan(0)), startResponder(openGanglion(url))]);
    const bridge = await startBridge([]);
    const messages: string[] = [];
    bridge.on("incident", ({ message }) => void messages.push(message));
    await expectEachOnce(2);
    await expect.poll(() => bridge.statsOf(Charge).dropped.unclaimed).toBe(3);
    expect(messages.filter((each) => each.includes("--answer"))).toEqual([
      expect.stringMatching(/one on the broker may reply.*--answer "dev.shop.Charge.json"/),
    ]);
  });

  test("the command passes requests on, and drops none", async () => {
    const { url, startResponder, expectEachOnce } = await openWorld(kind);
    const ganglion = await openGanglion("pair://127.0.0.1:0?bind");
    await startResponder(ganglion);
    const shell = new TestShell();
    const pair = `pair://127.0.0.1:${ganglion.address.port}`;
    const ended = shell.run("bridge", url, pair, "--answer", Charge.name);
    await once(shell.stderr, "data");
    await discover(quietPlexus([await openGanglion(url)]));
    await expectEachOnce(3).finally(() => shell.interrupt());
    expect(await ended).toMatchObject({
      exitCode: 0,
      stderr: expect.not.stringContaining("unclaimed"),
    });
  });
});

test("a NATS service in the responders' queue group gets no copy of a request", async () => {
  const { client, lan, runs, startResponder, startBridge, expectEachOnce } =
    await openWorld("nats");
  await startResponder(lan(0));
  const bridge = await startBridge();
  client.subscribe(Charge.name, {
    queue: "q",
    callback: (_, message) => void (runs.push(message.json()), message.respond(message.data)),
  });
  await expectEachOnce(60);
  expect(statsOf(bridge).handled.ok).toBeGreaterThan(0);
});

test("the message expiry of an MQTT request is its timeout behind the bridge", async () => {
  const { lan, request, startResponder, startBridge } = await openWorld("mqtt");
  await startResponder(lan(0), (_, { signal }) => once(signal, "abort"));
  await discover(await startBridge());
  expect(await request(1, { messageExpiryInterval: 1 })).toMatchObject({ code: "504" });
});

test.each([
  [["--answer", "dev.shop.>"], /needs a whole topic/],
  [["--answer", Charge.name, "--topic", "dev.brewery.>"], /check the URLs, --topic/],
])("the command refuses %j", async (flags, stderr) => {
  const url = `nats://${(await startServer()).address}`;
  const ended = await new TestShell().run("bridge", url, "pair://127.0.0.1:0?bind", ...flags);
  expect(ended).toMatchObject({ exitCode: 2, stderr: expect.stringMatching(stderr) });
});
