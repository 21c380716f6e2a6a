import { expect, test, vi } from "vitest";
import { systemClock } from "../../../io/clock.ts";
import { makeLatch } from "../../../util/waiting/latch.ts";
import { JobQueue } from "./job-queue.ts";

function setScene(concurrency: number) {
  let nowMs = 0;
  vi.spyOn(systemClock, "nowMs").mockImplementation(() => nowMs);
  const started: string[] = [];
  const ends: (() => void)[] = [];
  const queue = new JobQueue<string>(500, {
    start(job) {
      const { opened: ended, open } = makeLatch();
      started.push(job);
      ends.push(open);
      return { concurrency, ended };
    },
    roomGrew: () => {},
  });
  /** Ends the oldest running job after a time. */
  const finish = async (afterMs: number): Promise<void> => {
    nowMs += afterMs;
    ends.shift()?.();
    await Promise.resolve();
  };
  const run = async (count: number, durationMs: number): Promise<void> => {
    for (let index = 0; index < count; index++) {
      queue.add("quick");
      await finish(durationMs);
    }
  };
  return { queue, started, finish, run };
}

test("a worker asks for one job, and then for as many as its handler has slots", () => {
  const { queue, started } = setScene(3);
  expect(queue.room).toBe(1);
  queue.add("a");
  expect(queue.room).toBe(2);
  for (const job of ["b", "c", "d"]) queue.add(job);
  expect([started, queue.waiting]).toEqual([["a", "b", "c"], ["d"]]);
});

test.each([
  [500, 0],
  [20, 0],
  [2, 5],
  [0.01, 250],
])("with jobs of %d ms, it pulls %i ahead", async (durationMs, aheadCount) => {
  const { queue, run } = setScene(1);
  await run(400, durationMs);
  expect(queue.room).toBe(1 + aheadCount);
});

test("after one delayed job, it still pulls ahead", async () => {
  const { queue, run } = setScene(1);
  await run(100, 1);
  await run(1, 9);
  expect(queue.room).toBe(1 + 5);
});

test("after one slow job, it pulls none ahead", async () => {
  const { queue, run } = setScene(1);
  await run(100, 1);
  await run(1, 300);
  expect(queue.room).toBe(1);
});

test("`started` resolves when the last waiting job has a slot", async () => {
  const { queue, started, finish } = setScene(1);
  for (const job of ["a", "b", "c"]) queue.add(job);
  const startedThen = queue.started().then(() => [...started]);
  await finish(1);
  await finish(1);
  expect(await startedThen).toEqual(["a", "b", "c"]);
});
