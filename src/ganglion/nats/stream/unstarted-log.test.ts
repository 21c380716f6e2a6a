import { expect, test } from "vitest";
import { UnstartedLog } from "./unstarted-log.ts";

const at = (streamSequence: number, deliveryCount = 1) => ({ streamSequence, deliveryCount });

test("returned deliveries are written as ranges, and count for the later deliveries", () => {
  const { description } = UnstartedLog.parse("plexo: a.B.json")
    .with(UnstartedLog.of([at(17), at(18), at(19), at(31)]))
    .with(UnstartedLog.of([at(18, 2)]));
  expect(description).toBe("plexo: a.B.json; unstarted: 17-19/1 18/2 31/1");
  const log = UnstartedLog.parse(description);
  const deliveries = [at(16, 2), at(17, 2), at(18, 2), at(18, 3), at(20, 2), at(31, 5)];
  expect(deliveries.map((each) => log.countBefore(each))).toEqual([0, 1, 1, 2, 0, 1]);
});

test("two logs merge to the same one in either order, with each entry once", () => {
  const one = UnstartedLog.parse("plexo: a; unstarted: 5/2 17-19/1");
  const other = UnstartedLog.parse("plexo: a; unstarted: 5/1 17-19/1");
  for (const merged of [one.with(other), other.with(one)]) {
    expect(merged.description).toBe("plexo: a; unstarted: 5/1 5/2 17-19/1");
    expect([merged.includes(one), one.includes(merged)]).toEqual([true, false]);
  }
});

test("the entries of finished messages go, and the oldest ones if the description is full", () => {
  const log = UnstartedLog.parse("plexo: a; unstarted: 17-19/1 31/1");
  expect(log.with(UnstartedLog.of([at(40)]), 19).description).toBe(
    "plexo: a; unstarted: 31/1 40/1",
  );
  const many = UnstartedLog.of(Array.from({ length: 2_000 }, (_, index) => at(100 + 2 * index)));
  const full = log.with(many);
  expect(full.description.length).toBeLessThan(4_096);
  expect(full.description).toMatch(/^plexo: a; unstarted: \d{4}\/1 .* 4098\/1$/);
  expect(full.includes(full.with(many))).toBe(true);
});
