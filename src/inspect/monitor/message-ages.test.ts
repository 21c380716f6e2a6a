import { expect, test } from "vitest";
import { EventQueue } from "./event-queue.ts";
import { MessageAges } from "./message-ages.ts";
import { Programs } from "./programs.ts";

test("a description that follows the first message still dates the next one", () => {
  const ignore = () => {};
  const queue = new EventQueue(ignore, ignore);
  const programs = new Programs(queue, () => false);
  const ages = new MessageAges(queue, undefined, () => programs);
  const [timeMs, keptAtMs] = [queue.nowMs(), queue.readMs];
  const ageOf = (sequence, sentAtMs) => {
    const event = { kind: "message", topic: "t", sender: "s", sequence, sentAtMs, timeMs };
    ages.addMessage(event);
    return ages.complete(event).ageMs;
  };
  expect(ageOf(0, timeMs - 700)).toBeUndefined();
  const value = { kind: "node", name: "probe", wallClockMs: timeMs };
  programs.compare({ all: () => [{ sender: "s", value, keptAtMs }] });
  expect(ageOf(1, timeMs - 600)).toBeCloseTo(600, -1);
});

test.each([
  ["a slow clock that is corrected after it", -60_000, -60_000, undefined],
  ["a fast clock that is corrected before it", 60_000, 0, undefined],
  ["a queue", 0, -60_000, 60_000],
])("earlier heartbeats date a first timestamp from %s", (_, heartbeatErrorMs, errorMs, ageMs) => {
  const ignore = () => {};
  let nowMs = 1e9;
  const queue = { nowMs: () => nowMs, steppedMs: 0, pause: ignore };
  const programs = { isReplay: () => false, firstClockOf: ignore };
  const ages = new MessageAges(queue, undefined, () => programs);
  const beat = (number, sentAtMs) => ages.addHeartbeat({ topic: "t", from: "s", number, sentAtMs });
  for (const number of [0, 1, 2]) {
    nowMs += 1_000;
    beat(number, nowMs + heartbeatErrorMs);
  }
  nowMs += 500;
  const [timeMs, sentAtMs] = [nowMs, nowMs + errorMs];
  const event = { kind: "message", topic: "t", sender: "s", sequence: 0, sentAtMs, timeMs };
  ages.addMessage(event);
  nowMs += 500;
  beat(3, nowMs);
  expect(ages.complete(event).ageMs).toBe(ageMs);
});
