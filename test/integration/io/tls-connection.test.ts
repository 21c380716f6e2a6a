/** The heartbeat over TLS, where every write completes asynchronously. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { setImmediate as nextTick } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { Connection } from "../../../src/io/connection.ts";
import { meshKeysOf } from "../../../src/io/mesh/keys.ts";
import { Owner } from "../../support/zmtp/endpoints.ts";
import { ManualClock } from "../../support/zmtp/manual-clock.ts";
import { bytesOf, greeting31, readyOfOurs } from "../../support/zmtp/recorder.ts";

const host = "127.0.0.1";
const heartbeat = { intervalMs: 2_000, timeoutMs: 10_000, ttlMs: 0 };

/** A connection whose peer neither sends nor reads after the handshake. */
async function withSilentPeer() {
  const server = createServer({ allowHalfOpen: true }).listen(0, host);
  await once(server, "listening");
  const dialed = connect((server.address() as AddressInfo).port, host);
  const [accepted] = (await once(server, "connection")) as [Socket];
  server.close();
  const keys = meshKeysOf(new Uint8Array(32), "test");
  const [own, peer] = await Promise.all([keys.secure(accepted, true), keys.secure(dialed, false)]);
  onTestFinished(() => {
    own.destroy();
    peer.destroy();
  });
  const clock = new ManualClock();
  const owner = new Owner();
  const place = { remote: host, address: undefined };
  new Connection(own, place, { socketType: "PAIR", heartbeat }, owner, clock).start();
  const end = await owner.accepted.take();
  peer.write(bytesOf(greeting31 + readyOfOurs));
  expect(await end.events.take()).toBe("ready PAIR");
  const pass = async (durationMs: number): Promise<void> => {
    clock.advance(durationMs);
    // The kernel decides how many writes it takes before one blocks.
    let pendingBytes: number;
    do {
      ({ pendingBytes } = end.connection);
      for (let tick = 0; tick < 20; tick++) await nextTick();
    } while (end.connection.pendingBytes !== pendingBytes);
  };
  return { end, peer, pass };
}

test.for([0, 1, 3])("a silent peer is disconnected, with %i writes a second", async (count) => {
  const { end, pass } = await withSilentPeer();
  for (let second = 0; second < 12; second++) {
    for (let written = 0; written < count; written++) {
      end.send(new Uint8Array(100));
      await end.output?.taken();
    }
    await pass(1_000);
  }
  expect(end.reason?.message).toMatch(/^nothing came from the peer for 12000 ms/);
  expect(end.connection.drainCount).toBe(0);
});

test("a peer that reads slowly stays connected", async () => {
  const { end, peer, pass } = await withSilentPeer();
  end.send(new Uint8Array(200_000_000));
  for (let round = 0; round < 5; round++) {
    await pass(6_000);
    expect(end.reason).toBeUndefined();
    const { pendingBytes } = end.connection;
    peer.resume();
    while (end.connection.pendingBytes === pendingBytes) await nextTick();
    peer.pause();
  }
});
