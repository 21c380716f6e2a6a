import { expect, test } from "vitest";
import { SequenceTracker } from "./sequence-tracker.ts";

test("a gap holds the run up until it is closed", () => {
  const run = new SequenceTracker();
  expect(run.add(0)).toBe(true);
  expect(run.add(2)).toBe(true);
  expect(run.upTo).toBe(0);
  run.add(1);
  expect(run.upTo).toBe(2);
  expect(run.add(1)).toBe(false);
});

test("parts that come in disorder are put together", () => {
  const run = new SequenceTracker();
  run.addRange(9, 20);
  run.add(23);
  run.addRange(20, 22);
  expect(run.upTo).toBe(-1);
  run.addRange(-1, 9);
  expect(run.upTo).toBe(23);
});

test("a part that covers others leaves nothing behind that would hold it up", () => {
  const run = new SequenceTracker();
  run.addRange(3, 12);
  run.addRange(-1, 8);
  expect(run.upTo).toBe(12);
  run.addRange(2, 5);
  expect(run.upTo).toBe(12);
});
