/**
 * `node scripts/run-steps.js ci|release [STEP…]`: runs the steps of `steps.js`, each once. After a single
 * name, further arguments go to that step's command. After a failure the next step runs nevertheless.
 *
 * After each step it prints the wall time, the CPU time and the slowest test files.
 * The last line counts the tests and checks that the steps report. A step without a report counts as one.
 */
import { execSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import process from "node:process";
import { runInGroup } from "./process-group.js";
import { casesOf, readReport } from "./reports.js";
import { readCpuSeconds, readSlowestFiles } from "./step-times.js";
import { defaultNamesOf, stagesOf } from "./steps.js";

/** @typedef {import("./steps.js").Step} Step */

const [suite, ...args] = process.argv.slice(2);
const stages = stagesOf(suite);
const steps = stages.flat();
const firstOther = args.findIndex((each) => !steps.some(({ name }) => name === each));
const names = firstOther === -1 ? args : args.slice(0, firstOther);
const options = args.slice(names.length);
if (options.length > 0 && names.length !== 1) {
  console.log(
    "Name any of these steps, or none to run all. After one name, further arguments go to its command.\n",
  );
  for (const { name, proves, runsOnlyIfNamed = false } of steps) {
    console.log(`${name.padEnd(18)}${proves}${runsOnlyIfNamed ? " (runs only if named)" : ""}`);
  }
  process.exit(options.includes("--help") ? 0 : 2);
}

// Behave as in CI on every machine: a missing server or peer is installed, or fails the step.
process.env["CI"] = "true";
const folder = resolve(".cache/steps");
mkdirSync(folder, { recursive: true });

// Single steps use an existing installation, and must not test an older build.
if (names.length > 0 && !names.includes("cit"))
  execSync("npm run --silent prepare", { stdio: "inherit" });

const startedMs = performance.now();
const selectedNames = names.length > 0 ? names : defaultNamesOf(suite);
const results = [];
for (const stage of stages) {
  const selected = stage.filter(({ name }) => selectedNames.includes(name));
  results.push(...(await Promise.all(selected.map((step) => run(step, selected.length === 1)))));
  // npm writes this file when all packages are installed. Without them no other step can run.
  if (selected.length > 0 && !existsSync("node_modules/.package-lock.json")) break;
}

console.log(`\n=== all steps, ${secondsSince(startedMs)} s`);
for (const { name, seconds, cpuSeconds, cases } of results) {
  const times = `${seconds.padStart(7)} s ${cpuSeconds.padStart(7)} s CPU`;
  console.log(`${name.padEnd(18)}${times}  ${totalsOf(cases)}`);
}
const all = results.flatMap(({ cases }) => cases);
for (const { name, ok, detail } of all) if (!ok) console.log(`failed: ${name}: ${detail}`);
console.log(totalsOf(all));
process.exitCode = all.every(({ ok }) => ok) ? 0 : 1;

/**
 * @param {Step} step
 * @param {boolean} isAlone Otherwise its output is shown when it has ended.
 */
async function run({ name, proves, command: own, minutesMax, hasReport = true }, isAlone) {
  const command = [own, ...options.map(quoted)].join(" ");
  const report = `${folder}/${name}.json`;
  const log = `${folder}/${name}.log`;
  const cpuTimes = `${folder}/${name}.cpu.txt`;
  const fileTimes = `${folder}/${name}.files.ndjson`;
  // The results of an older run must not be taken for those of this one.
  for (const path of [report, cpuTimes, fileTimes]) rmSync(path, { force: true });
  console.log(`\n=== ${name}: ${command}\n=== if it passes, ${proves}`);
  const stepStartedMs = performance.now();
  const reporting = [
    `export CASE_REPORT=${quoted(report)} FILE_TIMES=${quoted(fileTimes)}`,
    // In a subshell, the command can exit or set a trap without affecting `times`.
    `(${command})`,
    "status=$?",
    `times >${quoted(cpuTimes)}`,
    "exit $status",
  ].join("; ");
  const line = isAlone ? reporting : `{ ${reporting}; } >${quoted(log)} 2>&1`;
  const problem = await runInGroup(line, minutesMax * 60_000);
  const seconds = secondsSince(stepStartedMs);
  if (!isAlone) console.log(`\n=== the output of ${name}:\n${readFileSync(log, "utf8")}`);
  const cpuSeconds = readCpuSeconds(cpuTimes)?.toFixed(1) ?? "?";
  console.log(`=== ${name}: ${problem ?? "done"}, ${seconds} s, ${cpuSeconds} s CPU`);
  printSlowestFiles(fileTimes);
  const read = hasReport ? () => readReport(report) : undefined;
  return { name, seconds, cpuSeconds, cases: casesOf({ name, problem, read }) };
}

/** @param {string} fileTimes The path of a step's FILE_TIMES. */
function printSlowestFiles(fileTimes) {
  const files = readSlowestFiles(fileTimes);
  if (files.length > 0) console.log("=== its slowest test files:");
  for (const { name, durationMs } of files) {
    console.log(`${(durationMs / 1000).toFixed(1).padStart(7)} s  ${name}`);
  }
}

/** @param {string} word */
function quoted(word) {
  return /^[\w./=-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

/** @param {readonly import("./reports.js").Case[]} cases */
function totalsOf(cases) {
  const passed = cases.filter(({ ok }) => ok).length;
  return `${passed} passed, ${cases.length - passed} failed`;
}

/** @param {number} sinceMs */
function secondsSince(sinceMs) {
  return ((performance.now() - sinceMs) / 1000).toFixed(1);
}
