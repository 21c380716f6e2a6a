/** Runs a few schedules, always the same ones. `npm run simulate kept` runs many different ones. */
import { expect, test } from "vitest";
import { emptyTally } from "../tally.ts";
import { runSchedule } from "./run-schedule.ts";

test("followers know what is kept, in 5 schedules", { tags: "long" }, () => {
  const tally = emptyTally();
  for (let seed = 1; seed <= 5; seed += 1) {
    const failure = runSchedule(seed, tally);
    if (failure !== undefined) {
      expect.fail(`npm run simulate "--" kept --seed ${seed}\n${failure.message}`);
    }
  }
  expect(tally.checks["ready"]).toBeGreaterThan(2);
});

test("running a seed again gives the same trace", { tags: "long" }, () => {
  const traces = [0, 1].map(() => {
    const lines: string[] = [];
    runSchedule(7, emptyTally(), (line) => lines.push(line));
    return lines;
  });
  expect(traces[0]?.length).toBeGreaterThan(100);
  expect(traces[1]).toEqual(traces[0]);
});

// A change of the simulation turns them into other schedules, so each error has its own test beside the protocol.
test.each([
  [1_000_063, "a sender counted as gone while what it had said was being read"],
  [1_001_861, "an answer to an earlier question made a follower ready"],
  [31_025_825, "a repeated question overtook the first one, and asked nothing"],
  [30_042_000, "a value came back that was withdrawn, in what its sender had told before"],
  [1982069524, "a probe for one wrong clock was lost on a second sender"],
])("seed %i passes, which has found that %s", (seed) => {
  expect(runSchedule(seed, emptyTally())?.message).toBeUndefined();
});
