/** What becomes of a stream, and of who takes from it, when the server has lost it or was away. */
import { appendFileSync, rmSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import type { Incident } from "../../../src/core/incident.ts";
import { countNeuron, sendCounts } from "../../../src/testing/ganglion/fixtures.ts";
import { until } from "../../../src/testing/until.ts";
import { Relay } from "../../support/relay.ts";
import { countsOf, join, manage, streamName as name } from "./brewery.ts";
import { begin, connect, startServer } from "./server.ts";

test("if a server comes back without its store, the stream is created again, and everything continues", async () => {
  const server = await startServer({ jetstream: true });
  const [sender, receiver] = [await join(server), await join(server, { service: "billing" })];
  const got = await countsOf(receiver);
  await sendCounts(sender.ganglion, 3);
  // Messages that the stream has not confirmed would be sent again.
  await sender.ganglion.flush();
  await until("they have come", () => got.length === 3);
  await server.stop("SIGKILL");
  rmSync(server.path("store"), { recursive: true });
  await server.restart();
  // They have the same numbers in the new stream.
  await sendCounts(sender.ganglion, 3);
  await until("the next have come, too", () => got.length === 6);
  expect(got).toEqual([0, 1, 2, 0, 1, 2]);
  const messages = [...sender.incidents, ...receiver.incidents].map(({ message }) => message);
  expect(messages.join("\n")).toContain(
    "the stream BREWERY was missing and has been created again",
  );
  expect(sender.ganglion.stats().dropped).toEqual({});
});

test("a stream that plexo has not created is not created again, and messages wait for it", async () => {
  const server = await startServer({ jetstream: true });
  const { streams } = await manage(server.address);
  const config = { name, subjects: ["dev.plexo.>"], max_msgs: 10 };
  await streams.add(config);
  const [sender, receiver] = [await join(server), await join(server)];
  const got = await countsOf(receiver);
  // Only a client that receives from the stream is told at once that it is gone.
  await sender.ganglion.transmit(countNeuron, 1);
  await until("the first has come", () => got.length === 1);
  await streams.delete(name);
  await sender.ganglion.transmit(countNeuron, 2);
  await until("it was told", () =>
    receiver.incidents.some(({ message }) => message.includes("plexo did not create it")),
  );
  await streams.add(config);
  await until("what was sent has come", () => got.length === 2);
  expect(got).toEqual([1, 2]);
  expect((await streams.info(name)).config.max_msgs).toBe(10);
});

test("a receiver that the server has forgotten during a long cut misses nothing, not even the first messages", async () => {
  const server = await startServer({ jetstream: true });
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = { host: "127.0.0.1", port: server.port };
  const sender = await join(server);
  await sendCounts(sender.ganglion, 3);
  await sender.ganglion.flush();
  const receiver = await join({ address: `127.0.0.1:${relay.address.port}` });
  const got = await countsOf(receiver);
  relay.target = undefined;
  relay.cut();
  const { consumers } = await manage(server.address);
  const [consumer] = await consumers.list(name).next();
  // nats-server 2.9.10 may report an error for files that it is writing, but removes the consumer.
  await consumers.delete(name, consumer?.name ?? "").catch(() => {});
  await sendCounts(sender.ganglion, 3);
  await sender.ganglion.flush();
  relay.target = { host: "127.0.0.1", port: server.port };
  await until("what was sent meanwhile has come", () => got.length === 3);
  expect(got).toEqual([0, 1, 2]);
});

test("a subscription made while the server is away works when it is back", async () => {
  const server = await startServer({ jetstream: true });
  const [sender, receiver] = [await join(server), await join(server)];
  await server.stop("SIGKILL");
  await until("it knows", () => receiver.ganglion.server === undefined);
  const got: number[] = [];
  const { ready } = receiver.ganglion.react(countNeuron, (count) => void got.push(count));
  await server.restart();
  await ready;
  await sender.ganglion.transmit(countNeuron, 1);
  await until("it has come", () => got.length === 1);
  expect(receiver.incidents.map(({ kind }) => kind)).toEqual(["connection-lost"]);
});

test("a topic that belongs to another stream is refused, and delays nothing", async () => {
  const server = await startServer({ jetstream: true });
  const first = await join(server);
  await countsOf(first);
  const { ganglion, incidents } = await connect(server, { stream: { name: "OTHER" } });
  await expect(ganglion.react(countNeuron, () => {}).ready).rejects.toThrow(/subjects overlap/);
  await ganglion.transmit(countNeuron, 1);
  await expect(ganglion.flush()).rejects.toThrow(/refused since the last flush.*subjects overlap/);
  expect(ganglion.stats().dropped).toEqual({ refused: 1 });
  expect(incidents.map(({ message }) => message).join("\n")).toMatch(
    /cannot be consumed from the stream OTHER: subjects overlap[^]*cannot capture .*: subjects overlap/,
  );
});

test("waitForServer also waits for JetStream", async () => {
  const server = await startServer();
  const options = { servers: [server.address], stream: { name }, waitForServer: true };
  const [client, closed] = [begin(options), begin(options)];
  const isTold = ({ message }: Incident): boolean => message.includes("not usable");
  await until("both were told", () =>
    [client, closed].every(({ incidents }) => incidents.some(isTold)),
  );
  // There is nothing left to wait for.
  await closed.ganglion.close({ lingerMs: 3_600_000 });
  await expect(closed.ganglion.opened).rejects.toThrow("closed");
  expect(client.incidents.map(({ kind }) => kind)).not.toContain("connection-lost");
  await server.stop();
  const store = server.path("store");
  appendFileSync(server.path("server.conf"), `\njetstream { store_dir: "${store}" }`);
  await server.restart();
  const { ganglion } = client;
  await ganglion.opened;
  await ganglion.transmit(countNeuron, 1);
  await ganglion.flush();
  expect(ganglion.stats().dropped).toEqual({});
});
