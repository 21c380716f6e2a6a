/** Worker: runs schedules of questions in a separate thread. */
import { runSchedules } from "../seeded-worker.ts";
import { runSchedule } from "./run-schedule.ts";

runSchedules(runSchedule);
