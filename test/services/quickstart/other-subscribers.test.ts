/** Non-plexo clients get the publisher's message, and never its schema. */
import { connect } from "@nats-io/transport-node";
import { expect, onTestFinished, test } from "vitest";
import { Subscriber as ZeroMqSubscriber } from "zeromq";
import { plainClient } from "../mqtt/clients.ts";
import { links } from "./links.ts";
import { publish } from "./programs.ts";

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
