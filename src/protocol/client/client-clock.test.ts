import { expect, test } from "vitest";
import { ClientClock } from "./client-clock.ts";

test("a deadline is converted by the quickest line, and is unknown without one", () => {
  const clock = new ClientClock();
  expect(clock.clientMsOf(9_000)).toBeUndefined();
  clock.writtenMsOf(100, 5_400);
  clock.writtenMsOf(500, 5_510);
  expect([9_000, Infinity].map((each) => clock.clientMsOf(each))).toEqual([3_990, undefined]);
});

test.each([
  ["a clock that has paused is corrected", 1_010, 21_000],
  ["a stalled link changes nothing", 16_010, 6_000],
])("after a late line and a ping, %s", (_, pongClockMs, writtenMs) => {
  const clock = new ClientClock();
  clock.writtenMsOf(0, 5_000);
  expect(clock.writtenMsOf(1_000, 21_000)).toBeCloseTo(6_000, -2);
  clock.ponged(pongClockMs, 21_000);
  expect(clock.writtenMsOf(1_000, 21_020)).toBeCloseTo(writtenMs, -2);
});
