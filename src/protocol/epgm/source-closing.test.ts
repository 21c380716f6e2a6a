import { describe, expect, test } from "vitest";
import {
  linesOf,
  makeReceiver,
  makeSource,
  nak,
  packetsOf,
  sourceAddress,
  startedSource,
} from "../../../test/support/epgm/ends.ts";
import { message, receive, run, sendEach, spmr } from "../../../test/support/epgm/source-acts.ts";
import { SimNetwork } from "../../testing/sim-network.ts";
import type { IncomingDatagram } from "./datagram.ts";
import type { ReceiverOutput } from "./receiver.ts";
import type { EpgmSource, SourceOutput } from "./source.ts";
import { WindowPool } from "./window-pool.ts";

describe("closing", () => {
  test("the queue is sent first, then three SPMs with FIN; NAKs are answered for the grace time", () => {
    const source = startedSource({ bitsPerSecond: 1_000_000, graceMs: 1_000 });
    source.send([new Uint8Array(100_000)]);
    source.close(0);
    source.close(0);
    expect(source.state).toBe("draining");
    expect(source.send(message("late"))).toBe(false);
    const lines = run(source, 100);
    const last = lines.at(-4)?.split(" ") ?? [];
    expect(last[1]).toBe("odata");
    expect(lines.slice(-3).map((line) => line.slice(line.indexOf("spm")))).toEqual([
      "spm 3 0..70 fin",
      "spm 4 0..70 fin",
      "spm 5 0..70 fin",
    ]);
    expect(source.state).toBe("grace");
    expect(receive(source, nak("nak", [70]), 150)).toEqual(["ncf 70", "rdata 70"]);
    expect(receive(source, spmr(), 160)).toEqual(["spm 6 0..70 fin"]);
    expect(run(source, 5_000, 160).at(-1)).toMatch(/closed$/);
    expect([source.state, source.deadlineMs]).toEqual(["closed", undefined]);
    expect(receive(source, nak("nak", [70]), 5_000)).toEqual([]);
  });

  test("the SPMs with FIN come again during the grace time, for those that heard nothing just then", () => {
    const source = startedSource({ graceMs: 1_000 });
    sendEach(source, 1);
    receive(source, nak("nak", [0]), 10);
    run(source, 3_000, 10);
    source.close(3_000);
    expect(run(source, 5_000, 3_000).map((line) => line.split(" ")[0])).toEqual(
      [3_000, 3_100, 3_200, 3_300, 3_400, 3_500]
        .flatMap((atMs) => [atMs, atMs, atMs])
        .concat(4_000)
        .map(String),
    );
  });

  test("the grace time is short if nobody has ever requested a repair, unless somebody does now", () => {
    const endOf = (source: EpgmSource): string | undefined => {
      sendEach(source, 1);
      source.close(0);
      return run(source, 5_000).at(-1);
    };
    expect(endOf(startedSource({ graceMs: 1_000 }))).toBe("150 closed");
    const foreign = startedSource({ graceMs: 1_000 });
    foreign.setForeign(true);
    expect(endOf(foreign)).toBe("1000 closed");
    const asked = startedSource({ graceMs: 1_000 });
    sendEach(asked, 1);
    asked.close(0);
    run(asked, 140);
    receive(asked, nak("nak", [0]), 140);
    expect(run(asked, 5_000, 140).at(-1)).toBe("1000 closed");
  });

  test.each([
    ["who hears it close", 80],
    ["who hears nothing just then", 40],
  ])(
    "%s, and misses more than a thousand of the last packets, gets them repaired",
    (_, closeMs) => {
      const byteCount = 1_200 * 1_428;
      const got: (number | string)[] = [];
      const network = new SimNetwork<IncomingDatagram, SourceOutput | ReceiverOutput>({
        seed: 1,
        perform: (node, output) => {
          if (output.kind === "send") node.broadcast({ bytes: output.bytes, from: sourceAddress });
          else if (output.kind === "message") got.push(output.parts[0]?.length ?? 0);
          else got.push(output.kind);
        },
      });
      const source = makeSource({ bitsPerSecond: 2_000_000_000 });
      const [near, far] = [network.addNode(), network.addNode()];
      far.start(makeReceiver({ packetsMax: 65_536, messageBytesMax: byteCount }));
      near.start(source);
      near.act((nowMs) => source.start(nowMs));
      near.act((nowMs) => sendEach(source, 1, nowMs));
      network.at(10, () => {
        network.cut(near, far);
        source.send([new Uint8Array(byteCount)]);
        near.act((nowMs) => source.flush(nowMs));
      });
      network.at(60, () => network.mend(near, far));
      network.at(closeMs, () => near.act((nowMs) => source.close(nowMs)));
      network.run(5_000);
      expect(got).toEqual([2, byteCount, "finished", "closed"]);
    },
  );

  test("one that never started just ends", () => {
    const source = makeSource();
    source.close(0);
    expect(linesOf(source.drain())).toEqual(["closed"]);
  });

  test("closing at once returns the messages that were not sent completely, and releases its pool", () => {
    const pool = new WindowPool(2 ** 20);
    const source = startedSource({ pool, bitsPerSecond: 12_000 });
    const messages = Array.from({ length: 80 }, (_, index) => [
      new Uint8Array(2_000).fill(index),
      new Uint8Array(0),
      new Uint8Array(index),
    ]);
    for (const parts of messages) expect(source.send(parts)).toBe(true);
    source.flush(0);
    source.drain();
    const left = source.abandon(0);
    const spms = packetsOf(source.drain());
    expect(spms.map((packet) => packet.kind === "spm" && packet.fin)).toEqual([true, true, true]);
    expect(left.length).toBeGreaterThan(0);
    expect(left.length).toBeLessThan(80);
    expect(left).toEqual(messages.slice(-left.length));
    expect([source.state, source.queuedBytes, pool.packetCount]).toEqual(["closed", 0, 0]);
    expect(source.abandon(0)).toEqual([]);
  });

  test("its packets leave the pool", () => {
    const pool = new WindowPool(2 ** 20);
    const source = startedSource({ pool, graceMs: 0 });
    sendEach(source, 10);
    expect(pool.packetCount).toBe(10);
    source.close(0);
    run(source, 10);
    expect([source.state, pool.bytes, pool.packetCount]).toEqual(["closed", 0, 0]);
  });
});
