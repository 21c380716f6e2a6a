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
