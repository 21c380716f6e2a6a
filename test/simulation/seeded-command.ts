/** SeededCommand: the command line of a simulation whose schedules are made from seeds. */
import { randomInt } from "node:crypto";
import process from "node:process";
import { parseArgs } from "node:util";
import { type CaseResult, writeCaseReport } from "../support/case-report.ts";
import { type Mutation, mutatedBuild, plainBuild } from "./mutated-build.ts";
import { runWorkers } from "./run-workers.ts";
import { emptyTally, type Failure, type Tally } from "./tally.ts";

export interface SeededSimulation {
  /** As in `npm run simulate NAME`. It is also the name of its folder, which has the worker. */
  readonly name: string;
  /** What it does, for the help. */
  readonly does: string;
  readonly mutations: readonly Mutation[];
  /** What has to be counted in `Tally.checks`, so that the run proves something. */
  readonly counted: readonly string[];
  readonly runSchedule: (
    seed: number,
    tally: Tally,
    show?: (line: string) => void,
  ) => Failure | undefined;
}

const optionHelp = `
  --schedules N     so many (default: 1000)
  --seconds N       begins none after this time
  --first-seed N    their seeds are N, N + 1, …; default: others each time
  --seed N          plays this one again, and shows all that happens
  --mutations       breaks one rule after the other, and shows that each is found out`;

interface Order {
  readonly firstSeed: number;
  readonly schedules: number;
  readonly endsAt: number;
}

/** Reads the arguments of the process, runs what they ask for, and sets its exit code. */
export async function runCommand(simulation: SeededSimulation): Promise<void> {
  const { values } = parseArgs({
    options: {
      schedules: { type: "string", default: "1000" },
      seconds: { type: "string", default: "Infinity" },
      "first-seed": { type: "string", default: String(randomInt(2 ** 31)) },
      seed: { type: "string" },
      mutations: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  const { name, does } = simulation;
  if (values.help) {
    console.log(`npm run simulate "--" ${name} [options]\n\n${does}\n${optionHelp}`);
    return;
  }
  if (values.seed !== undefined) {
    replay(simulation, numberOf("seed", values.seed));
    return;
  }
  const order = {
    schedules: numberOf("schedules", values.schedules),
    firstSeed: numberOf("first-seed", values["first-seed"]),
    endsAt: Date.now() + numberOf("seconds", values.seconds) * 1_000,
  };
  const run = values.mutations ? tryMutations : simulate;
  report(await run(simulation, order));
}

async function simulate(simulation: SeededSimulation, order: Order): Promise<CaseResult[]> {
  const { counted } = simulation;
  console.log(`up to ${order.schedules} schedules from seed ${order.firstSeed} on`);
  const startedMs = performance.now();
  const { failures, schedules, checks } = await runSchedules(plainBuild, simulation, order, 10);
  const passedSeconds = ((performance.now() - startedMs) / 1_000).toFixed(1);
  const counts = counted.map((name) => `${(checks[name] ?? 0).toLocaleString("en")} ${name}`);
  console.log(`${schedules} schedules in ${passedSeconds} s, ${counts.join(", ")}`);
  for (const { message, seed } of failures) {
    console.log(`${message}\n  npm run simulate "--" ${simulation.name} --seed ${seed}`);
  }
  const seeds = failures.map((each) => each.seed).join(", ");
  return [
    {
      name: `${simulation.name}: no schedule fails`,
      ok: failures.length === 0,
      detail: seeds && `seeds ${seeds}`,
    },
    ...counted.map((name) => {
      const ok = (checks[name] ?? 0) > 0;
      return { name: `there were ${name}`, ok, detail: ok ? "" : "never" };
    }),
  ];
}

async function tryMutations(simulation: SeededSimulation, order: Order): Promise<CaseResult[]> {
  const results: CaseResult[] = [];
  for (const mutation of simulation.mutations) {
    const build = mutatedBuild(mutation);
    const tally = await runSchedules(build, simulation, order, 1);
    const [failure] = tally.failures;
    const detail = failure === undefined ? "it is not found" : problemWithout(simulation, failure);
    const what = failure?.message.split("\n", 1)[0] ?? detail;
    console.log(`${mutation.name}: ${what} (${tally.schedules} schedules) ${detail}`);
    results.push({ name: `mutation ${mutation.name} is found`, ok: detail === "", detail });
  }
  return results;
}

/** Checks that a schedule which found a mutation does not fail without it, too. */
function problemWithout({ runSchedule }: SeededSimulation, { seed }: Failure): string {
  const failure = runSchedule(seed, emptyTally());
  return failure === undefined ? "" : `seed ${seed} fails without it too`;
}

async function runSchedules(
  build: URL,
  { name }: SeededSimulation,
  order: Order,
  failuresMax: number,
): Promise<Tally> {
  const workerUrl = new URL(`test/simulation/${name}/worker.js`, build);
  return await runWorkers({ workerUrl, ...order, failuresMax });
}

function replay({ runSchedule }: SeededSimulation, seed: number): void {
  const failure = runSchedule(seed, emptyTally(), (line) => console.log(line));
  console.log(failure?.message ?? "passed");
  process.exitCode = failure === undefined ? 0 : 1;
}

function report(results: CaseResult[]): void {
  writeCaseReport(results);
  for (const { name, ok, detail } of results) if (!ok) console.log(`failed: ${name}: ${detail}`);
  process.exitCode = results.every(({ ok }) => ok) ? 0 : 1;
}

function numberOf(option: string, text: string): number {
  const number = Number(text);
  if (number >= 0) return number;
  console.error(`--${option} takes a number, not ${text}`);
  process.exit(1);
}
