/**
 * Tour: the actions with which every run begins. They run each version of each program, and give each
 * check its cases, whatever the seed chooses afterwards.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { Random } from "../../../src/testing/random.ts";
import { runCheck } from "./checks/check.ts";
import { checks } from "./checks.ts";
import { nowMs } from "./history.ts";
import { act } from "./operator.ts";
import { history, inspectEnded } from "./site.ts";
import { recoveryMs, truthOf } from "./truth.ts";

/** Long enough for a jammed valve and a withdrawal to be judged in every reader. */
const calmMs = 20_000;
const patienceMs = 90_000;
/** If cases are missing after this many laps, the run can become inconclusive. */
const lapsMax = 4;
/** Longer than any value may stay fresh, or any relay on, without its program. */
const outageMs = 10_000;
const readers = ["logger", "console", "gateway"];

/** A stall at the wrong moment voids a case, so the tour goes on until each check has enough. */
export async function tour(random: Random): Promise<void> {
  await lap(random, ["bridge", "device-bridge", ...readers]);
  for (let count = 1; count < lapsMax; count += 1) {
    await untilCalm();
    // A recording is read only when its logger has ended.
    await act("restart", "logger", 0, { ms: 0 });
    await inspectEnded();
    const missing = missingCases();
    if (missing.length === 0) return;
    console.log(["the tour repeats for:", ...missing].join("\n    "));
    // With its own seed, a further lap does not change the operator's later choices.
    // The bridges keep their cheaper version, which leaves the readers more CPU time.
    await lap(new Random(count), readers);
  }
}

/** None once a planted bug is found, because that may keep other checks from ever getting cases. */
function missingCases(): string[] {
  const truth = truthOf(history, nowMs());
  const missing: string[] = [];
  for (const [name, check] of Object.entries(checks)) {
    const { findings, shortfalls } = runCheck(check, truth);
    if (findings.length === 0) missing.push(...shortfalls.map((each) => `${name}: ${each}`));
    else if (name === process.env["PLANTED_CHECK"]) return [];
  }
  return missing;
}

/** @param swapped The places that change between `plexo serve` and the command that it replaces. */
async function lap(random: Random, swapped: readonly string[]): Promise<void> {
  const perform = (name: string, target: string, choices = {}) =>
    act(name, target, random.uint32(), choices);
  const [oldTank, newTank] = random.chance(0.5) ? ["tank-a", "tank-b"] : ["tank-b", "tank-a"];

  /** Lets all recover and work undisturbed. The guests come last, since each start takes CPU time. */
  async function calm(...guests: [place: string, version?: string][]): Promise<void> {
    await untilCalm();
    for (const [place, version] of guests) await perform("run", place, { version });
  }

  await calm(["visitor-a"], ["job-a"], ["tool", "ls"], ["visitor-b"]);

  await Promise.all([
    perform("kill", "thermostat", { ms: outageMs }),
    perform("kill", oldTank, { ms: outageMs }),
    perform("pause", "controller-a", { ms: 5_000 }),
    perform("kill", "sensor", { ms: outageMs }),
    perform("pause", "pump", { ms: 5_000 }),
    perform("set back the clock of", "logger", { ms: 4_000 }).then(() =>
      perform("set forward the clock of", "logger", { ms: 4_000 }),
    ),
  ]);
  await perform("kill", "logger", { ms: 0 });
  await perform("kill", "controller-a", { ms: 0 });
  await perform("deploy", oldTank, { version: "jams" });
  await perform("deploy", newTank, { version: "moved" });
  await perform("deploy", "sensor", { version: "jams" });
  await perform("restart", "client-server", { ms: 2_000 });
  for (const place of swapped) await perform("deploy", place);
  await calm(["visitor-b"], ["tool", "why"], ["job-b"], ["visitor-a"]);

  await Promise.all([
    perform("silence", "thermometer-a", { ms: 5_000 }),
    perform("deploy", oldTank, { version: "previous" }),
    perform("deploy", newTank, { version: "psi" }),
    perform("cut the link of", "pump", { ms: 6_000 }),
    perform("cut the link of", "sensor", { ms: outageMs })
      .then(() => sleep(recoveryMs))
      .then(() => perform("deploy", "sensor", { version: "psi" })),
    perform("deploy", "controller-b", { version: "narrow" }),
    perform("restart", random.pick(["panel-a", "panel-b"]), { ms: 2_000 }),
  ]);
  await perform("run", "tool", { version: "echo" });
  await perform("run", "tool-for-devices");
}

/** Waits until all programs have been calm for `calmMs`. Each stall prolongs that. */
async function untilCalm(): Promise<void> {
  const endMs = nowMs() + patienceMs;
  for (let totalMs = 0; totalMs < calmMs && nowMs() < endMs; ) {
    const fromMs = nowMs();
    await sleep(1_000);
    const running = history.runs.flatMap((run) => (run.endMs === Infinity ? run.place : []));
    totalMs += truthOf(history, nowMs()).calmMs(["machine", ...running], fromMs, nowMs());
  }
}
