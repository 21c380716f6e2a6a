import fc from "fast-check";
import { expect, test } from "vitest";
import { Sequence } from "./sequence.ts";

const fates = fc.array(fc.constantFrom("arrives", "lost", "withdrawal"), { maxLength: 60 });

test("in any order, exactly the lost numbers between the first and the highest message count, once", () => {
  const cases = fates.chain((all) => {
    const numbers = all.flatMap((fate, number) => (fate === "lost" ? [] : number));
    return fc.tuple(fc.constant(all), fc.shuffledSubarray(numbers, { minLength: numbers.length }));
  });
  fc.assert(
    fc.property(cases, ([all, order]) => {
      const sequence = new Sequence("sender", 0);
      for (const number of order) {
        if (all[number] === "arrives") sequence.add(number, 0);
        else sequence.skip(number, number);
      }
      const arrived = order.filter((number) => all[number] === "arrives");
      const between = all.slice(arrived[0] ?? all.length, Math.max(0, ...arrived));
      expect(sequence.takeMissing(-1)).toBe(0);
      expect(sequence.takeMissing(0)).toBe(between.filter((fate) => fate === "lost").length);
      expect(sequence.takeMissing(0)).toBe(0);
      for (const [number, fate] of all.entries()) {
        if (fate !== "withdrawal") expect(sequence.has(number)).toBe(fate === "arrives");
      }
    }),
  );
});

test("gaps beyond the limit are still counted", () => {
  const sequence = new Sequence("sender", 0);
  for (let number = 0; number <= 20_000; number += 2) sequence.add(number, 0);
  expect(sequence.takeMissing(0)).toBe(10_000);
});

test("a kept type has no gaps from before its sender reported its changes", () => {
  const sequence = new Sequence("sender", 0);
  sequence.isKept = true;
  for (const number of [0, 3, 7]) sequence.add(number, 0);
  sequence.changesKnownAfter = 4;
  expect(sequence.takeMissing(0)).toBe(2);
});
