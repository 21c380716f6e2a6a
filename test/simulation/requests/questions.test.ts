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

test("R3: a responder that was paused for every frame of a new session reads the cancellation", () => {
  expect(runSchedule(1_339_661_334, emptyTally())).toBeUndefined();
});
