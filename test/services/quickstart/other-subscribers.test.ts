/** Non-plexo clients and released programs get the publisher's message, and never its schema. */
import { connect } from "@nats-io/transport-node";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { Subscriber as ZeroMqSubscriber } from "zeromq";
import { ReleasedPackage } from "../../support/released-package.ts";
import { plainClient } from "../mqtt/clients.ts";
import { links } from "./links.ts";
import { publish } from "./programs.ts";
import { readings } from "./shared.ts";

const topic = "dev.brewery.Temperature.json";
const reading = { tank: "A", degrees: 11.4 };
const payload = JSON.stringify(reading);

test.for(["nats", "nats stream"])("nats.js gets one message over %s", async (name, context) => {
  const { publisher } = await links[name](context, 0);
  const client = await connect({ servers: new URL(publisher.url).host });
  onTestFinished(() => client.close());
  const received = [];
  client.subscribe("dev.brewery.>", {
    callback: (_, message) => void received.push([message.subject, message.string()]),
  });
  await client.flush();
  await publish(publisher, "celsius", reading.degrees);
  await client.flush();
  expect(received).toEqual([[topic, payload]]);
});

test.for([4, 5])("an MQTT client of protocol level %i gets one message", async (level, context) => {
  const { publisher } = await links.mqtt(context, 0);
  const { client, packets } = await plainClient(publisher.url, { protocolVersion: level });
  await client.subscribeAsync("dev/brewery/#");
  await publish(publisher, "celsius", reading.degrees);
  await client.publishAsync("dev/brewery/end", "");
  await expect.poll(() => packets.at(-1)?.topic).toBe("dev/brewery/end");
  expect(packets.slice(0, -1).map((packet) => [packet.topic, `${packet.payload}`])).toEqual([
    [topic.replaceAll(".", "/"), payload],
  ]);
});

test.for(["", topic])(
  "a ZeroMQ SUB for '%s' gets one message of each run",
  async (prefix, context) => {
    const { publisher } = await links.pubsub(context, 0);
    const socket = new ZeroMqSubscriber({ linger: 0 });
    onTestFinished(() => socket.close());
    socket.subscribe(prefix);
    socket.connect(publisher.url.replace("pubsub", "tcp"));
    // The second run shows that nothing has followed the first message.
    for (const degrees of [11.4, 12]) {
      const [frames] = await Promise.all([
        socket.receive(),
        publish(publisher, "celsius", degrees),
      ]);
      expect(frames.map(String)).toEqual([topic, JSON.stringify({ ...reading, degrees })]);
    }
  },
);

const releases = {
  "0.1": new ReleasedPackage("6e1bd76"),
  "0.2": new ReleasedPackage("e1bdc62a"),
  "0.3": new ReleasedPackage("4bf95755"),
  "0.4": new ReleasedPackage("ef526646"),
  "0.5": new ReleasedPackage("b96e2754"),
};
afterAll(() => {
  for (const release of Object.values(releases)) release.remove();
});

/** The first release of the transports that plexo 0.1 lacks. */
const since = { "ws to the server": "0.3", "ws to a client": "0.3", mqtt: "0.3", mesh: "0.4" };
// ipc has the protocol of a pair.
const transports = Object.keys(links).filter((transport) => transport !== "ipc");
const cases = transports.flatMap((transport) =>
  Object.keys(releases)
    .filter((version) => version >= (since[transport] ?? "0.1"))
    .map((version) => [version, transport]),
);

describe.concurrent("a released subscriber gets one message, and no incident", () => {
  test.for(cases)("%s over %s", async ([version, transport], context) => {
    const { publisher, subscriber } = await links[transport](context, 0);
    const { Namespace, Neuron, openGanglion, Plexus } = await releases[version].load("index");
    const { jsonCodec } = await releases[version].load("codec/json");
    const codec = jsonCodec(readings.celsius);
    const Temperature = new Neuron("Temperature", new Namespace("dev.brewery"), codec);
    await using plexus = new Plexus({ ganglia: [await openGanglion(subscriber.url)] });
    const [received, incidents] = [[], []];
    plexus.on("incident", ({ kind, message }) => {
      // The publisher starts late, and exits.
      if (kind !== "connection-failed" && kind !== "connection-lost") incidents.push(message);
    });
    await plexus.react(Temperature, (value) => void received.push(value)).ready;
    await publish(publisher, "celsius", reading.degrees);
    await context.expect.poll(() => received).toContainEqual(reading);
    await plexus.close();
    context.expect({ received, incidents }).toEqual({ received: [reading], incidents: [] });
  });
});
