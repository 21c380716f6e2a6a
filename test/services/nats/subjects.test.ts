/** Topics as subjects: which clients get a message, and what the server is asked for. */
import { connect as connectBare, headers } from "@nats-io/transport-node";
import { expect, onTestFinished, test } from "vitest";
import { Plexus } from "../../../src/plexus/plexus.ts";
import { idTextOf } from "../../../src/protocol/nats-headers.ts";
import { countNeuron } from "../../../src/testing/ganglion/fixtures.ts";
import { until } from "../../../src/testing/until.ts";
import { connect, startServer } from "./server.ts";

const { name: topic } = countNeuron;

test("a client without plexo gets the unchanged payload, and is heard", async () => {
  const server = await startServer();
  const bare = await connectBare({ servers: server.address, noEcho: true });
  onTestFinished(() => bare.close());
  const { ganglion } = await connect(server, { prefix: "plant7" });
  const got: unknown[] = [];
  bare.subscribe("plant7.>", {
    callback: (_, { subject, data, headers: given }) => {
      got.push([subject, new TextDecoder().decode(data), given?.keys()]);
    },
  });
  await bare.flush();
  await ganglion.react(countNeuron, (count, { id }) => void got.push([count, id])).ready;
  await ganglion.transmit(countNeuron, 1);
  await until("the bare client has it", () => got.length === 1);
  bare.publish(`plant7.${topic}`, "2");
  await until("the ganglion has it", () => got.length === 2);
  expect(got).toEqual([
    [`plant7.${topic}`, "1", ["Plexo-Id", "Plexo-Topic-Hash"]],
    [2, undefined],
  ]);
});

test("the ganglion subscribes only to wanted topics, and to none twice", async () => {
  const server = await startServer();
  const { ganglion } = await connect(server);
  await ganglion.transmit(countNeuron, 1);
  await ganglion.adapt("dev.other.>");
  await ganglion.flush();
  expect(await server.subjects()).toEqual([]);
  const typed = ganglion.react(countNeuron, () => {});
  await typed.ready;
  expect(await server.subjects()).toEqual([topic]);
  const all = ganglion.reactRaw("dev.plexo.>", () => {});
  await all.ready;
  // A replaced subscription ends when the new one exists.
  await expect.poll(() => server.subjects()).toEqual(["dev.plexo.>"]);
  all.unsubscribe();
  await expect.poll(() => server.subjects()).toEqual([topic]);
  typed.unsubscribe();
  await ganglion.flush();
  expect(await server.subjects()).toEqual([]);
});

test("messages of a topic that had to make way are counted again when it comes back", async () => {
  const server = await startServer();
  const sender = await connect(server);
  const receiver = await connect(server, { topicsMax: 1 });
  const plexus = new Plexus({ ganglia: [receiver.ganglion] });
  const got: string[] = [];
  const subscriptions = ["dev.named", "dev.many.>"].map((target) =>
    plexus.reactRaw(target, (_, { topic: each }) => void got.push(each)),
  );
  await Promise.all(subscriptions.map(({ ready }) => ready));
  const topics = ["dev.named", "dev.many.a", "dev.named", "dev.many.b", "dev.named"];
  for (const each of topics) await sender.ganglion.transmitRaw(each, new Uint8Array(1));
  await until("all have come", () => got.length === topics.length);
  expect(got).toEqual(topics);
  expect(receiver.ganglion.stats().received).toBe(topics.length);
});

test("a message that matches several patterns is received once", async () => {
  const server = await startServer();
  const [sender, receiver] = [await connect(server), await connect(server)];
  const got: string[] = [];
  const patterns = ["a.*.json", "*.B.json", "a.*.*"];
  for (const pattern of patterns) {
    await receiver.ganglion.reactRaw(pattern, () => void got.push(pattern)).ready;
  }
  await sender.ganglion.transmitRaw("a.B.json", new Uint8Array());
  await sender.ganglion.transmitRaw("b.B.json", new Uint8Array());
  await until("all have come", () => got.length >= 4);
  await receiver.ganglion.flush();
  expect(got).toEqual([...patterns, "*.B.json"]);
  expect(receiver.ganglion.stats().received).toBe(2);
});

