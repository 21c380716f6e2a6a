/** RunSchedule: makes the world of one seed, and lives through it. */
import type { Failure, Tally } from "../tally.ts";
import { World } from "./world.ts";

/** Adds the result to `tally`. @param show Gets a line for each thing that happens. */
export function runSchedule(
  seed: number,
  tally: Tally,
  show?: (line: string) => void,
): Failure | undefined {
  tally.schedules += 1;
  const world = new World(seed, show);
  try {
    world.live();
    return undefined;
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const { message } = error;
    return { seed, guarantee: "questions", message, afterSchedules: tally.schedules };
  } finally {
    const requests = [...world.ledger.requests.values()];
    for (const [name, count] of [
      ["replies", requests.filter(({ outcome }) => outcome === "ok").length],
      ["requests", requests.length],
    ] as const) {
      tally.checks[name] = (tally.checks[name] ?? 0) + count;
    }
  }
}
