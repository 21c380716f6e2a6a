import fc from "fast-check";
import { expect, test } from "vitest";
import { Impulse } from "./impulse.ts";
import { DuplicateFilter, DuplicateWindowPool, type Label, Origin } from "./impulse-id.ts";
import { Synapse } from "./synapse.ts";

const topic = "dev.Ale.json";
const owner = { name: "test", repeatWindows: new DuplicateWindowPool(), report: (): void => {} };

interface Run {
  readonly origin: number;
  readonly first: number;
  readonly count: number;
}

/**
 * Runs of numbers in order, of one origin each. They may overlap, leave gaps and come again, near 0 and
 * just above the 4,096 that a window remembers; a few are longer than that.
 */
const run: fc.Arbitrary<Run> = fc.record({
  origin: fc.integer({ min: 1, max: 3 }),
  first: fc.oneof(fc.nat(30), fc.integer({ min: 4_080, max: 4_110 })),
  count: fc.oneof(
    { weight: 12, arbitrary: fc.nat(12) },
    { weight: 1, arbitrary: fc.integer({ min: 4_060, max: 4_120 }) },
  ),
});
const runs = fc.array(run, { maxLength: 40 });

test("gives the same answer for each id as a filter that sees all of them", () => {
  fc.assert(
    fc.property(runs, (all) => {
      const synapse = new Synapse(topic, undefined, owner);
      const filter = new DuplicateFilter();
      const self = new Origin();
      for (const each of all) {
        const labels = labelsOf(each);
        const said = labels.map((label) => {
          const impulse = Impulse.ofBytes(topic, new Uint8Array(0), undefined, label);
          return synapse.checkDuplicate(impulse, label, self);
        });
        expect(said).toEqual(labels.map((label) => filter.accept(label)));
      }
    }),
  );
});

function labelsOf({ origin, first, count }: Run): Label[] {
  return Array.from({ length: count }, (_, index) => ({
    originHigh: origin >> 1,
    originLow: origin & 1,
    sequence: first + index,
    hops: 1,
  }));
}
