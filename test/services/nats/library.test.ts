/** Whether the client library still has what plexo uses of its inside; without it, all works, but less well. */
import { jetstreamManager } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";
import { expect, onTestFinished, test } from "vitest";
import {
  holdProcess,
  interceptParser,
  rawSenderOf,
} from "../../../src/ganglion/nats/library-internals.ts";
import { startServer } from "./server.ts";

test("a connection can send and read raw bytes, and need not keep the process alive", async () => {
  const server = await startServer();
  const connection = await connect({ servers: server.address });
  onTestFinished(() => connection.close());
  expect(rawSenderOf(connection)).toBeDefined();
  let readCount = 0;
  interceptParser(connection, (library) => ({
    read: (received) => {
      readCount += 1;
      library.parse(received);
    },
  }));
  await connection.flush();
  expect(readCount).toBe(1);
  const { protocol } = connection as unknown as {
    protocol: { transport: { socket: object }; heartbeats: { timer: { hasRef(): boolean } } };
  };
  holdProcess(connection, false);
  expect(protocol.heartbeats.timer.hasRef()).toBe(false);
  expect(protocol.transport.socket).toBeDefined();
});

test("a consumer has its subscription, and a timer that need not keep the process alive", async () => {
  const server = await startServer({ jetstream: true });
  const connection = await connect({ servers: server.address });
  onTestFinished(() => connection.close());
  const manager = await jetstreamManager(connection);
  await manager.streams.add({ name: "S", subjects: ["a"] });
  await manager.consumers.add("S", { durable_name: "C", ack_policy: "explicit" });
  const consumer = await manager.jetstream().consumers.get("S", "C");
  const messages = await consumer.consume({ callback: () => {} });
  expect(messages).toMatchObject({
    monitor: { timer: { unref: expect.any(Function) } },
    sub: { drain: expect.any(Function) },
  });
  await messages.close();
});
