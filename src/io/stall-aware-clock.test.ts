import { expect, test } from "vitest";
import { ManualClock } from "../../test/support/zmtp/manual-clock.ts";
import { Alarm } from "./alarm.ts";
import { nextImmediate } from "./immediate.ts";
import { StallAwareClock } from "./stall-aware-clock.ts";

test("it equals the other clock while timers ring in time, or a little late", () => {
  const system = new ManualClock();
  const clock = new StallAwareClock(system);
  const rings: number[] = [];
  for (const lateMs of [0, 20]) {
    clock.startTimer(100, () => rings.push(clock.nowMs()));
    system.advance(100 + lateMs);
  }
  expect(rings).toEqual([100, 220]);
  system.advance(10_000);
  expect(clock.nowMs()).toBe(10_220);
});

test("after a standstill there is time to read what has arrived before a deadline passes", () => {
  const system = new ManualClock();
  const clock = new StallAwareClock(system);
  const rings: number[] = [];
  const alarm = new Alarm(clock, () => rings.push(system.nowMs()));
  alarm.set(1_000);
  system.advance(5_000);
  expect([clock.nowMs(), rings]).toEqual([990, []]);
  system.advance(9);
  expect(rings).toEqual([]);
  system.advance(1);
  expect([clock.nowMs(), rings]).toEqual([1_000, [5_010]]);
});

test("it shows the same time before the overdue timer rings, and never goes back", () => {
  let systemMs = 0;
  const silent = { cancel() {}, ref() {}, unref() {} };
  const clock = new StallAwareClock({ nowMs: () => systemMs, startTimer: () => silent });
  clock.startTimer(100, () => {});
  const told = [50, 99, 3_000, 3_005, 6_000].map((nowMs) => {
    systemMs = nowMs;
    return clock.nowMs();
  });
  expect(told).toEqual([50, 99, 99, 104, 104]);
});

test("a cancelled timer delays nothing", () => {
  const system = new ManualClock();
  const clock = new StallAwareClock(system);
  clock.startTimer(100, () => {}).cancel();
  system.advance(5_000);
  expect(clock.nowMs()).toBe(5_000);
  expect(system.timerCount).toBe(0);
});

test.for([40, 5_000])("a deadline passes although each event-loop tick takes %i ms", (tickMs) => {
  const system = new ManualClock();
  const clock = new StallAwareClock(system);
  const rings: number[] = [];
  new Alarm(clock, () => rings.push(clock.nowMs())).set(1_000);
  system.advance(1_000 + tickMs);
  expect(rings).toEqual([]);
  system.advance(10 + tickMs);
  expect(rings).toEqual([1_000]);
});

test("short stalls are reported each time they add up to a long one", async () => {
  const system = new ManualClock();
  const reports: number[] = [];
  const clock = new StallAwareClock(system, () => reports.push(system.nowMs()));
  for (let count = 0; count < 9; count++) {
    clock.startTimer(100, () => {});
    system.advance(600);
    await nextImmediate();
  }
  expect(reports).toEqual([2_400, 4_800]);
});
