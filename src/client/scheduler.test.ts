import { expect, onTestFinished, test, vi } from "vitest";
import { overheadBytes, Scheduler } from "./scheduler.ts";

test("finished tasks do not count towards the backlog", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const scheduler = new Scheduler(() => {});
  for (let count = 0; count < 1_000; count++) scheduler.add(() => {});
  let hasRun = false;
  // Backpressure would run the inner task at once, although the outer one has not finished.
  scheduler.add(() => {
    scheduler.add(() => void (hasRun = true), 64 * 2 ** 20 - overheadBytes);
    expect(hasRun).toBe(false);
  });
  expect(hasRun).toBe(true);
});

test("a task that a full backlog runs is in the queue's order too", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const scheduler = new Scheduler(() => {});
  const seen: boolean[] = [];
  scheduler.add(() => void seen.push(scheduler.isInTask), 64 * 2 ** 20);
  expect([...seen, scheduler.isInTask]).toEqual([true, false]);
});
