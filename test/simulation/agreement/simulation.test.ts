/** Runs a few schedules, always the same ones. `npm run simulate agreement` runs many different ones. */
import { describe, expect, test } from "vitest";
import { emptyTally } from "../tally.ts";
import { makeSchedule } from "./make-schedule.ts";
import { runSchedule } from "./run-schedule.ts";
import { seedsThatFound } from "./seeds.ts";
import { World } from "./world.ts";

describe("the agreement keeps its guarantees", () => {
  test("in 50 schedules", { tags: "long" }, () => {
    const tally = emptyTally();
    for (let seed = 1; seed <= 50; seed += 1) {
      const failure = runSchedule(seed, tally);
      if (failure === undefined) continue;
      expect.fail(`npm run simulate "--" agreement --seed ${seed}\n${failure.message}`);
    }
    expect(tally.conditionHeld).toBeGreaterThan(15);
    expect(tally.withRivals).toBeGreaterThan(1);
    expect(tally.moves).toBeGreaterThan(0);
  });

  test.each(seedsThatFound)("in the schedule that found $what", ({ seed }) => {
    expect(runSchedule(seed, emptyTally())).toBeUndefined();
  });
});

test("running a seed again gives the same trace", () => {
  const traces = [0, 1].map(() => {
    const lines: string[] = [];
    new World(makeSchedule(7), (line) => lines.push(line)).run();
    return lines;
  });
  expect(traces[0]?.length).toBeGreaterThan(100);
  expect(traces[1]).toEqual(traces[0]);
});
