/** Runs a few schedules, always the same ones. `npm run simulate kept` runs many different ones. */
import { expect, test } from "vitest";
import { emptyTally } from "../tally.ts";
import { type CaseKind, caseKinds } from "./key-truth.ts";
import { runSchedule } from "./run-schedule.ts";

/** The least that the schedules must judge, so that they cannot pass without testing a rule. */
const casesMin: Record<CaseKind, number> = {
  ready: 60,
  "orders by version": 30_000,
  "orders by sender": 3,
  "orders by age": 500,
  "orders at early subscribers": 30_000,
  "orders at late subscribers": 8_000,
  "orders of restored values": 4_000,
  "replaced values": 19_000,
  "unreadable values": 900,
  "unreadable keys": 5,
  "lost successors": 2,
  "unproven values": 1,
  "restarts of the older sender first": 1,
  "restarts of the newer sender first": 1,
  evictions: 6,
  "clock steps": 2,
  "handlers with the current value": 15_000,
  "corrected handlers": 300,
  "settings returned to handlers": 10,
  "commands that do not repeat": 100,
};

test("followers know what is kept, in at least 13 schedules", { tags: "long" }, () => {
  const tally = emptyTally();
  const rareKinds = () => caseKinds.filter((kind) => (tally.checks[kind] ?? 0) < casesMin[kind]);
  // Each change of the protocol's traffic gives other schedules, with other numbers of cases.
  for (let seed = 1; seed <= 13 || (seed <= 26 && rareKinds().length > 0); seed += 1) {
    const failure = runSchedule(seed, tally);
    if (failure !== undefined) {
      expect.fail(`npm run simulate "--" kept --seed ${seed}\n${failure.message}`);
    }
  }
  expect(rareKinds()).toEqual([]);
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
  [771_587, "the wrong age of a closed sender's reading reversed two fresh ones"],
  [704_883_722, "a burst of delayed snapshots used up the requests for an age"],
  [277_351_300, "a sender that has ended cannot correct the age of its unreadable value"],
  [563_389_868, "a handler stayed at a withdrawn setting, whose durability it learned late"],
  [239_725_032, "a handler follows its state when a wrong clock puts three values in a cycle"],
])("seed %i passes, which has found that %s", { tags: "long" }, (seed) => {
  expect(runSchedule(seed, emptyTally())?.message).toBeUndefined();
});
