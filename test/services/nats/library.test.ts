/** Whether the client library still has what plexo uses of its inside; without it, all works, but less well. */
import { connect } from "@nats-io/transport-node";
import { expect, onTestFinished, test } from "vitest";
import {
  discardSocket,
  excusePings,
  holdProcess,
  interceptParser,
  rawSenderOf,
  socketOf,
} from "../../../src/brokers/nats/library-internals.ts";
import { startServer } from "./server.ts";

test("a connection can send and read raw bytes, and need not keep the process alive", async () => {
  const server = await startServer();
  const connection = await connect({ servers: server.address });
  onTestFinished(() => connection.close());
  expect(rawSenderOf(connection)).toBeDefined();
  expect(socketOf(connection)).toHaveProperty("writableCorked", 0);
  // A server may send another INFO after the PONG that ends the handshake.
  await connection.flush();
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

test("a connection counts the bytes that it has read, and its socket can be discarded", async () => {
  const server = await startServer();
  const connection = await connect({ servers: server.address, reconnect: false });
  onTestFinished(() => connection.close());
  const { protocol } = connection as unknown as {
    protocol: {
      transport: { socket: { destroyed: boolean } };
      heartbeats: { pendings: unknown[] };
    };
  };
  const { pendings } = protocol.heartbeats;
  pendings.push("first", "second");
  excusePings(connection, (readBytes) => readBytes > 0);
  expect(pendings.splice(0)).toEqual(["first"]);
  const { socket } = protocol.transport;
  discardSocket(connection);
  await expect.poll(() => socket.destroyed).toBe(true);
});
