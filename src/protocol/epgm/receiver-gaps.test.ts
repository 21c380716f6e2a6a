import { describe, expect, test } from "vitest";
import {
  data,
  give,
  makeReceiver,
  payloadsOf,
  run,
  spm,
  text,
  texts,
} from "../../../test/support/epgm/ends.ts";
import { makeGsi } from "./tsi.ts";

describe("a permanent loss is reported once, at its place in the stream", () => {
  test("if the source no longer has the packet", () => {
    const receiver = makeReceiver();
    give(receiver, 0, spm(0, 0), text(1), text(4), text(6));
    expect(give(receiver, 1, text(8, { trail: 6 }))).toEqual([
      "gap unrepairable 2",
      "message m4",
      "gap unrepairable 1",
      "message m6",
    ]);
    expect(give(receiver, 2, text(7))).toEqual(["message m7", "message m8"]);
    expect(give(receiver, 3, spm(1, 8, { trail: 7 }), text(3), text(5))).toEqual([]);
  });

  test("if the receiver closes before it is repaired", () => {
    const receiver = makeReceiver();
    give(receiver, 0, spm(0, 0), text(1), text(4), spm(1, 6));
    receiver.close();
    expect(give(receiver, 1)).toEqual(["gap unanswered 2", "message m4", "gap unanswered 2"]);
  });

  test("if the source does not answer for 10 s, the time that it keeps packets", () => {
    const receiver = makeReceiver();
    give(receiver, 0, spm(0, 0), text(1), text(3));
    const lines = run(receiver, 60_000).filter((line) => !line.includes("nak"));
    expect(lines.map((line) => line.replace(/^\d+ /, ""))).toEqual([
      "gap unanswered 1",
      "message m3",
    ]);
    expect(Number(lines[0]?.split(" ")[0])).toBeGreaterThan(9_000);
    expect(Number(lines[0]?.split(" ")[0])).toBeLessThan(21_000);
  });

  test("if it is too old after a cut: it is not requested, and later messages are delivered at once", () => {
    const receiver = makeReceiver({ staleMs: 2_000 });
    give(receiver, 0, spm(0, 0), text(1));
    expect(give(receiver, 5_000, text(20))).toEqual(["gap unanswered 0", "message m20"]);
    expect(run(receiver, 10_000)).toEqual([]);
    // A single one was lost by chance, and may be new. It is not waited for any longer than that.
    expect(give(receiver, 10_000, text(22))).toEqual([]);
    const lines = run(receiver, 20_000);
    expect(lines[0]).toMatch(/nak 21$/);
    expect(lines.at(-1)).toMatch(/message m22$/);
    expect(Number(lines.at(-1)?.split(" ")[0])).toBeLessThan(12_100);
  });

  test("if it is too old after a cut, and so long that several packets have to agree", () => {
    const receiver = makeReceiver({ staleMs: 2_000, packetsMax: 10_000 });
    give(receiver, 0, spm(0, 0), text(1));
    expect(give(receiver, 5_000, spm(1, 3_000))).toEqual([]);
    expect(give(receiver, 5_300, spm(2, 3_000))).toEqual([]);
    expect(give(receiver, 5_600, spm(3, 3_000))).toEqual([]);
    expect(give(receiver, 5_700, text(3_001))).toEqual(["gap unanswered 0", "message m3001"]);
    // What was sent since is wanted.
    expect(give(receiver, 5_800, text(3_010))).toEqual([]);
    expect(run(receiver, 6_000)[0]).toMatch(/nak 3002,3003,/);
  });

  test("at the end of the stream: once, although SPMs repeat it, and the packet is still accepted", () => {
    const receiver = makeReceiver();
    give(receiver, 0, text(1), spm(0, 3));
    expect(run(receiver, 10_000).filter((line) => !line.includes("nak"))).toEqual([
      "9990 gap unanswered 2",
    ]);
    expect(give(receiver, 10_000, spm(1, 3))).toEqual([]);
    expect(run(receiver, 60_000)).toEqual([]);
    expect(give(receiver, 60_000, text(2))).toEqual(["message m2"]);
    expect(give(receiver, 60_001, text(4))).toEqual(["gap unanswered 0", "message m4"]);
    expect(run(receiver, 120_000)).toEqual([]);
  });

  test("at the end of the stream, if a part arrives later: counted once, and reported again there", () => {
    const receiver = makeReceiver();
    give(receiver, 0, text(1), spm(0, 4));
    expect(run(receiver, 10_000).filter((line) => !line.includes("nak"))).toEqual([
      "9990 gap unanswered 3",
    ]);
    expect(give(receiver, 10_000, text(2), text(4))).toEqual([
      "message m2",
      "gap unanswered 0",
      "message m4",
    ]);
  });

  test("and no part of an incomplete message is delivered", () => {
    const receiver = makeReceiver();
    const [first, second, third] = payloadsOf([["a".repeat(40)]], 20).map((payload, index) =>
      data(index, payload),
    );
    if (!(first && second && third)) throw new Error("three packets");
    give(receiver, 0, spm(0, -1), first, third);
    expect(give(receiver, 1, text(3, { trail: 2 }))).toEqual(["gap unrepairable 1", "message m3"]);
  });

  test("if too much is waiting: only as much as necessary is given up", () => {
    const receiver = makeReceiver({ bytesMax: 1_000 });
    give(receiver, 0, spm(0, -1));
    const big = (sequence: number) => texts(sequence, ["x".repeat(300)]);
    expect(give(receiver, 0, big(1), big(3)).map((line) => line.slice(0, 9))).toEqual([]);
    expect(give(receiver, 1, big(5)).map((line) => line.slice(0, 13))).toEqual([
      "gap overrun 1",
      "message xxxxx",
    ]);
    expect(run(receiver, 20)).toEqual(["6 nak 2", "7 nak 4"]);
  });

  test("if too much is kept, even if giving up one gap only leads into a message", () => {
    const receiver = makeReceiver({ heldBytesMax: 1_200 });
    give(receiver, 0, spm(0, -1));
    const long = payloadsOf([["a".repeat(2_000)]], 300).map((payload, index) =>
      data(index + 1, payload),
    );
    for (const packet of long) {
      give(receiver, 0, packet);
      expect(receiver.heldBytes).toBeLessThanOrEqual(1_200);
    }
  });

  test("if a message is too long or invalid", () => {
    const receiver = makeReceiver({ messageBytesMax: 10 });
    const long = "x".repeat(11);
    expect(give(receiver, 0, texts(0, ["before", long, "after", long]), text(1))).toEqual([
      "message before",
      "gap oversized 0",
      "message after",
      "gap oversized 0",
      "message m1",
    ]);
    expect(give(receiver, 0, data(2, Uint8Array.of(0, 0, 0, 0)), text(3))).toEqual([
      "gap malformed 0",
      "message m3",
    ]);
  });

  test("if a source becomes silent without closing, because its last packets are unknown", () => {
    const receiver = makeReceiver();
    give(receiver, 0, spm(0, 0), text(1));
    expect(run(receiver, 1_000_000)).toEqual(["300000 gap gone 0"]);
    give(receiver, 1_000_000, spm(0, 0), text(1), spm(1, 1, { fin: true }));
    expect(run(receiver, 2_000_000)).toEqual([]);
    expect(receiver.sourceCount).toBe(0);
  });

  test("if a source has closed in the middle of a message", () => {
    const receiver = makeReceiver();
    const [half = new Uint8Array(0)] = payloadsOf([["a".repeat(40)]], 20);
    const told = give(receiver, 0, spm(0, -1), data(0, half), spm(1, 0, { fin: true }));
    expect(told).toEqual(["finished"]);
    expect(run(receiver, 1_000_000)).toEqual(["300000 gap gone 0"]);
  });

  test("if a source with missing packets becomes silent, or gives way", () => {
    const receiver = makeReceiver({ sourcesMax: 1 });
    const payloads = payloadsOf([["a".repeat(40)]], 20);
    give(receiver, 0, data(0, payloads[0] ?? new Uint8Array(0)), spm(0, 0));
    expect(run(receiver, 1_000_000)).toEqual(["300000 gap gone 0"]);
    expect([receiver.sourceCount, receiver.deadlineMs, receiver.heldBytes]).toEqual([
      0,
      undefined,
      0,
    ]);
    give(receiver, 1_000_000, spm(0, 0), text(1), text(3));
    const tsi = { gsi: makeGsi(8), port: 1 };
    expect(give(receiver, 1_000_000, text(1, { tsi }))).toEqual([
      "gap gone 1",
      "message m3",
      "message m1",
    ]);
    expect(receiver.counts.evictedSources).toBe(1);
  });
});
