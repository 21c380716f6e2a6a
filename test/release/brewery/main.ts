/** Runs the brewery test. README.md has the options. */
import { cpSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Random } from "../../../src/testing/random.ts";
import { type CaseResult, writeCaseReport } from "../../support/case-report.ts";
import { type Finding, runCheck } from "./checks/check.ts";
import { checks } from "./checks.ts";
import { nowMs } from "./history.ts";
import { script } from "./observers/gateway.ts";
import { act, log, round } from "./operator.ts";
import { close, devices, folder, history, networkOf, open, programs, transports } from "./site.ts";
import { tour } from "./tour.ts";
import { groupBy, recoveryMs, truthOf } from "./truth.ts";
import { roleOf } from "./versions.ts";

const text = { type: "string" } as const;
const options = parseArgs({
  options: { minutes: text, seed: text, transports: text, log: text },
}).values;
const seed = Number(options.seed ?? Math.floor(Math.random() * 2 ** 31));
const random = new Random(seed);
const names = Object.keys(transports);
const count = names.length;
// Consecutive seeds go through all ordered pairs of different transports.
const bySeed = [
  names[seed % count],
  names[(seed + 1 + (Math.floor(seed / count) % (count - 1))) % count],
];
const [cellar, office] = options.transports?.split(",") ?? bySeed;
if (!transports[cellar] || !transports[office]) throw new Error(`choose two of ${names.join()}`);
const title = `--seed ${seed} --transports ${cellar},${office}`;
const startMs = nowMs();
const timed = (atMs: number, line: string) => `${((atMs - startMs) / 1_000).toFixed(2)} s ${line}`;
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));

console.log(title);
await open(cellar, office, random);
const inOffice = [...networkOf.keys()].filter((place) => networkOf.get(place) === "office");
console.log(timed(nowMs(), `all are up; in the office: ${inOffice.join(", ")}`));
await tour(random);
for (const stopMs = nowMs() + Number(options.minutes ?? 3) * 60_000; nowMs() < stopMs; ) {
  // Most promises apply only after all have recovered. A guest then finds a calm network.
  await sleep(recoveryMs + 2_000);
  const guest = random.pick(["visitor-a", "visitor-b", "job-a", "job-b"]);
  await Promise.all([act("run", guest, random.uint32()), sleep(4_000)]);
  await round(random);
}
const endMs = await rest();
await close();

const truth = truthOf(history, endMs);
const results = Object.keys(checks).map(judge);
const stalls = history.troubles.filter(({ cause }) => cause === "stall");
const stalledMs = stalls.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
const livedMs = history.runs.reduce((sum, run) => sum + (run.exitMs ?? 0) - run.startMs, 0);
console.log(
  `the programs were stalled for ${Math.round((100 * stalledMs) / livedMs)} % of their time`,
);
const isPassed = results.every(({ ok }) => ok);
const hasFailed = results.some(({ detail }) => detail.startsWith("FAILED"));
const outcome = outcomeOf(hasFailed, !isPassed);
console.log(timed(endMs, `${outcome} after ${log.length} actions: ${title}`));
if (options.log !== undefined) {
  writeFileSync(options.log, wholeLog().join("\n"));
  cpSync(folder, `${options.log}.files`, { recursive: true, filter: (path) => !/lock/.test(path) });
}
writeCaseReport(results);
process.exit(isPassed ? 0 : 1);

/** Stops all changes. Resolves when the readers agree, or have had enough calm time for that. */
async function rest(): Promise<number> {
  const restMs = await sleep(recoveryMs).then(nowMs);
  devices.isResting = true;
  script.isResting = true;
  for (const { child } of programs.values()) child.send({ isResting: true }, () => {});
  for (;;) {
    const now = truthOf(history, await sleep(3_000).then(nowMs));
    const running = history.runs.flatMap((run) => (run.endMs === Infinity ? run.place : []));
    const isOver = now.calmMs(running, restMs, now.endMs) > 15_000 || now.endMs > restMs + 120_000;
    const { findings } = runCheck(checks["every reader ends with every key, and all agree"], now);
    if (isOver || findings.length === 0) return now.endMs;
  }
}

/** Prints the result of a check, and the first finding of each kind with the last actions. */
function judge(name: string): CaseResult {
  const { findings, count: caseCount, shortfalls } = runCheck(checks[name], truth);
  const textOf = (at: Finding) => timed(at.atMs, `${at.run.name} ${at.text}`);
  const failure = findings.at(0);
  const word = outcomeOf(failure !== undefined, shortfalls.length > 0);
  console.log(`${word}  ${name} (${caseCount} cases)`);
  for (const shortfall of shortfalls) console.log(`    only ${shortfall}`);
  const kindOf = (at: Finding) => `${at.type} ${roleOf(at.run.place)}`;
  for (const [first, ...more] of groupBy(findings, kindOf).values()) {
    console.log(`    ${textOf(first)}; ${more.length} more`);
    const before = log.filter(({ atMs }) => atMs < first.atMs + 1_000).slice(-5);
    for (const action of before) console.log(`        ${timed(action.atMs, action.text)}`);
  }
  if (word === "passed") return { name, ok: true, detail: "" };
  const reason = failure ? textOf(failure) : `only ${shortfalls.join(", ")}`;
  return { name, ok: false, detail: `${word} with ${title}: ${reason}` };
}

function outcomeOf(hasFinding: boolean, lacksCases: boolean): string {
  if (hasFinding) return "FAILED";
  return lacksCases ? "INCONCLUSIVE" : "passed";
}

function wholeLog(): string[] {
  const lines = log.map((action) => timed(action.atMs, action.text));
  for (const { place, cause, fromMs, toMs } of history.troubles) {
    if (fromMs < Infinity) lines.push(timed(fromMs, `${place} ${cause} until ${timed(toMs, "")}`));
  }
  for (const [kind, reports] of Object.entries(history.reports)) {
    for (const { run, atMs, ...fields } of reports) {
      lines.push(timed(atMs, `${run.name} ${kind} ${JSON.stringify(fields)}`));
    }
  }
  return lines.sort((a, b) => Number.parseFloat(a) - Number.parseFloat(b));
}
