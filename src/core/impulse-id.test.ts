import fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  DuplicateFilter,
  type DuplicateVerdict,
  DuplicateWindow,
  DuplicateWindowPool,
  duplicateWindowWidth,
  type Label,
  Origin,
} from "./impulse-id.ts";

describe("Origin", () => {
  test("knows its own labels from those of others", () => {
    const [one, other] = [new Origin(), new Origin()];
    expect(one.isOriginOf(one.label(7))).toBe(true);
    expect(other.isOriginOf(one.label(7))).toBe(false);
    expect(one.label(7)).toEqual({
      originHigh: one.high,
      originLow: one.low,
      sequence: 7,
      hops: 0,
    });
  });

  test("is 64 random bits, in two signed halves of 32", () => {
    const halves = Array.from({ length: 200 }, () => new Origin()).flatMap(({ high, low }) => [
      high,
      low,
    ]);
    expect(new Set(halves).size).toBeGreaterThan(390);
    for (const half of halves) {
      expect(Number.isInteger(half)).toBe(true);
      expect(half).toBe(half | 0);
    }
    // Every bit is drawn: none of the highest is missing in all.
    expect(halves.some((half) => half < 0)).toBe(true);
  });
});

describe("DuplicateWindow", () => {
  test("is 4,096 wide", () => {
    expect(duplicateWindowWidth).toBe(4_096);
    const window = new DuplicateWindow(10_000);
    expect(window.accept(10_000 - 4_095)).toBe("fresh");
    expect(window.accept(10_000 - 4_096)).toBe("late");
  });

  test("numbers in a row are fresh once", () => {
    const window = new DuplicateWindow(0);
    for (let number = 1; number < 10_000; number++) expect(window.accept(number)).toBe("fresh");
    expect(window.accept(9_999)).toBe("duplicate");
    expect(window.accept(9_999 - 4_095)).toBe("duplicate");
    // Older than the window, but with no gap ever it cannot be news.
    expect(window.accept(9_999 - 4_096)).toBe("duplicate");
    expect(window.accept(10_001)).toBe("fresh");
    expect(window.accept(9_999 - 4_096)).toBe("late");
  });

  test("a number that fills a gap is fresh, once", () => {
    const window = new DuplicateWindow(0);
    expect(window.accept(2)).toBe("fresh");
    expect(window.accept(1)).toBe("fresh");
    expect(window.accept(1)).toBe("duplicate");
    expect(window.accept(0)).toBe("duplicate");
  });

  test("a jump of any length forgets only numbers that fell out of the window", () => {
    const window = new DuplicateWindow(0);
    expect(window.accept(4_095)).toBe("fresh");
    expect(window.accept(0)).toBe("duplicate");
    expect(window.accept(4_096)).toBe("fresh");
    expect(window.accept(0)).toBe("late");
    expect(window.accept(4_095)).toBe("duplicate");
    expect(window.accept(Number.MAX_SAFE_INTEGER)).toBe("fresh");
    expect(window.accept(Number.MAX_SAFE_INTEGER - 1)).toBe("fresh");
    expect(window.accept(4_097)).toBe("late");
  });

  // Steps from the highest number so far: on, ahead, back, and the edges of the window.
  const step = fc.oneof(
    { weight: 6, arbitrary: fc.constant(1) },
    { weight: 2, arbitrary: fc.integer({ min: 2, max: 40 }) },
    { weight: 4, arbitrary: fc.integer({ min: -60, max: 0 }) },
    { weight: 2, arbitrary: fc.integer({ min: -4_100, max: -4_090 }) },
    { weight: 1, arbitrary: fc.integer({ min: 4_090, max: 4_100 }) },
    { weight: 1, arbitrary: fc.integer({ min: 4_000, max: 1_000_000 }) },
  );

  test("gives the same answers as a list of all numbers", () => {
    fc.assert(
      fc.property(fc.nat(20_000), fc.array(step, { maxLength: 200 }), (first, steps) => {
        const window = new DuplicateWindow(first);
        const model = new ModelWindow(first);
        for (const each of steps) {
          const sequence = Math.max(0, model.highest + each);
          expect(window.accept(sequence)).toBe(model.accept(sequence));
        }
      }),
      { numRuns: 300 },
    );
  });

  test("also gives them after a run that is long enough to wrap around", () => {
    fc.assert(
      fc.property(fc.integer({ min: 4_000, max: 9_000 }), fc.array(step), (run, steps) => {
        const window = new DuplicateWindow(0);
        const model = new ModelWindow(0);
        for (let number = 1; number <= run; number++) {
          window.accept(number);
          model.accept(number);
        }
        for (const each of steps) {
          const sequence = Math.max(0, model.highest + each);
          expect(window.accept(sequence)).toBe(model.accept(sequence));
        }
      }),
      { numRuns: 50 },
    );
  });
});

