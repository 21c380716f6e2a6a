import { describe, expect, test } from "vitest";
import { MissingPackets } from "./missing-packets.ts";

const times = { backOffMs: 11, ncfMs: 50, dataMs: 100, retriesMax: 3 };

/** Its random waits are of 6 ms. */
function make(): MissingPackets {
  return new MissingPackets(times, () => 0.5);
}

/** Goes on to the next deadline at which something is asked for or given up. */
function next(missing: MissingPackets): {
  atMs: number;
  requested: readonly number[];
  exhausted: number | undefined;
} {
  for (;;) {
    const atMs = missing.deadlineMs;
    expect(atMs).toBeLessThan(Number.POSITIVE_INFINITY);
    const due = missing.takeDue(atMs);
    expect(missing.deadlineMs).toBeGreaterThan(atMs);
    if (due.requested.length > 0 || due.exhausted !== undefined) return { atMs, ...due };
  }
}

test("packets found missing at the same time are requested together, after a random time", () => {
  const missing = make();
  missing.add(5, 8, 0);
  missing.add(9, 9, 0);
  expect([missing.size, missing.has(7), missing.has(8)]).toEqual([3, true, false]);
  expect(missing.takeDue(5)).toEqual({ requested: [], exhausted: undefined });
  expect(next(missing)).toEqual({ atMs: 6, requested: [5, 6, 7], exhausted: undefined });
  expect(missing.takeDue(6)).toEqual({ requested: [], exhausted: undefined });
});

test("sequence numbers wrap", () => {
  const missing = make();
  missing.add(0xffff_ffff, 1, 0);
  expect(next(missing).requested).toEqual([0xffff_ffff, 0]);
});

test("an unanswered request is repeated, and finally given up", () => {
  const missing = make();
  missing.add(5, 6, 0);
  expect([next(missing), next(missing), next(missing), next(missing)]).toEqual([
    { atMs: 6, requested: [5], exhausted: undefined },
    { atMs: 62, requested: [5], exhausted: undefined },
    { atMs: 118, requested: [5], exhausted: undefined },
    { atMs: 168, requested: [], exhausted: 5 },
  ]);
});

test("a confirmed packet that never arrives is also given up", () => {
  const missing = make();
  missing.add(5, 6, 0);
  next(missing);
  missing.confirm(5, 10);
  expect(missing.firstConfirmed()).toBe(5);
  expect(next(missing)).toEqual({ atMs: 116, requested: [5], exhausted: undefined });
});

test("a packet that has arrived is not requested", () => {
  const missing = make();
  missing.add(5, 7, 0);
  expect([missing.delete(5), missing.delete(5)]).toEqual([true, false]);
  expect(next(missing).requested).toEqual([6]);
  missing.delete(6);
  expect(missing.deadlineMs).toBe(Number.POSITIVE_INFINITY);
});

describe("requests of other receivers", () => {
  test("replace an own NAK, and so does the NCF to them", () => {
    const missing = make();
    missing.add(5, 7, 0);
    missing.suppress(5, 2);
    missing.confirm(6, 2);
    missing.confirm(77, 2);
    expect(missing.takeDue(6).requested).toEqual([]);
    expect(missing.has(77)).toBe(false);
  });

  test("without an answer lead to an own request the next time, however many there are", () => {
    const missing = make();
    missing.add(5, 6, 0);
    const askedMs: number[] = [];
    for (let nowMs = 0; nowMs < 150; nowMs += 1) {
      missing.suppress(5, nowMs);
      missing.confirm(5, nowMs);
      if (missing.takeDue(nowMs).requested.length > 0) askedMs.push(nowMs);
    }
    expect(askedMs).toEqual([106]);
  });

  test("count again after an own request", () => {
    const missing = make();
    missing.add(5, 6, 0);
    missing.suppress(5, 0);
    expect(next(missing)).toMatchObject({ atMs: 56, requested: [5] });
    expect(missing.takeDue(106).requested).toEqual([]);
    missing.suppress(5, 107);
    expect(missing.takeDue(120).requested).toEqual([]);
  });

  test("do not extend the wait by further NCFs", () => {
    const missing = make();
    missing.add(5, 6, 0);
    next(missing);
    for (let nowMs = 7; nowMs < 220; nowMs += 1) {
      missing.confirm(5, nowMs);
      if (missing.takeDue(nowMs).requested.length > 0) return;
    }
    expect.unreachable();
  });
});

test("of very many missing packets, the first 1,008 are requested first, the rest in steps of 10 ms", () => {
  const missing = make();
  missing.add(0, 2_500, 0);
  expect(
    [next(missing), next(missing), next(missing)].map(({ atMs, requested }) => [
      atMs,
      requested.length,
    ]),
  ).toEqual([
    [6, 1_008],
    [16, 1_008],
    [26, 484],
  ]);
});

test("a wait is never 0, for any random number", () => {
  const missing = new MissingPackets(times, () => 0);
  missing.add(5, 6, 100);
  expect(missing.deadlineMs).toBe(101);
});

test("the time for 100,000 gaps that close in turn is proportional to their number", () => {
  const missing = make();
  missing.add(0, 100_000, 0);
  let earliestMs = Number.POSITIVE_INFINITY;
  for (let sequence = 0; sequence < 100_000; sequence += 1) {
    missing.delete(sequence);
    earliestMs = Math.min(earliestMs, missing.deadlineMs);
  }
  expect([missing.size, earliestMs, missing.bytes]).toEqual([0, 6, 0]);
});
