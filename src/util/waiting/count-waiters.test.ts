import { expect, test, vi } from "vitest";
import { CountWaiters } from "./count-waiters.ts";

test("each wait ends when its count is reached, and not before", async () => {
  const milestones = new CountWaiters();
  const told: number[] = [];
  const waits = [2, 2, 5].map((count) => milestones.wait(count).then(() => void told.push(count)));
  milestones.reached(1);
  await Promise.resolve();
  expect([told, milestones.hasWaiters]).toEqual([[], true]);
  milestones.reached(3);
  await Promise.all(waits.slice(0, 2));
  expect([told, milestones.hasWaiters]).toEqual([[2, 2], true]);
  milestones.reached(5);
  await Promise.all(waits);
  expect([told, milestones.hasWaiters]).toEqual([[2, 2, 5], false]);
});

test("a wait rejects when its signal is aborted, and is forgotten; the others go on", async () => {
  const milestones = new CountWaiters();
  const giving = new AbortController();
  const why = new Error("changed my mind");
  const aborted = [1, 3].map((count) => milestones.wait(count, giving.signal));
  const stays = milestones.wait(2);
  giving.abort(why);
  for (const each of [...aborted, milestones.wait(4, giving.signal)]) {
    await expect(each).rejects.toBe(why);
  }
  milestones.reached(2);
  await stays;
  expect(milestones.hasWaiters).toBe(false);
});

test("a wait with a signal ends as others do, and leaves no listener on the signal", async () => {
  const milestones = new CountWaiters();
  const { signal } = new AbortController();
  const removed = vi.spyOn(signal, "removeEventListener");
  const waits = [milestones.wait(1, signal), milestones.wait(2, signal)];
  milestones.reached(1);
  await waits[0];
  const cause = new Error("over");
  milestones.rejectAll(cause);
  await expect(waits[1]).rejects.toBe(cause);
  expect(removed).toHaveBeenCalledTimes(1);
});

test("remaining waits reject with the reason when it is given up", async () => {
  const milestones = new CountWaiters();
  const waits = [milestones.wait(1), milestones.wait(2)];
  const cause = new Error("over");
  milestones.rejectAll(cause);
  for (const { reason } of (await Promise.allSettled(waits)) as PromiseRejectedResult[]) {
    expect(reason).toBe(cause);
  }
  expect(milestones.hasWaiters).toBe(false);
});
