/** Simulates the protocol of kept values; see `npm run simulate "--" kept --help`. */
import { runCommand } from "../seeded-command.ts";
import { caseKinds } from "./key-truth.ts";
import { keptMutations } from "./mutations.ts";
import { runSchedule } from "./run-schedule.ts";

await runCommand({
  name: "kept",
  does: `Runs programs that keep and follow values through schedules of faults, each made from a seed, and checks
that every follower knows what is the case.`,
  mutations: keptMutations,
  counted: caseKinds,
  runSchedule,
});
