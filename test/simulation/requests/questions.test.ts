import { expect, test } from "vitest";
import { emptyTally } from "../tally.ts";
import { runSchedule } from "./run-schedule.ts";

test("each request starts at most one handler, ends once, and leaves nothing in memory", {
  tags: "long",
}, () => {
  const tally = emptyTally();
  for (let seed = 1; seed <= 50; seed++) expect(runSchedule(seed, tally)).toBeUndefined();
  expect(tally.checks["replies"]).toBeGreaterThan(1_000);
});
