/** Periodic messages: the SPMs that a source omits, and the receiver's probes that replace them. */
import { expect, test } from "vitest";
import {
  foreignTsi,
  give,
  makeReceiver,
  ownTsi,
  packetsOf,
  port,
  run,
  spm,
  startedSource,
  text,
} from "../../../test/support/epgm/ends.ts";
import { writeSpmr } from "./packet-writer.ts";

/** Sends messages at the given times, each a list of `isPeriodic`. Returns the times of the SPMs. */
function spmTimes(messages: Record<number, boolean[]>, untilMs: number): number[] {
  const source = startedSource();
  const times: number[] = [];
  for (let nowMs = 0; nowMs <= untilMs; nowMs += 50) {
    for (const isPeriodic of messages[nowMs] ?? []) source.send([Uint8Array.of(1)], isPeriodic);
    source.wake(nowMs);
    if (packetsOf(source.drain()).some(({ kind }) => kind === "spm")) times.push(nowMs);
  }
  return times;
}

function probingReceiver() {
  const receiver = makeReceiver();
  receiver.expectPeriodic();
  give(receiver, 0, spm(0, -1), text(0));
  return receiver;
}

test("only the last of several periodic messages is followed by SPMs, and not by the quick ones", () => {
  expect(spmTimes({ 0: [true], 1000: [true], 2000: [true] }, 12_000)).toEqual([3_800, 10_800]);
});

test.each([
  ["before it in the same packet", { 0: [false, true] }],
  ["after it in the same packet", { 0: [true, false] }],
  ["in an earlier packet", { 0: [false], 150: [true] }],
])("a periodic message does not cancel the SPMs of an ordinary one %s", (_name, messages) => {
  expect(spmTimes(messages, 2_000)).toEqual([100, 200, 300, 400, 500, 1_800]);
});

test("a receiver requests SPMs from a silent source for a limited time", () => {
  const probes = run(probingReceiver(), 60_000);
  expect(probes).toEqual(Array.from({ length: 15 }, (_, index) => `${2_000 + index * 100} spmr`));
});

test("the SPM that a probe brings reveals the lost messages", () => {
  const receiver = probingReceiver();
  expect(run(receiver, 2_000)).toEqual(["2000 spmr"]);
  give(receiver, 2_000, spm(1, 2));
  expect(run(receiver, 2_010)).toEqual(["2006 nak 1,2"]);
  const repairs = [text(1, { kind: "rdata" }), text(2, { kind: "rdata" })];
  expect(give(receiver, 2_010, ...repairs)).toEqual(["message m1", "message m2"]);
  expect(run(receiver, 3_900)).toEqual([]);
});

test.each([
  ["shows that the source is idle", 1_800, spm(1, 0), 0],
  ["ends the session", 10, spm(1, 0, { fin: true }), 0],
  ["may be followed by a periodic message", 500, spm(1, 0), 15],
])("probes after an SPM that %s", (_name, nowMs, packet, probeCount) => {
  const receiver = probingReceiver();
  give(receiver, nowMs, packet);
  expect(run(receiver, 60_000)).toHaveLength(probeCount);
});

test("the probe of another receiver postpones one's own", () => {
  const receiver = probingReceiver();
  run(receiver, 1_990);
  give(receiver, 1_990, writeSpmr({ kind: "spmr", tsi: ownTsi, port }));
  expect(run(receiver, 2_100)).toEqual(["2090 spmr"]);
});

test("a receiver that was blocked reads its backlog before it probes", () => {
  const receiver = probingReceiver();
  receiver.wake(5_000);
  expect(give(receiver, 5_001, text(1))).toEqual(["message m1"]);
  expect(run(receiver, 6_000)).toEqual([]);
});

test("neither libzmq sources nor the sources of other channels are probed", () => {
  const [probing, other] = [makeReceiver(), makeReceiver()];
  probing.expectPeriodic();
  give(probing, 0, spm(0, -1, { tsi: foreignTsi }), text(0, { tsi: foreignTsi }));
  give(other, 0, spm(0, -1), text(0));
  expect([run(probing, 60_000), run(other, 60_000)]).toEqual([[], []]);
});
