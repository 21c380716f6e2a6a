/**
 * Worker: runs schedules in a separate thread, until there are none left or enough of them have failed.
 */
import { parentPort, workerData } from "node:worker_threads";
import { failedAt, type Order, takenAt } from "../progress.ts";
import { emptyTally, type Tally } from "../tally.ts";
import { runSchedule } from "./run-schedule.ts";

const schedulesAtATime = 20;

// "as": the owner of the worker passes this type.
const tallied = runAll(workerData as Order);
parentPort?.postMessage(tallied);

function runAll({ firstSeed, schedules, failuresMax, progress }: Order): Tally {
  const counters = new Int32Array(progress);
  const tally = emptyTally();
  for (;;) {
    const from = Atomics.add(counters, takenAt, schedulesAtATime);
    if (from >= schedules) return tally;
    const to = Math.min(schedules, from + schedulesAtATime);
    for (let index = from; index < to; index += 1) {
      if (Atomics.load(counters, failedAt) >= failuresMax) return tally;
      const failure = runSchedule(firstSeed + index, tally);
      if (failure === undefined) continue;
      tally.failures.push(failure);
      Atomics.add(counters, failedAt, 1);
    }
  }
}
