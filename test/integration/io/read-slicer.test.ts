import { setImmediate as nextTick } from "node:timers/promises";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { listen } from "../../../src/io/listener.ts";
import { ReadQueue, sliceReads } from "../../../src/io/read-slicer.ts";
import { Owner, WirePeer } from "../../support/zmtp/endpoints.ts";
import { ManualClock } from "../../support/zmtp/manual-clock.ts";
import { greeting31, readyPair } from "../../support/zmtp/recorder.ts";

const clock = new ManualClock();
const chunkOf = (id: number, length = 65_536) => Buffer.alloc(length, id);

beforeEach(() => sliceReads(clock));

/** Each chunk takes a whole slice. */
function slowQueue(handled: number[]) {
  return new ReadQueue((chunk) => {
    handled.push(chunk[0]);
    clock.advance(100);
  });
}

test("bursts take turns over several ticks, and a small chunk waits only for its own connection", async () => {
  const handled: number[] = [];
  const [first, second, sensor] = [1, 2, 3].map(() => slowQueue(handled));
  for (const chunk of [chunkOf(10), chunkOf(11), chunkOf(12, 1)]) first.push(chunk);
  for (const id of [20, 21]) second.push(chunkOf(id));
  sensor.push(chunkOf(30, 1));
  expect(handled.splice(0)).toEqual([10, 30]);
  for (const id of [11, 20, 12, 21]) {
    await nextTick();
    expect(handled.splice(0)).toEqual([id]);
  }
});

test("a connection holds 2 MiB, and handles the oldest chunks beyond that", () => {
  const stop = sliceReads(clock);
  const handled: number[] = [];
  const queue = slowQueue(handled);
  const ids = Array.from({ length: 36 }, (_, id) => id);
  for (const id of ids) queue.push(chunkOf(id));
  expect(handled).toEqual([0, 1, 2, 3]);
  stop();
  expect(handled).toEqual(ids);
});

test.for(["end", "resetAndDestroy"])("what waits is delivered after the peer's %s", async (how) => {
  const owner = new Owner();
  const listener = await listen({ host: "127.0.0.1", port: 0 }, { socketType: "PAIR" }, owner);
  const peer = await WirePeer.connect(listener.address);
  onTestFinished(() => {
    peer.socket.destroy();
    void listener.close();
  });
  const end = await owner.accepted.take();
  peer.send(greeting31 + readyPair);
  expect(await end.events.take()).toBe("ready PAIR");
  let count = 0;
  end.frame = () => {
    count += 1;
    clock.advance(100);
  };
  peer.send(`00ff${"00".repeat(255)}`.repeat(8_000));
  while (end.connection.receivedBytes < peer.socket.bytesWritten) await nextTick();
  expect(count).toBeLessThan(8_000);
  peer.socket[how]();
  expect(await end.events.take()).toBe("closed");
  expect(count).toBe(8_000);
});
