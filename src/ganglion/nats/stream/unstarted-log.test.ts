import { expect, test } from "vitest";
import { UnstartedLog } from "./unstarted-log.ts";

const at = (streamSequence: number, deliveryCount = 1) => ({ streamSequence, deliveryCount });

test("returned deliveries are written as ranges, and count for the later deliveries", () => {
  const once = new UnstartedLog("plexo: a.B.json").with([at(17), at(18), at(19), at(31)], 0);
  const twice = new UnstartedLog(once).with([at(18, 2)], 0);
  expect(twice).toBe("plexo: a.B.json; unstarted: 17-19/1 31/1 18/2");
  const log = new UnstartedLog(twice);
  const deliveries = [at(16, 2), at(17, 2), at(18, 2), at(18, 3), at(20, 2), at(31, 5)];
  expect(deliveries.map((each) => log.countBefore(each))).toEqual([0, 1, 1, 2, 0, 1]);
});

test("the entries of finished messages go, and the oldest ones if the description is full", () => {
  const log = new UnstartedLog("plexo: a; unstarted: 17-19/1 31/1");
  expect(log.with([at(40)], 19)).toBe("plexo: a; unstarted: 31/1 40/1");
  const full = log.with(
    Array.from({ length: 2_000 }, (_, index) => at(100 + 2 * index)),
    0,
  );
  expect(full.length).toBeLessThan(4_096);
  expect(full).toMatch(/^plexo: a; unstarted: \d{4}\/1 .* 4098\/1$/);
});
