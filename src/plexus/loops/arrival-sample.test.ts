import { expect, test } from "vitest";
import { ArrivalSample, slotsMax } from "./arrival-sample.ts";
import type { RateCounter } from "./rate-counter.ts";

interface Network {
  readonly name: string;
}

const x: Network = { name: "x" };
const y: Network = { name: "y" };

/** How often a payload came from each network by now, by its name. */
function countsOf(
  arrivals: ArrivalSample<Network>,
  key: number,
  from: Network,
  nowMs: number,
): object {
  const bySegment = arrivals.add(key, from, nowMs)?.bySegment ?? new Map<Network, RateCounter>();
  return Object.fromEntries([...bySegment].map(([{ name }, tally]) => [name, tally.at(nowMs)]));
}

test("counts how often a payload came from each network within a second", () => {
  const arrivals = new ArrivalSample<Network>();
  expect(countsOf(arrivals, 7, x, 0)).toEqual({ x: 1 });
  expect(countsOf(arrivals, 7, x, 500)).toEqual({ x: 2 });
  expect(countsOf(arrivals, 7, y, 1_000)).toEqual({ x: 2, y: 1 });
  expect(countsOf(arrivals, 7, y, 1_001)).toEqual({ x: 0, y: 2 });
  expect(countsOf(arrivals, 8, x, 1_001)).toEqual({ x: 1 });
});

test("knows the total count of a payload, and from where it came before", () => {
  const arrivals = new ArrivalSample<Network>();
  const sightings = [x, x, y, x].map((from, index) => {
    const { times, before } = arrivals.add(7, from, index * 10_000) ?? {};
    return { times, before };
  });
  expect(sightings).toEqual([
    { times: 1, before: undefined },
    { times: 2, before: x },
    { times: 3, before: x },
    { times: 4, before: y },
  ]);
});

test("remembers 16,384 payloads; of further ones, every sixteenth replaces another one", () => {
  const arrivals = new ArrivalSample<Network>();
  const known = Array.from({ length: slotsMax }, (_, key) => arrivals.add(key, x, 0));
  expect(known).not.toContain(undefined);
  const more = Array.from({ length: 160 }, (_, index) => arrivals.add(slotsMax + index, x, 0));
  expect(more.filter((each) => each !== undefined)).toHaveLength(10);
  const kept = Array.from({ length: 160 }, (_, key) => countsOf(arrivals, key, y, 0));
  expect(kept.filter((each) => "x" in each)).toHaveLength(150);
});

test("forgets all when it is cleared", () => {
  const arrivals = new ArrivalSample<Network>();
  arrivals.add(7, x, 0);
  arrivals.clear();
  expect(countsOf(arrivals, 7, y, 0)).toEqual({ y: 1 });
});
