import { expect, test } from "vitest";
import { encodeKeptMessage } from "../../protocol/kept/control-codec.ts";
import { PeriodicMessages } from "./periodic-messages.ts";

const topic = "dev.plexo.test.Door.json";
const head = { topic, from: "00000000000000a1", hops: 0, number: 300 };
const beat = { kind: "beat", ...head, latest: 200, intervalMs: 1_000, name: "hall" };
const follow = { kind: "follow", ...head, leaseMs: 30_000, isNew: false };

function isPeriodic(message, nowMs = 0, messages = new PeriodicMessages()) {
  return messages.isPeriodic(topic, encodeKeptMessage(message), nowMs);
}

test("an ordinary heartbeat is periodic, also if a bridge forwards it", () => {
  expect([isPeriodic(beat), isPeriodic({ ...beat, hops: 1 })]).toEqual([true, true]);
  expect(isPeriodic({ ...beat, name: "hall", storeId: "ab" })).toBe(true);
});

test.each([
  ["a withdrawal", { ...beat, withdrawn: 0 }],
  ["a stale mark", { ...beat, marked: 0 }],
  ["a search for subscribers", { ...beat, seeks: true }],
  ["a close notice", { ...beat, intervalMs: 0 }],
  ["a heartbeat for all", { ...beat, isForAll: true }],
  ["a resync request", { kind: "ask", topic, from: head.from, hops: 0, to: [head.from], since: 0 }],
])("%s is news", (_name, message) => {
  expect(isPeriodic(message)).toBe(false);
});

test("a follow is periodic only if it renews a lease on time", () => {
  const messages = new PeriodicMessages();
  const at = (nowMs, changes = {}) => isPeriodic({ ...follow, ...changes }, nowMs, messages);
  expect([at(0, { isNew: true }), at(10_000), at(12_000), at(20_000), at(30_000)]).toEqual([
    false,
    true,
    false,
    false,
    true,
  ]);
  expect([at(40_000, { isNew: true }), at(50_000, { hops: 1 })]).toEqual([false, false]);
  expect([at(60_000, { leaseMs: 0 }), at(70_000)]).toEqual([false, false]);
});
