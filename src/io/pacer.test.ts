import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Pacer } from "./pacer.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function runThrice(size: number): { pacer: Pacer; runs: string[] } {
  const runs: string[] = [];
  const pacer = new Pacer(
    (key) => void runs.push(key),
    () => size,
  );
  for (let count = 0; count < 3; count++) pacer.run("a");
  return { pacer, runs };
}

test("work for a small key never waits", () => {
  expect(runThrice(64).runs).toEqual(["a", "a", "a"]);
});

test.each([
  [1_000, 500],
  [100_000, 5_000],
])("calls for a key of size %i become one run after %i ms", async (size, pauseMs) => {
  const { pacer, runs } = runThrice(size);
  pacer.run("b");
  await vi.advanceTimersByTimeAsync(pauseMs - 1);
  expect(runs).toEqual(["a", "b"]);
  await vi.advanceTimersByTimeAsync(1);
  expect(runs).toEqual(["a", "b", "a"]);
  await vi.runAllTimersAsync();
  expect(runs).toHaveLength(3);
});

test.each([
  ["flush", 2],
  ["cancel", 1],
] as const)("%s ends the pauses", async (method, runCount) => {
  const { pacer, runs } = runThrice(1_000);
  pacer[method]();
  expect(runs).toHaveLength(runCount);
  await vi.runAllTimersAsync();
  expect(runs).toHaveLength(runCount);
});
