/** How a consumer of a stream starts if the server answers late, or not at all. */
import { jetstreamManager } from "@nats-io/jetstream";
import { connect as connectBare } from "@nats-io/transport-node";
import { expect, onTestFinished, test, vi } from "vitest";
import { type JetStream, StreamConsumer } from "../../../src/ganglion/nats/stream/consumer.ts";
import { completeStreamOptions } from "../../../src/ganglion/nats/stream/options.ts";
import { until } from "../../../src/testing/until.ts";
import { streamName as name } from "./brewery.ts";
import { startServer } from "./server.ts";

interface Scene extends JetStream {
  readonly consumer: StreamConsumer;
  /** The numbers of the received messages. */
  readonly got: readonly number[];
  /** Starts the consumer like a ganglion does, with a stream for the topic "a". */
  readonly begin: () => Promise<void>;
}

async function setScene(): Promise<Scene> {
  const { address } = await startServer({ jetstream: true });
  const connection = await connectBare({ servers: address });
  onTestFinished(() => connection.close());
  const manager = await jetstreamManager(connection);
  const { created } = await manager.streams.add({ name, subjects: ["a"] });
  const client = manager.jetstream();
  const got: number[] = [];
  const consumer = new StreamConsumer({
    target: "a",
    subject: "a",
    name: "alone",
    legacyName: undefined,
    options: completeStreamOptions({ name }),
    owner: {
      isConnected: true,
      requestBytesMax: 1_000_000,
      arrived: (_, message) => {
        got.push(message.seq);
        message.ack();
      },
      vanished: () => {},
    },
  });
  onTestFinished(() => consumer.drain());
  const begin = (): Promise<void> =>
    consumer.start({ manager, client }, "a", {
      created,
      retention: "limits",
      isForOnePrefix: false,
    });
  return { manager, client, consumer, got, begin };
}

test("a consumer that the server has created without answering starts at the next attempt", async () => {
  const { client, got, begin } = await setScene();
  vi.spyOn(client.consumers, "get").mockRejectedValueOnce(new Error("timeout"));
  await expect(begin()).rejects.toThrow("timeout");
  await client.publish("a");
  await begin();
  await until("what was sent meanwhile has come", () => got.length === 1);
});

test("a consumer that ends during its start takes nothing, and is removed from the server", async () => {
  const { client, manager, consumer, got, begin } = await setScene();
  const { consumers } = client;
  const get = consumers.get.bind(consumers);
  consumers.get = async (...args) => {
    const found = await get(...args);
    await consumer.drain();
    return found;
  };
  await begin();
  await client.publish("a");
  expect(await manager.consumers.list(name).next()).toEqual([]);
  expect(got).toEqual([]);
});