describe("DuplicateFilter", () => {
  const labelOf = (origin: number, sequence: number): Label => ({
    originHigh: origin,
    originLow: 0xffff_ffff - origin,
    sequence,
    hops: 1,
  });

  test("origins are independent, even if they differ only in one half", () => {
    const filter = new DuplicateFilter();
    const origins = [
      { originHigh: 1, originLow: 2 },
      { originHigh: 1, originLow: 3 },
      { originHigh: 2, originLow: 2 },
      { originHigh: 12, originLow: 3 },
    ];
    for (const origin of origins) {
      expect(filter.accept({ ...origin, sequence: 0, hops: 1 })).toBe("fresh");
    }
    for (const origin of origins) {
      expect(filter.accept({ ...origin, sequence: 0, hops: 9 })).toBe("duplicate");
    }
  });

  test("gives the same answers for each origin as a separate window", () => {
    const arrivals = fc.array(fc.tuple(fc.nat(3), fc.nat(30)), { maxLength: 200 });
    fc.assert(
      fc.property(arrivals, (all) => {
        const filter = new DuplicateFilter();
        const models = new Map<number, ModelWindow>();
        for (const [origin, sequence] of all) {
          const model = models.get(origin);
          const expected = model === undefined ? "fresh" : model.accept(sequence);
          if (model === undefined) models.set(origin, new ModelWindow(sequence));
          expect(filter.accept(labelOf(origin, sequence))).toBe(expected);
        }
      }),
    );
  });

  test("10,000 origins are remembered; then those longest unheard are forgotten", () => {
    const filter = new DuplicateFilter();
    const labels = Array.from({ length: 10_000 }, (_, origin) => labelOf(origin, 0));
    for (const label of labels) filter.accept(label);
    expect(new Set(labels.map((label) => filter.accept(label)))).toEqual(new Set(["duplicate"]));
    // Heard again, so now 1 is the one longest unheard.
    expect(filter.accept(labelOf(0, 0))).toBe("duplicate");
    expect(filter.accept(labelOf(10_000, 0))).toBe("fresh");
    expect(filter.accept(labelOf(0, 0))).toBe("duplicate");
    expect(filter.accept(labelOf(626, 0))).toBe("duplicate");
    expect(filter.accept(labelOf(1, 0))).toBe("fresh");
  });
});

/** A list of all numbers seen. */
class ModelWindow {
  highest: number;
  readonly #first: number;
  readonly #seen: Set<number>;
  #hadGap = false;

  constructor(first: number) {
    this.highest = first;
    this.#first = first;
    this.#seen = new Set([first]);
  }

  accept(sequence: number): DuplicateVerdict {
    if (!this.#hadGap && sequence >= this.#first && sequence <= this.highest) return "duplicate";
    if (sequence <= this.highest - 4_096) return "late";
    if (sequence !== this.highest + 1) this.#hadGap = true;
    if (this.#seen.has(sequence)) return "duplicate";
    this.#seen.add(sequence);
    this.highest = Math.max(this.highest, sequence);
    return "fresh";
  }
}

describe("DuplicateWindowPool", () => {
  const labelOf = (originLow: number, sequence: number): Label => ({
    originHigh: 1,
    originLow,
    sequence,
    hops: 1,
  });

  test("over its limit the window unused for longest is forgotten, in whatever filter it is", () => {
    const pool = new DuplicateWindowPool(2);
    const [one, other] = [new DuplicateFilter(pool), new DuplicateFilter(pool)];
    expect(one.accept(labelOf(1, 0))).toBe("fresh");
    expect(other.accept(labelOf(2, 0))).toBe("fresh");
    expect(other.accept(labelOf(2, 0))).toBe("duplicate");
    expect(other.accept(labelOf(3, 0))).toBe("fresh");
    // The first is forgotten, the others are not.
    expect(other.accept(labelOf(2, 0))).toBe("duplicate");
    expect(one.accept(labelOf(1, 0))).toBe("fresh");
  });
});
