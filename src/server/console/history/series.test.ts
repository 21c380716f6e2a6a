import fc from "fast-check";
import { expect, test, vi } from "vitest";
import { Pool } from "./pool.ts";
import { Series } from "./series.ts";

function seriesOf(points) {
  const pool = new Pool(Infinity);
  const series = new Series(pool.join(() => {}));
  for (const [timeMs, value] of points) series.add(timeMs, value);
  return { series, pool };
}

function read(series, widthMs, fromMs = 0, toMs = Infinity) {
  const points = [];
  series.read({ fromMs, toMs, widthMs }, (timeMs, value) => points.push([timeMs, value]));
  return points;
}

function extremesOf(points, widthMs) {
  const found = new Map();
  for (const [timeMs, value] of points) {
    if (Number.isNaN(value)) continue;
    const [min, max] = found.get(Math.floor(timeMs / widthMs)) ?? [value, value];
    found.set(Math.floor(timeMs / widthMs), [Math.min(min, value), Math.max(max, value)]);
  }
  return found;
}

const values = fc.oneof({ arbitrary: fc.integer(), weight: 50 }, fc.constant(Number.NaN));
const pointLists = fc
  .array(fc.tuple(fc.nat(5), values), { minLength: 50, maxLength: 1500, size: "max" })
  .map((steps) => {
    let timeMs = 0;
    return steps.map(([stepMs, value]) => [(timeMs += stepMs), value]);
  });

test("a read has the extremes of each interval and the last value, in time order", () => {
  fc.assert(
    fc.property(pointLists, fc.integer({ min: 1, max: 2000 }), (points, widthMs) => {
      const found = read(seriesOf(points).series, widthMs);
      expect(extremesOf(found, widthMs)).toEqual(extremesOf(points, widthMs));
      const times = found.map(([timeMs]) => timeMs);
      expect(times).toEqual(times.toSorted((one, other) => one - other));
      expect(found.at(-1)[1]).toBe(points.at(-1)[1]);
    }),
    { numRuns: 40 },
  );
});

test("thinning frees memory, and keeps spikes, gaps and the newest points", () => {
  const points = Array.from({ length: 30_000 }, (_, index) => [index, index % 7]);
  points[100][1] = 1000;
  points[200][1] = -1000;
  points.splice(5001, 9000, [5001, Number.NaN]);
  const { series, pool } = seriesOf(points);
  const before = pool.bytes;
  for (let round = 0; round < 4; round += 1) series.thin();
  expect(pool.bytes).toBeLessThan(before / 4);
  const found = read(series, 0.5);
  expect(found).toEqual(expect.arrayContaining([points[100], points[200], [5001, Number.NaN]]));
  expect(found.slice(-200)).toEqual(points.slice(-200));
  series.release();
  expect(pool.bytes).toBe(0);
});

test("a short pulse does not look like a lasting change", () => {
  const { series } = seriesOf([
    [0, 0],
    [1, 1],
    [2, 0],
    [5000, 0],
  ]);
  expect(read(series, 100)).toEqual([
    [0, 0],
    [1, 1],
    [2, 0],
    [5000, 0],
  ]);
});

test("a span begins with the point before it, and late points are sorted in", () => {
  const { series } = seriesOf([
    [10, 1],
    [40, 4],
    [50, 5],
    [30, 3],
    [20, 2],
  ]);
  expect(read(series, 1, 25, 45)).toEqual([
    [20, 2],
    [30, 3],
    [40, 4],
  ]);
});

test("points in any order read as if they had arrived in time order", () => {
  const lists = fc.array(fc.tuple(fc.nat(500), values), { maxLength: 1500, size: "max" });
  fc.assert(
    fc.property(lists, (points) => {
      const { series } = seriesOf([]);
      for (const [index, [timeMs, value]] of points.entries()) {
        series.add(timeMs, value);
        // This summarizes the blocks.
        if (index % 100 === 0) read(series, 1000);
      }
      const sorted = seriesOf(points.toSorted(([one], [other]) => one - other)).series;
      expect(series.pointCount).toBe(points.length);
      expect(read(series, 1)).toEqual(read(sorted, 1));
      expect(extremesOf(read(series, 250), 250)).toEqual(extremesOf(points, 250));
    }),
    { numRuns: 15 },
  );
});

test.each([1, -1])("late points in steps of %i allocate memory only for themselves", (stepMs) => {
  const share = new Pool(Infinity).join(() => {});
  const series = new Series(share);
  for (let timeMs = 0; timeMs < 10_000; timeMs += 1) series.add(timeMs, 0);
  const charge = vi.spyOn(share, "charge");
  for (let index = 0; index < 1000; index += 1) {
    series.add(index * stepMs, index);
    expect(series.valueAt(index * stepMs)).toBe(index);
  }
  const allocatedBytes = charge.mock.calls.reduce((sum, [bytes]) => sum + Math.max(0, bytes), 0);
  expect(allocatedBytes).toBeLessThan(100 * 1000);
});
