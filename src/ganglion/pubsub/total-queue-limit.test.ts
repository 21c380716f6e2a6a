import { expect, test } from "vitest";
import { type SubscriberQueue, TotalQueueLimit } from "./total-queue-limit.ts";

const payloads = Array.from({ length: 10 }, () => new Uint8Array(10));

/** What waits for a subscriber: payloads from one place to another. */
function waiting(from: number, to: number): SubscriberQueue {
  const window = payloads.slice(from, to);
  return { bytes: window.length * 10, payloads: () => window };
}

test("a check is due when as many bytes were queued as there was room for", () => {
  const total = new TotalQueueLimit(100);
  expect([60, 40, 1].map((byteCount) => total.isDue(byteCount))).toEqual([false, false, true]);
  expect(total.surplus([waiting(0, 3)])).toEqual([]);
  expect([70, 1].map((byteCount) => total.isDue(byteCount))).toEqual([false, true]);
});

test("a message that waits for several subscribers counts once", () => {
  const total = new TotalQueueLimit(50);
  expect(total.surplus([waiting(0, 5), waiting(0, 5), waiting(1, 5)])).toEqual([]);
});

test("the subscribers with the longest queues give way, and only as many as necessary", () => {
  const all = [waiting(0, 5), waiting(5, 7), waiting(6, 10)];
  expect(new TotalQueueLimit(60).surplus(all)).toEqual([all[0]]);
  expect(new TotalQueueLimit(100).surplus(all)).toEqual([]);
  expect(new TotalQueueLimit(20).surplus(all)).toEqual([all[2], all[0]]);
  const equal = [waiting(0, 5), waiting(5, 10)];
  expect(new TotalQueueLimit(50).surplus(equal)).toEqual([equal[0]]);
});

test("a single subscriber never gives way", () => {
  expect(new TotalQueueLimit(10).surplus([waiting(0, 5)])).toEqual([]);
});

test("even when the room is nearly used up, it does not check each time", () => {
  const total = new TotalQueueLimit(160);
  const full = { bytes: 160, payloads: () => [new Uint8Array(160)] };
  expect(total.surplus([full])).toEqual([]);
  expect([9, 1, 1].map((byteCount) => total.isDue(byteCount))).toEqual([false, false, true]);
});
