/** Whether the client library still has what plexo uses of its inside; without it, all works, but less well. */

import { setImmediate as nextTick } from "node:timers/promises";
import { connect } from "@nats-io/transport-node";
import { expect, onTestFinished, test } from "vitest";
import {
  discardSocket,
  excusePings,
  holdProcess,
  interceptParser,
  rawSenderOf,
} from "../../../src/ganglion/nats/library-internals.ts";
import { sliceReads } from "../../../src/io/read-slicer.ts";
import { ManualClock } from "../../support/zmtp/manual-clock.ts";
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

test("messages that wait for a slice of time are delivered when the socket closes", async () => {
  const server = await startServer();
  const connection = await connect({ servers: server.address, reconnect: false });
  onTestFinished(() => connection.close());
  const clock = new ManualClock();
  onTestFinished(sliceReads(clock));
  interceptParser(connection, (library) => ({ read: (received) => library.parse(received) }));
  let count = 0;
  const callback = () => {
    count += 1;
    clock.advance(100);
  };
  connection.subscribe("burst", { callback });
  const { socket } = connection.protocol.transport;
  // A paused socket collects the whole burst, however slowly the server sends it.
  const allBytes = 1_000 * ("MSG burst 1 1000\r\n\r\n".length + 1_000);
  socket.pause();
  socket.read(2 * allBytes);
  for (let index = 0; index < 1_000; index++) connection.publish("burst", new Uint8Array(1_000));
  await expect.poll(() => socket.readableLength).toBeGreaterThanOrEqual(allBytes);
  socket.resume();
  await nextTick();
  expect(count).toBeLessThan(1_000);
  socket.destroy();
  await connection.closed();
  expect(count).toBe(1_000);
});
