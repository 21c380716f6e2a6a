/**
 * `npm run test:release -- kept-processes`: eight programs on this machine keep and change values, and
 * subscribe to those of the others, over several transports with bridges between them. They start, close,
 * are killed, paused and continued at random. Now and then all rest, and then each program must have
 * exactly the values of the running programs that it can reach.
 *
 * `--seconds N` says how long (120), and `--seed N` repeats the faults of a run, though not its exact
 * times.
 */
import { parseArgs } from "node:util";
import { Random } from "../../../src/testing/random.ts";
import { type CaseResult, writeCaseReport } from "../../support/case-report.ts";
import { networks, type Place } from "./plan.ts";
import { differenceOf } from "./program.ts";
import { Town } from "./town.ts";

const { values: options } = parseArgs({
  options: {
    seconds: { type: "string", default: "120" },
    seed: { type: "string", default: `${Math.floor(Math.random() * 2 ** 32)}` },
  },
});

/** How long the programs work between two rests. */
const workMs = 10_000;
const pauseMsMax = 1_500;

/** Connections that broke are made again, and what was lost is asked for. */
const settledMsMax = 15_000;
/** When the values of a silent or closed program must be stale. Waits for a CPU do not count. */
const cutMsMax = 4_000;
const closedMsMax = 0;
const leewayMs = 1_000;

const cases = {
  settled: "after faults, everybody knows exactly what the living programs keep that it hears",
  cut: "the values of who is killed, stopped or cut off are stale within 4 s",
  closed: "the values of a closed program are stale at once",
  newcomer: "who starts has everything when it is ready, and only those who ask for it are told",
  order: "nothing is heard twice, and nothing older after something newer",
  end: "all close, and end by themselves",
} as const;
type Case = keyof typeof cases;

const failures = new Map<Case, string[]>();
const times = new Map<Case, number[]>();
const startedMs = performance.now();
const seed = Number(options.seed);
const random = new Random(seed);
console.log(`seed ${seed}`);

await using town = await Town.open(random, (message) => fail("order", message));
await Promise.all(town.empty.map((place) => town.start(place)));
while (performance.now() - startedMs < Number(options.seconds) * 1_000) {
  await work();
  await rest();
}
await attempt("end", async () => {
  await Promise.all([...town.programs.keys()].map((place) => town.close(place)));
});

const results = Object.entries(cases).map(([key, name]): CaseResult => {
  // "as": the keys of `cases`.
  const found = failures.get(key as Case) ?? [];
  const tookMs = times.get(key as Case) ?? [];
  const most =
    tookMs.length > 0 ? ` (${tookMs.length} times, ${Math.max(...tookMs)} ms at most)` : "";
  console.log(`${found.length === 0 ? "passed" : "FAILED"}  ${name}${most}`);
  const more = found.length > 1 ? `; and ${found.length - 1} more` : "";
  const detail = found.length > 0 ? `seed ${seed}: ${found[0]}${more}` : "";
  return { name, ok: found.length === 0, detail };
});
writeCaseReport(results);
process.exitCode = results.every(({ ok }) => ok) ? 0 : 1;

/** Everybody changes values, while programs come and go. */
async function work(): Promise<void> {
  const endsMs = performance.now() + workMs;
  for (const program of town.programs.values()) program.work();
  while (performance.now() < endsMs) {
    await pause(random.between(0, pauseMsMax));
    await disturb();
  }
}

async function disturb(): Promise<void> {
  const [empty, running] = [town.empty, [...town.programs]];
  if (empty.length > 0 && random.chance(empty.length / 4)) {
    const program = await town.start(pick(empty));
    note(`${program.name} has started`);
    program.work();
    return;
  }
  const [place, program] = pick(running);
  if (program.isStopped) {
    note(`${program.name} goes on`);
    program.goOn();
    return;
  }
  const fault = random.pick(["kill", "close", "stop", "stop"]);
  note(`${fault} ${program.name}`);
  if (fault === "kill") await town.kill(place);
  else if (fault === "close") await close(place);
  else program.stop();
}

/** Nobody changes anything, so what everybody should know is certain. */
async function rest(): Promise<void> {
  await town.rest();
  await settle("settled", settledMsMax);
  const [, stopped] = pick([...town.programs]);
  note(`at rest: stop ${stopped.name}`);
  stopped.stop();
  await settle("cut", cutMsMax + leewayMs);
  stopped.goOn();
  await settle("settled", settledMsMax);
  const killed = pickRunning();
  note(`at rest: kill ${killed}`);
  await town.kill(killed);
  await settle("cut", cutMsMax + leewayMs);
  const closed = pickRunning();
  note(`at rest: close ${closed}`);
  await close(closed);
  // Whoever was heard only by a bridge is cut off.
  if (town.isBridge(closed)) await settle("cut", cutMsMax + leewayMs);
  else await settle("closed", closedMsMax + leewayMs);
  for (const place of town.empty) await welcome(place);
}

async function welcome(place: Place): Promise<void> {
  const program = await town.start(place);
  const { living } = await program.ready();
  await settle("newcomer", settledMsMax);
  const { living: known, heardCount } = await program.show();
  const members: readonly Place[] = networks.cable.places;
  // What was sent while nobody was at the other end of a pair has waited there, also from programs that have gone.
  const isAtCable = members.includes(place);
  const found = isAtCable ? living.filter((value) => known.includes(value)) : living;
  const late = differenceOf(found, known);
  // Who binds a pair cannot know that somebody is about to connect.
  if (late !== "" && place !== networks.cable.places[0]) {
    fail("newcomer", `when ${program.name} was ready, it ${late}`);
  }
  if (heardCount > 0 && !isAtCable) {
    fail("newcomer", `a reactant of ${program.name} was called ${heardCount} times`);
  }
}

async function settle(which: Case, msMax: number): Promise<void> {
  const { tookMs, wrong } = await town.settled(msMax);
  times.set(which, [...(times.get(which) ?? []), Math.round(tookMs)]);
  note(`${which}: ${Math.round(tookMs)} ms ${wrong}`);
  if (wrong !== "") fail(which, `after ${Math.round(tookMs)} ms: ${wrong}`);
}

async function close(place: Place): Promise<void> {
  await attempt("end", () => town.close(place));
  note(`${place} has closed`);
}

async function attempt(which: Case, act: () => Promise<void>): Promise<void> {
  try {
    await act();
  } catch (error) {
    fail(which, String(error));
  }
}

function fail(which: Case, message: string): void {
  note(`FAULT: ${message}`);
  failures.set(which, [...(failures.get(which) ?? []), message]);
}

function note(message: string): void {
  console.log(`${((performance.now() - startedMs) / 1_000).toFixed(1)} s: ${message}`);
}

function pickRunning(): Place {
  return pick([...town.programs.keys()]);
}

function pick<T>(choices: readonly T[]): T {
  // "as": never called without a choice.
  return random.pick(choices as readonly [T, ...T[]]);
}

function pause(durationMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, durationMs));
}
