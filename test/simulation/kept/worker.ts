/** Worker: runs schedules of kept values in a separate thread. */
import { runSchedules } from "../seeded-worker.ts";
import { runSchedule } from "./run-schedule.ts";

runSchedules(runSchedule);
