import { expect, test } from "vitest";
import * as z from "zod";
import { jsonCodec } from "../../../src/codec/json.ts";
import { originOfText } from "../../../src/core/impulse-id.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Question } from "../../../src/core/question.ts";
import { Network } from "../../../src/inspect/network/index.ts";
import { keyOf, networkNeuron } from "../../../src/plexus/network/description.ts";
import { FrameWriter } from "../../../src/protocol/requests/frame-writer.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { namespace } from "../../support/neurons.ts";
import { rawClient } from "./raw-client.ts";
import { collect, countTo, Double, Note, Reading, Secret, serve, until, visit } from "./site.ts";

const from = "1111111122222222";

test("a client that changes its role all the time is disconnected", async () => {
  const raw = await rawClient(await serve());
  for (const count of countTo(2_000))
    raw.session.sendNotice(JSON.stringify({ isNode: count % 2 === 0 }));
  expect((await raw.closed).reason).toContain("control messages a second");
});

test("one client cannot use up the sessions of a responder", async () => {
  const server = await serve();
  server.plexus.answer(Double, (value) => 2 * value);
  const raw = await rawClient(server);
  const writer = new FrameWriter();
  for (const session of countTo(300)) {
    const address = { from, to: server.plexus.nodeId, topic: Double.asked.name, session };
    raw.session.sendControl(
      writer.write({ kind: "hello", address, token: 0, sentMs: 0, endedBelow: 0 }, 0),
    );
  }
  expect((await raw.closed).reason).toContain("more than 256 request sessions");
});

test("a request stays that of its user when a guest logs in", async () => {
  const server = await serve({
    authorize: (_, user) => ({ user: user || undefined, send: [Double, Note] }),
  });
  const [started, switched] = [makeLatch(), makeLatch()];
  const users: unknown[] = [];
  server.plexus.react(Note, (_, impulse) => {
    users.push(server.ganglion.userOf(impulse));
    switched.open();
  });
  server.plexus.answer(Double, async (_, call) => {
    started.open();
    await switched.opened;
    return users.push(server.ganglion.userOf(call));
  });
  let user = "";
  const page = await visit(server, { token: () => user });
  page.plexus.ask(Double, 1).catch(() => {});
  await started.opened;
  user = "bob";
  page.ganglion.reconnect();
  await page.plexus.transmit(Note, "hello");
  await until(() => expect(users).toEqual(["bob", undefined]));
});

test("a small message does not keep its whole frame in memory", async () => {
  const server = await serve();
  const sizes: number[] = [];
  server.plexus.reactRaw(Note, (bytes) => void sizes.push(bytes.buffer.byteLength));
  const raw = await rawClient(server);
  const label = { ...originOfText(from), sequence: 0, hops: 0 };
  raw.session.send({ topic: Note.name, label, fields: undefined, payload: Uint8Array.of(1) });
  await raw.sync();
  expect(sizes).toEqual([1]);
});

test("a low rate limit leaves room for the subscriptions of a page", async () => {
  const server = await serve({ messagesPerSecondMax: 10 });
  const neurons = countTo(40).map(
    (each) => new Neuron(`Kept${each}`, namespace, jsonCodec<number>(), { keep: true }),
  );
  for (const neuron of neurons) await server.plexus.transmit(neuron, 1);
  const page = await visit(server);
  const states = neurons.map((neuron) => page.plexus.state(neuron));
  await until(() =>
    expect(states.map((state) => state.entry()?.value)).toEqual(neurons.map(() => 1)),
  );
  expect(page.incidents).toEqual([]);
});

test("flush does not wait forever for a page that responds, but delivers nothing", async () => {
  const server = await serve({ pingMs: 500 });
  const page = await visit(server);
  // The full handler of a pattern stops the connection.
  await page.plexus.reactRaw("dev.>", () => new Promise(() => {}), { queue: { limit: 1 } }).ready;
  for (const value of countTo(10)) await server.plexus.transmit(Reading, value);
  await expect(server.plexus.flush()).rejects.toThrow("has confirmed no message");
});

test("a full server ends short sessions before that of a page which is offline", async () => {
  const server = await serve({ clientsMax: 2 });
  const page = await visit(server);
  const readings = await collect(page, Reading);
  const hopper = await rawClient(server);
  hopper.socket.terminate();
  await until(() => expect(server.ganglion.clients).toHaveLength(1));
  page.cut();
  await until(() => expect(server.ganglion.clients).toEqual([]));
  await server.plexus.transmit(Reading, 1);
  await rawClient(server);
  page.restore();
  await until(() => expect(readings).toEqual([1]));
});

test("a listener for the status can call reconnect()", async () => {
  const server = await serve();
  const page = await visit(server);
  const { status } = page.ganglion;
  status.subscribe(({ state }) =>
    state === "reconnecting" ? page.ganglion.reconnect() : undefined,
  );
  page.cut();
  page.restore();
  await until(() => expect(page.incidents).toHaveLength(1));
  await until(() => expect(status.getSnapshot().state).toBe("connected"));
  expect(page.incidents.map(({ kind }) => kind)).toEqual(["connection-lost"]);
});

test("a description does not name a reply type that the client may not see", async () => {
  const server = await serve({ authorize: () => ({ receive: [Reading], seesNetwork: true }) });
  server.plexus.answer(new Question(Reading, Secret), () => "rice");
  using network = new Network((await visit(server)).plexus);
  await until(() => expect(network.type(Reading.name)?.listeners).toHaveLength(1));
  expect(JSON.stringify(network.types)).not.toContain("Secret");
});

test.for([true, false])("the failure schema is as visible as the reply type: %s", async (sees) => {
  const Order = new Neuron("Order", namespace, jsonCodec(z.number()));
  const receive = sees ? [Order, Secret] : [Order];
  const server = await serve({ authorize: () => ({ receive, seesNetwork: true }) });
  const failure = jsonCodec(z.object({ missingHops: z.string() }));
  server.plexus.answer(new Question(Order, Secret, { failure }), () => "rice");
  const { plexus } = await visit(server);
  // What has arrived, since `Network` shows no failure schema without a reply type.
  using state = plexus.state(networkNeuron);
  await until(() => expect(state.all(keyOf.schema(Order.name))).toHaveLength(1));
  const arrived = JSON.stringify(state.all(keyOf.schema(Order.name)));
  expect(arrived.includes("missingHops")).toBe(sees);
  expect(arrived.includes("Secret")).toBe(sees);
});
