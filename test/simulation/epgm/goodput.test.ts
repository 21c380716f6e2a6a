/**
 * How fast a source delivers its messages to many receivers that each lose a few packets, in virtual
 * time.
 */
import { expect, test } from "vitest";
import type { IncomingDatagram } from "../../../src/protocol/epgm/datagram.ts";
import type { ReceiverOutput } from "../../../src/protocol/epgm/receiver.ts";
import type { SourceOutput } from "../../../src/protocol/epgm/source.ts";
import { WindowPool } from "../../../src/protocol/epgm/window-pool.ts";
import { SimNetwork } from "../../../src/testing/sim-network.ts";
import { makeReceiver, makeSource } from "../../support/epgm/ends.ts";

const messageCount = 2_000;
const bitsPerSecond = 10_000_000;

test("ten receivers that each lose one packet in fifty need less than twice the time", () => {
  const losslessMs = timeToAll({ loss: 0, receiverCount: 10 });
  expect(losslessMs).toBeGreaterThan((messageCount * 1_000 * 8_000) / bitsPerSecond - 100);
  expect(timeToAll({ loss: 0.02, receiverCount: 10 })).toBeLessThan(2 * losslessMs);
});

function timeToAll({ loss = 0, receiverCount = 0 }): number {
  const counts = new Map<object, number>();
  let lastMs = 0;
  const network = new SimNetwork<IncomingDatagram, SourceOutput | ReceiverOutput>({
    seed: 1,
    faults: { loss, delayMinMs: 0.1, delayMaxMs: 0.5 },
    perform: (node, output) => {
      if (output.kind === "message") {
        counts.set(node, (counts.get(node) ?? 0) + 1);
        lastMs = network.nowMs;
      }
      // Here, NAKs always go to the group, where plexo's sources also hear them.
      if (output.kind === "send") {
        node.broadcast({ bytes: output.bytes, from: Uint8Array.of(10, 0, 0, node.index + 1) });
      }
    },
  });
  for (let index = 0; index < receiverCount; index += 1) {
    const random = () => network.random.fraction();
    network.addNode({ name: `receiver ${index}` }).start(makeReceiver({}, { random }));
  }
  const sender = network.addNode({ name: "sender" });
  const pool = new WindowPool(2 ** 26);
  const source = makeSource({ bitsPerSecond, pool, queueBytesMax: 2 ** 26 }, sender.nowMs);
  sender.start(source);
  sender.act((nowMs) => {
    source.start(nowMs);
    for (let index = 0; index < messageCount; index += 1) source.send([new Uint8Array(1_000)]);
    source.flush(nowMs);
  });
  network.run(60_000);
  expect([...counts.values()]).toEqual(Array.from({ length: receiverCount }, () => messageCount));
  return lastMs;
}
