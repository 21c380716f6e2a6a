import { expect, test } from "vitest";
import {
  gapMsMax,
  OneWayLoopBreaker,
  pauseMsMax,
  pauseMsMin,
  repeatsMax,
  timesMin,
} from "./one-way-loop-breaker.ts";

interface Network {
  readonly name: string;
}

const x: Network = { name: "x" };
const y: Network = { name: "y" };

/** The places of those among so many repeats that are suspect. */
function suspects(
  watch: OneWayLoopBreaker<Network>,
  count: number,
  nowMs: number,
  from = x,
): number[] {
  const times = timesMin + 1;
  const sighting = { times, timesInRow: times, before: from, bySegment: new Map() };
  return Array.from({ length: count }, (_, index) =>
    watch.isSuspect(sighting, from, nowMs) ? [index] : [],
  ).flat();
}

test("payloads that came eight times in a row do not count, however many there are", () => {
  expect(timesMin).toBe(8);
  const watch = new OneWayLoopBreaker<Network>();
  for (let index = 0; index < 10_000; index++) {
    const timesInRow = 1 + (index % 8);
    const sighting = { times: 100, timesInRow, before: x, bySegment: new Map() };
    expect(watch.isSuspect(sighting, x, 0)).toBe(false);
  }
  expect(watch.isPaused(x, 0)).toBe(false);
});

test("512 repeats in a second count as sent on purpose; one more is suspect, once", () => {
  expect(repeatsMax).toBe(512);
  const watch = new OneWayLoopBreaker<Network>();
  expect(suspects(watch, 512, 0)).toEqual([]);
  expect(watch.isPaused(x, 0)).toBe(false);
  expect(suspects(watch, 1_000, 1_000)).toEqual([0]);
  expect(watch.isPaused(x, 1_000)).toBe(true);
});

test("repeats from different networks are counted and paused separately", () => {
  const watch = new OneWayLoopBreaker<Network>();
  expect(suspects(watch, 512, 0)).toEqual([]);
  expect(suspects(watch, 513, 0, y)).toEqual([512]);
  expect([x, y].map((network) => watch.isPaused(network, 0))).toEqual([false, true]);
});

test("the pause lasts until two seconds after the last copy, and a later storm counts again", () => {
  const watch = new OneWayLoopBreaker<Network>();
  expect(suspects(watch, 513, 0)).toEqual([512]);
  // What was on its way when forwarding ended.
  expect(suspects(watch, 400, 1_500)).toEqual([]);
  expect(watch.isPaused(x, 1_500 + pauseMsMin)).toBe(true);
  expect(watch.isPaused(x, 1_501 + pauseMsMin)).toBe(false);
  expect(suspects(watch, 513, 1_502 + pauseMsMin)).toEqual([512]);
  expect(watch.isPaused(x, 1_502 + pauseMsMin)).toBe(true);
});

test("repeats that continue for ten seconds of a pause are sent on purpose, and forwarded from then on", () => {
  const watch = new OneWayLoopBreaker<Network>();
  const found: number[] = [];
  const paused: number[] = [];
  // First above the limit, then a little below it.
  for (let nowMs = 0; nowMs < 100_000; nowMs += 100) {
    if (suspects(watch, nowMs < 50_000 ? 60 : 50, nowMs).length > 0) found.push(nowMs);
    if (watch.isPaused(x, nowMs)) paused.push(nowMs);
  }
  expect(found).toEqual([800]);
  expect([paused[0], paused.at(-1)]).toEqual([800, 800 + pauseMsMax]);
});

test("such a network is not paused again, unless it was silent for more than five minutes", () => {
  expect(gapMsMax).toBe(300_000);
  const watch = new OneWayLoopBreaker<Network>();
  /** Sends a thousand a second for twelve seconds. @returns how long forwarding paused. */
  function pausedMsFrom(startMs: number): number {
    let pausedMs = 0;
    for (let nowMs = startMs; nowMs < startMs + 12_000; nowMs += 100) {
      suspects(watch, 100, nowMs);
      if (watch.isPaused(x, nowMs)) pausedMs += 100;
    }
    return pausedMs;
  }
  const first = pausedMsFrom(0);
  expect(first).toBeGreaterThanOrEqual(pauseMsMax);
  expect(pausedMsFrom(15_000)).toBe(0);
  expect(pausedMsFrom(27_000 + gapMsMax - 1_000)).toBe(0);
  expect(pausedMsFrom(38_000 + 2 * gapMsMax + 1_000)).toBe(first);
});
