import { expect, test } from "vitest";
import { SenderClock } from "./sender-clock.ts";

const hourMs = 3_600_000;

const add = (clock: SenderClock, sentAtMs: number, arrivedMs: number) =>
  clock.add({ series: "heartbeats", number: arrivedMs, sentAtMs, arrivedMs });

/** Adds a timely heartbeat for each second from `first` to `last`. */
function beat(clock: SenderClock, first: number, last: number, errorMs: number): SenderClock {
  for (let second = first; second <= last; second++)
    add(clock, 1_000 * second + errorMs, 1_000 * second);
  return clock;
}

test.each([0, -3_000, -hourMs, hourMs])("a clock error of %i ms is no delay", (errorMs) => {
  const clock = beat(new SenderClock(), 0, 3, errorMs);
  expect(clock.delayOf(3_500 + errorMs, 3_500)).toBe(0);
  // The heartbeats wait in the same queue.
  for (let second = 4; second < 60; second++) add(clock, 1_000 * second + errorMs, 60_000);
  expect(clock.delayOf(4_500 + errorMs, 60_000)).toBe(55_500);
});

test("a backlog at the first contact is no step of the clock", () => {
  const clock = new SenderClock();
  expect(clock.delayOf(0, 60_000)).toBeUndefined();
  for (const sentAtMs of [1_000, 30_000, 60_000]) add(clock, sentAtMs, 60_000);
  expect(clock.delayOf(0, 60_000)).toBe(60_000);
});

test.each([-hourMs, hourMs])("a backlog may span a step of %i ms", (stepMs) => {
  const clock = beat(beat(new SenderClock(), 0, 3, 0), 60, 60, stepMs);
  expect(clock.delayOf(10_000, 60_000)).toBe(50_000);
  expect(clock.delayOf(50_000 + stepMs, 60_000)).toBe(10_000);
});

test("a step back that an outage hides is found once the delay is steady", () => {
  const clock = beat(beat(new SenderClock(), 0, 3, 0), 60, 65, -20_000);
  expect(clock.delayOf(45_000, 65_000)).toBe(0);
});

test("a reported age tells a wrong clock from the delay of an only message", () => {
  const clock = new SenderClock();
  add(clock, 1_000 - hourMs, 9_000);
  clock.correct(1_000 - hourMs, 1_000);
  expect(clock.delayOf(1_000 - hourMs, 9_000)).toBe(8_000);
});

test.each([
  ["reveals the delay of a backlog", [[40_000, 100_000]], 60_000],
  [
    "does not overrule steady samples",
    [
      [38_000, 98_000],
      [40_000, 100_000],
    ],
    0,
  ],
  [
    "does not undo a step",
    [
      [99_900, 99_900],
      [40_000, 100_000],
    ],
    0,
  ],
])("a reported time %s", (_, samples, delayMs) => {
  const clock = new SenderClock();
  for (const [number, [sentAtMs, arrivedMs]] of samples.entries())
    clock.add({ series: "a", number, sentAtMs, arrivedMs });
  clock.addReport(99_000, 99_000);
  expect(clock.delayOf(40_000, 100_000)).toBe(delayMs);
});

test.each([-60_000, 60_000])("a step of %i ms that is undone at once is no delay", (stepMs) => {
  const clock = beat(new SenderClock(), 0, 3, 0);
  add(clock, 3_500 + stepMs, 3_500);
  beat(clock, 4, 5, 0);
  expect(clock.delayOf(3_500 + stepMs, 3_500)).toBe(0);
  expect(clock.delayOf(4_500, 4_500)).toBe(0);
});

test.each([0, 3])("a backlog after a step back keeps its delays, %i s after the start", (last) => {
  const clock = beat(new SenderClock(), 0, last, 0);
  for (const sentMs of [4_000, 30_000, 60_000]) add(clock, sentMs - hourMs, 60_000);
  expect(clock.delayOf(4_000 - hourMs, 60_000)).toBe(56_000);
  expect(clock.delayOf(30_000 - hourMs, 60_000)).toBe(30_000);
});
