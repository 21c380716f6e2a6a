import { Writable } from "node:stream";
import { expect, test } from "vitest";
import { turn } from "../testing/until.ts";
import { WriteBatch } from "./write-batch.ts";

function openSocket(): { readonly socket: Writable; readonly writes: string[] } {
  const writes: string[] = [];
  const socket = new Writable({
    writev(chunks, done) {
      writes.push(chunks.map(({ chunk }) => String(chunk)).join(""));
      done();
    },
  });
  return { socket, writes };
}

test("the writes of one tick are joined, also across microtasks", async () => {
  const { socket, writes } = openSocket();
  const batch = new WriteBatch(() => socket.write("."));
  for (const tick of ["abc", "de"]) {
    await turn();
    for (const text of tick) {
      batch.begin(socket);
      socket.write(text);
      await Promise.resolve();
    }
  }
  await turn();
  expect(writes).toEqual(["abc.", "de."]);
});

test("a full batch is written before the tick ends", () => {
  const { socket, writes } = openSocket();
  const batch = new WriteBatch(() => {});
  for (let count = 0; count < 5; count++) {
    batch.begin(socket);
    socket.write("x".repeat(32 * 1024));
  }
  expect(writes.map(({ length }) => length)).toEqual([64 * 1024, 64 * 1024]);
});

test("after a reconnect, neither socket stays corked", async () => {
  const sockets = [openSocket().socket, openSocket().socket];
  const batch = new WriteBatch(() => {});
  for (const socket of sockets) batch.begin(socket);
  expect(sockets.map(({ writableCorked }) => writableCorked)).toEqual([0, 1]);
  await turn();
  expect(sockets.map(({ writableCorked }) => writableCorked)).toEqual([0, 0]);
});
