/** Simulates requests and replies; see `npm run simulate "--" requests --help`. */
import { runCommand } from "../seeded-command.ts";
import { questionMutations } from "./mutations.ts";
import { runSchedule } from "./run-schedule.ts";

await runCommand({
  name: "requests",
  does: `Runs requesters and responders that join, restart, pause and drain, in schedules made from a seed.
Checks that each request starts at most one handler, never starts late, ends once, and leaves nothing in memory.`,
  mutations: questionMutations,
  counted: ["requests", "replies"],
  runSchedule,
});
