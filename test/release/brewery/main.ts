/** Runs the brewery test. README.md has the options. */
import { cpSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Random } from "plexo/testing";
import { type CaseResult, writeCaseReport } from "../../support/case-report.ts";
import { checks, type Finding, knownCases, runCheck } from "./checks.ts";
import { nowMs } from "./history.ts";
import { act, log, round } from "./operator.ts";
import { close, devices, folder, history, networkOf, open, programs, transports } from "./site.ts";
import { groupBy, recoveryMs, truthOf } from "./truth.ts";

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
// Every run checks exports after these.
const forLogger = ["set back the clock of", "set forward the clock of", "kill"];
for (const stopMs = nowMs() + Number(options.minutes ?? 3) * 60_000; nowMs() < stopMs; ) {
  // Most promises apply only after all have recovered. A guest then finds a calm network.
  await sleep(recoveryMs + 2_000);
  const guest = random.pick(["visitor-a", "visitor-b", "job-a", "job-b"]);
  await Promise.all([act("run", guest, random.uint32()), sleep(4_000)]);
  for (const name of forLogger.splice(0, forLogger.length > 2 ? 2 : 1)) {
    await act(name, "logger", random.uint32());
  }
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
console.log(
  timed(endMs, `${isPassed ? "passed" : "FAILED"} after ${log.length} actions: ${title}`),
);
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
  for (const { child } of programs.values()) child.send({ isResting: true }, () => {});
  for (;;) {
    const now = truthOf(history, await sleep(3_000).then(nowMs));
    const running = history.runs.flatMap((run) => (run.endMs === Infinity ? run.place : []));
    const isOver = now.calmMs(running, restMs, now.endMs) > 15_000 || now.endMs > restMs + 120_000;
    if (isOver || runCheck("all readers converge", now).findings.length === 0) return now.endMs;
  }
}

/** Prints the result of a check, and the first finding of each kind with the last actions. */
function judge(name: string): CaseResult {
  const { findings, count: caseCount } = runCheck(name, truth);
  const knownAs = (at: Finding) => Object.keys(knownCases).find((each) => knownCases[each](at));
  const textOf = (at: Finding) => timed(at.atMs, `${at.run.name} ${at.text}`);
  const failure = findings.find((each) => !knownAs(each));
  console.log(`${failure ? "FAILED" : "passed"}  ${name} (${caseCount} cases)`);
  const kindOf = (at: Finding) => knownAs(at) ?? `${at.type} ${at.run.place === "console"}`;
  for (const [first, ...more] of groupBy(findings, kindOf).values()) {
    const known = knownAs(first);
    console.log(`    ${known ? `known, ${known}: ` : ""}${textOf(first)}; ${more.length} more`);
    const before = known ? [] : log.filter(({ atMs }) => atMs < first.atMs + 1_000).slice(-5);
    for (const action of before) console.log(`        ${timed(action.atMs, action.text)}`);
  }
  return { name, ok: !failure, detail: failure ? `${title}: ${textOf(failure)}` : "" };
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
