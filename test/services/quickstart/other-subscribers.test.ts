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
  expect(packets.slice(0, -1).map((packet) => [packet.topic, packet.payload.toString()])).toEqual([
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
  "0.6": new ReleasedPackage("6398ae39"),
  "0.7": new ReleasedPackage("05e4eeb2"),
  "0.8": new ReleasedPackage("034bba3e"),
  "0.9": new ReleasedPackage("c535acbc"),
};
afterAll(() => {
  for (const release of Object.values(releases)) release.remove();
});

/** The first release of the transports that plexo 0.1 lacks. */
const since = { "ws to the server": "0.3", "ws to a client": "0.3", mqtt: "0.3", mesh: "0.4" };
// ipc has the protocol of a pair.
const transports = Object.keys(links).filter((transport) => transport !== "ipc");
/** On these, a message reaches every subscriber, whichever of them has ended the publisher's `ready`. */
const broadcasting = ["multicast", "nats", "nats stream", "mqtt"];
const cases = transports.flatMap((transport) => {
  const versions = Object.keys(releases).filter((each) => each >= (since[transport] ?? "0.1"));
  const groups = broadcasting.includes(transport) ? [versions] : versions.map((each) => [each]);
  return groups.map((group) => [group, transport]);
});

async function subscribe(context, version, url) {
  const { Namespace, Neuron, openGanglion, Plexus } = await releases[version].load("index");
  const { jsonCodec } = await releases[version].load("codec/json");
  const codec = jsonCodec(readings.celsius);
  const Temperature = new Neuron("Temperature", new Namespace("dev.brewery"), codec);
  const plexus = new Plexus({ ganglia: [await openGanglion(url)] });
  context.onTestFinished(() => plexus.close());
  const [received, incidents] = [[], []];
  plexus.on("incident", ({ kind, message }) => {
    // The publisher starts late, and exits.
    if (kind !== "connection-failed" && kind !== "connection-lost") incidents.push(message);
  });
  await plexus.react(Temperature, (value) => void received.push(value)).ready;
  return { version, plexus, received, incidents };
}

describe.concurrent("a released subscriber gets one message, and no incident", () => {
  test.for(cases)("%j over %s", async ([versions, transport], context) => {
    const { publisher, subscriber } = await links[transport](context, 0);
    const subscribers = [];
    for (const version of versions) {
      subscribers.push(await subscribe(context, version, subscriber.url));
    }
    // plexo 0.1 reports a compact message as malformed, so the publisher must have discovered it.
    const receivers = transport === "multicast" ? versions.length : undefined;
    await publish(publisher, "celsius", reading.degrees, { receivers });
    for (const { version, plexus, received, incidents } of subscribers) {
      await context.expect.poll(() => received, { message: version }).toContainEqual(reading);
      await plexus.close();
      context.expect([received, incidents], version).toEqual([[reading], []]);
    }
  });
});
