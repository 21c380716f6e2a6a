/** RunSchedule: makes the world of one seed, and lives through it. */
import type { Failure, Tally } from "../tally.ts";
import { liveCalmly, passBy } from "./calm.ts";
import { liveInChaos } from "./chaos.ts";
import { holdContests } from "./contests.ts";
import { World } from "./world.ts";

/** So often chaos and calm follow each other. */
const rounds = 2;

/** Adds the result to `tally`. @param show Gets a line for each thing that happens. */
export function runSchedule(
  seed: number,
  tally: Tally,
  show?: (line: string) => void,
): Failure | undefined {
  tally.schedules += 1;
  const world = new World(seed, show);
  try {
    holdContests(world);
    for (let round = 0; round < rounds; round++) {
      liveInChaos(world);
      liveCalmly(world);
    }
    passBy(world);
    return undefined;
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const message = `${error.message}\n  ${world.trace}`;
    return { seed, guarantee: "kept values", message, afterSchedules: tally.schedules };
  } finally {
    for (const [kind, count] of world.truth.counts) {
      tally.checks[kind] = (tally.checks[kind] ?? 0) + count;
    }
  }
}
