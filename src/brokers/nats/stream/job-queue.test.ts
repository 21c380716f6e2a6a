import { expect, test } from "vitest";
import { makeLatch } from "../../../util/waiting/latch.ts";
import { JobQueue } from "./job-queue.ts";

function setScene(concurrency: number) {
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
  const finish = async (): Promise<void> => {
    ends.shift()?.();
    await Promise.resolve();
  };
  return { queue, started, finish };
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
  [3, 3],
  [Number.POSITIVE_INFINITY, 500],
])("after many quick jobs, a concurrency of %d gives room for %i", async (concurrency, room) => {
  const { queue, finish } = setScene(concurrency);
  for (let index = 0; index < 400; index++) {
    queue.add("quick");
    await finish();
  }
  expect(queue.room).toBe(room);
});

test("a slot is vacant only when no job waits for it", async () => {
  const { queue, started, finish } = setScene(1);
  for (const job of ["a", "b", "c"]) queue.add(job);
  const seen = queue.vacancy().then(() => [started.length, queue.room]);
  for (const _ of ["a", "b", "c"]) await finish();
  expect(await seen).toEqual([3, 1]);
});