test("a pattern for everything excludes NATS's internal subjects", async () => {
  const server = await startServer();
  const bare = await connectBare({ servers: server.address });
  onTestFinished(() => bare.close());
  const { ganglion } = await connect(server);
  const got: string[] = [];
  await ganglion.reactRaw(">", (_, impulse) => void got.push(impulse.topic)).ready;
  bare.publish("_INBOX.abc.1", "reply");
  bare.publish("$JS.API.INFO", "");
  bare.publish("dev.B.json", "");
  await until("the message has come", () => got.length > 0);
  expect(got).toEqual(["dev.B.json"]);
  expect(ganglion.stats().dropped).toEqual({});
});

test("each message goes to one member of a group, and to every client outside it", async () => {
  const server = await startServer();
  const sender = await connect(server);
  const got: number[][] = [[], [], []];
  for (const [index, each] of got.entries()) {
    const { ganglion } = await connect(server, index < 2 ? { group: "brewers" } : {});
    await ganglion.react(countNeuron, (count) => void each.push(count)).ready;
  }
  const sent = Array.from({ length: 200 }, (_, index) => index);
  for (const count of sent) await sender.ganglion.transmit(countNeuron, count);
  const [first = [], second = [], alone = []] = got;
  await until("all have come", () => first.length + second.length + alone.length >= 400);
  expect(alone).toEqual(sent);
  expect([...first, ...second].sort((one, other) => one - other)).toEqual(sent);
  expect(first.length).toBeGreaterThan(0);
  expect(second.length).toBeGreaterThan(0);
});

test("a message carries its trace", async () => {
  const server = await startServer();
  const traceparent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
  let current: { readonly traceparent: string } | undefined = { traceparent };
  const sender = await connect(server, { traceContext: () => current });
  const receiver = await connect(server);
  const got: unknown[] = [];
  await receiver.ganglion.react(countNeuron, (count, { trace, id }) => {
    got.push([count, trace, id?.sequence]);
  }).ready;
  const transmitted = sender.ganglion.transmit(countNeuron, 1);
  current = undefined;
  await transmitted;
  await sender.ganglion.transmit(countNeuron, 2);
  await until("both have come", () => got.length === 2);
  expect(got).toEqual([
    [1, { traceparent }, 0],
    [2, undefined, 1],
  ]);
});

test("headers count whatever the case of their names, and several tracestate are one list", async () => {
  const server = await startServer();
  const bare = await connectBare({ servers: server.address });
  onTestFinished(() => bare.close());
  const { ganglion } = await connect(server);
  const got: unknown[] = [];
  await ganglion.react(countNeuron, (_, { trace, id }) => void got.push([trace, id?.sequence]))
    .ready;
  const traceparent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
  const given = headers();
  given.append("Traceparent", traceparent);
  given.append("tracestate", "a=1");
  given.append("TraceState", "b=2");
  given.append("tracestate", "c=3");
  given.append("plexo-id", idTextOf({ originHigh: 1, originLow: 2, sequence: 3, hops: 0 }));
  bare.publish(topic, "1", { headers: given });
  await until("it has come", () => got.length > 0);
  expect(got).toEqual([[{ traceparent, tracestate: "a=1,c=3,b=2" }, 3]]);
});

test("a message with an invalid id is malformed, counted and reported", async () => {
  const server = await startServer();
  const bare = await connectBare({ servers: server.address });
  onTestFinished(() => bare.close());
  const { ganglion, incidents } = await connect(server);
  await ganglion.react(countNeuron, () => expect.fail("it is no message")).ready;
  const odd = headers();
  odd.set("Plexo-Id", "abc");
  bare.publish(topic, "1", { headers: odd });
  await until("it was told", () => incidents.length > 0);
  expect(ganglion.stats().dropped).toEqual({ malformed: 1 });
  expect(incidents[0]?.message).toContain("Plexo-Id");
});
