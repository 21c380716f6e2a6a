/** SeededWorker: runs schedules in a separate thread, until there are enough or the time is over. */
import { parentPort, workerData } from "node:worker_threads";
import { failedAt, type Order, takenAt } from "./progress.ts";
import { emptyTally, type Failure, type Tally } from "./tally.ts";

interface SeededOrder extends Order {
  /** No schedule is begun after this time, as in `Date.now()`. */
  readonly endsAt: number;
}

export function runSchedules(
  runSchedule: (seed: number, tally: Tally) => Failure | undefined,
): void {
  // "as": the owner of the worker passes this type. The time is that of the whole process.
  const { firstSeed, schedules, failuresMax, progress, endsAt } = workerData as SeededOrder;
  const counters = new Int32Array(progress);
  const tally = emptyTally();
  while (Date.now() < endsAt && Atomics.load(counters, failedAt) < failuresMax) {
    const index = Atomics.add(counters, takenAt, 1);
    if (index >= schedules) break;
    const failure = runSchedule(firstSeed + index, tally);
    if (failure === undefined) continue;
    tally.failures.push(failure);
    Atomics.add(counters, failedAt, 1);
  }
  parentPort?.postMessage(tally);
}
