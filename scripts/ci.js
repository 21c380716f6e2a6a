/**
 * The steps that `.ci/run` runs in a fresh clone, and what each of them proves. They are the usual npm commands.
 * After a failure the next step runs nevertheless. The last line counts the tests and checks that the
 * steps report; a step without a report counts as one.
 *
 * The result depends on the code only: random tests use the same seeds each time, and packages have the same
 * versions. Only the step `fresh` uses new seeds, and `test:peers, newest` what the registry has now; their
 * failures are shown, but not counted.
 */
import { existsSync, readFileSync, rmSync } from "node:fs";
import process from "node:process";
import { runInGroup } from "./process-group.js";
import {
  browsersReportPath,
  casesOf,
  checkReportPath,
  fuzzReportPath,
  hostsReportPath,
  interopReportPath,
  keptReportPath,
  mcapReportPath,
  modelReportPath,
  mqttReportPath,
  mutationsReportPath,
  natsFaultsReportPath,
  natsReportPath,
  nodesReportPath,
  peersReportPath,
  questionsReportPath,
  readReport,
  runtimesReportPath,
  simulationReportPath,
  spreadsheetsReportPath,
  vitestReportPath,
} from "./reports.js";

/**
 * A command to run.
 * @typedef {object} Step
 * @property {string} name
 * @property {string} proves What holds if it passes, and no other step shows.
 * @property {string} command
 * @property {number} minutesMax The time limit: far more than the step takes on two idle processors.
 * @property {{ path: string, read: (path: string) => import("./reports.js").Case[] }} [report]
 * @property {true} [isPlayed] The step runs several programs in real time, more than there are
 *   processors. If it fails, it is run once more, alone, and the first failure is shown. Unit tests get no second
 *   try: one that fails by chance is a bug.
 * @property {true} [isToldOnly] Failures are shown at the end, but not counted.
 */

/** @type {Step} */
const install = {
  name: "install",
  proves: "a fresh clone installs and builds",
  command: "npm ci",
  minutesMax: 5,
};

/**
 * Steps that only compute. They run one after the other beside `steps`, at the lowest priority, and so use the
 * time in which those wait.
 * @type {Step[]}
 */
const backgroundSteps = [
  {
    name: "model",
    proves:
      "the agreement is right in every state of a small network, and each of its rules is needed",
    command: "npm run model",
    // Spin may have to be installed first.
    minutesMax: 40,
    report: { path: modelReportPath, read: readReport },
  },
  {
    name: "simulate",
    proves: "the agreement on addresses keeps its guarantees under random faults",
    command: "npm run simulate -- --first-seed 1 --schedules 8000",
    minutesMax: 40,
    report: { path: simulationReportPath, read: readReport },
  },
  {
    name: "simulate:mutations",
    proves: "the simulation would notice if a rule of the agreement were broken",
    command: "npm run simulate -- --mutations",
    minutesMax: 40,
    report: { path: mutationsReportPath, read: readReport },
  },
  {
    name: "simulate:kept, mutations",
    proves: "it would notice if a rule of kept values were broken",
    command: "npm run simulate:kept -- --mutations --first-seed 1 --schedules 200",
    minutesMax: 40,
    report: { path: keptReportPath, read: readReport },
  },
  {
    name: "simulate:questions, mutations",
    proves: "it would notice if a rule of requests were broken",
    command: "npm run simulate:questions -- --mutations --first-seed 1 --schedules 1000",
    minutesMax: 40,
    report: { path: questionsReportPath, read: readReport },
  },
];

/**
 * Steps in a list run at the same time: some wait for downloads, servers or heartbeats while others compute.
 * None of them judges how long anything takes, and those that may still fail for lack of time are `isPlayed`.
 * @type {(Step | Step[])[]}
 */
const steps = [
  [
    {
      name: "check",
      proves: "types, lint, format, exports, the packed tarball and the API reference are in order",
      command: "npm run check",
      minutesMax: 10,
      report: { path: checkReportPath, read: readReport },
    },
    {
      name: "interop: peers",
      proves: "the foreign peers can be installed, two from PyPI, and one built with its libzmq",
      command: "npm run interop -- --set-up",
      minutesMax: 15,
    },
  ],
  {
    name: "test",
    proves: "all tests pass on this Node, the long ones included",
    command: `CASE_REPORT=${vitestReportPath} npm run test:long`,
    minutesMax: 20,
    report: { path: vitestReportPath, read: readReport },
  },
  {
    name: "test:nodes",
    proves: "what uses modules of Node works on the other supported versions",
    command: "npm run test:nodes",
    minutesMax: 30,
    report: { path: nodesReportPath, read: readReport },
  },
  [
    {
      name: "test:runtimes",
      proves: "all transports but NATS work in Bun and Deno, too",
      command: "npm run test:runtimes",
      minutesMax: 5,
      report: { path: runtimesReportPath, read: readReport },
    },
    {
      name: "test:peers",
      proves: "the codecs work with the oldest libraries that package.json allows",
      command: "npm run test:peers",
      minutesMax: 8,
      report: { path: peersReportPath, read: readReport },
    },
    {
      name: "test:nats",
      proves: "a real nats-server, alone and in a cluster, gets along with plexo/nats",
      command: `CASE_REPORT=${natsReportPath} npm run test:nats`,
      // The server may have to be installed first.
      minutesMax: 8,
      report: { path: natsReportPath, read: readReport },
    },
  ],
  [
    {
      name: "test:nats-faults",
      proves: "no message is lost when servers and programs are killed under load",
      command: `CASE_REPORT=${natsFaultsReportPath} npm run test:nats-faults`,
      minutesMax: 10,
      report: { path: natsFaultsReportPath, read: readReport },
      isPlayed: true,
    },
    {
      name: "test:mqtt",
      proves: "a real mosquitto, paho and MicroPython get along with plexo/mqtt",
      command: `CASE_REPORT=${mqttReportPath} npm run test:mqtt`,
      // The peers may have to be installed first.
      minutesMax: 8,
      report: { path: mqttReportPath, read: readReport },
    },
    {
      name: "test:mcap",
      proves: "Python's mcap package reads our recordings, also repaired ones",
      command: `CASE_REPORT=${mcapReportPath} npm run test:mcap`,
      minutesMax: 5,
      report: { path: mcapReportPath, read: readReport },
    },
    {
      name: "fuzz",
      proves: "no bytes break a decoder: far more of them than the tests try",
      command: "npm run fuzz -- --seed 1 --seconds 60",
      minutesMax: 5,
      report: { path: fuzzReportPath, read: readReport },
    },
    {
      name: "test:peers, newest",
      proves: "codecs and NATS work with what the registry has now",
      command: "npm run test:peers -- --newest",
      minutesMax: 8,
      report: { path: peersReportPath, read: readReport },
      isToldOnly: true,
    },
  ],

  {
    name: "interop",
    proves: "plexo for Python, pyzmq, libzmq and Rust understand us, and we them",
    command: "npm run interop -- --ours",
    minutesMax: 15,
    report: { path: interopReportPath, read: readReport },
  },
];

/**
 * These begin when the background steps have ended, with which they share report files.
 * @type {Step[][]}
 */
const lastSteps = [
  [
    {
      name: "simulate:kept",
      proves: "followers know what is kept, whatever happens to programs and networks",
      command: "npm run simulate:kept -- --first-seed 1 --schedules 400 --seconds 100",
      minutesMax: 5,
      report: { path: keptReportPath, read: readReport },
    },
    {
      name: "simulate:questions",
      proves:
        "each request runs at most once and ends in time, whatever happens to programs and networks",
      command: "npm run simulate:questions -- --first-seed 1 --schedules 3000 --seconds 60",
      minutesMax: 5,
      report: { path: questionsReportPath, read: readReport },
    },
    {
      name: "test:home-assistant",
      proves: "a real Home Assistant shows announced types, commands them, and keeps no ghosts",
      command: "npm run test:home-assistant",
      // Home Assistant has to be installed first.
      minutesMax: 10,
      isPlayed: true,
    },
    {
      name: "test:spreadsheets",
      proves: "LibreOffice reads exports as they are meant, and finds no formula in them",
      command: `CASE_REPORT=${spreadsheetsReportPath} npm run test:spreadsheets`,
      // LibreOffice may have to be installed first.
      minutesMax: 10,
      report: { path: spreadsheetsReportPath, read: readReport },
    },
    {
      name: "fresh",
      proves: "inputs and schedules that were never tried find nothing either",
      command: "npm run fuzz -- --seconds 5 && npm run simulate -- --schedules 500",
      minutesMax: 10,
      isToldOnly: true,
    },
    {
      name: "bench",
      proves: "the benchmarks run; their figures are not judged",
      command: "npm run bench -- --quick && npm run bench:network -- --quick",
      minutesMax: 15,
      isPlayed: true,
    },
  ],
  [
    {
      name: "hosts",
      proves: "multicast works between hosts, with faults in their network",
      command: "npm run hosts",
      minutesMax: 10,
      report: { path: hostsReportPath, read: readReport },
      isPlayed: true,
    },
    {
      name: "kept",
      proves: "programs know what others keep, also after some were killed, stopped and restarted",
      command: "npm run kept -- --seed 1 --seconds 60",
      minutesMax: 8,
      report: { path: keptReportPath, read: readReport },
      isPlayed: true,
    },
    {
      name: "test:browsers",
      proves: "pages in Chromium and Firefox are peers, also when hidden, frozen or offline",
      command: `CASE_REPORT=${browsersReportPath} npm run test:browsers`,
      // The browsers may have to be installed first.
      minutesMax: 12,
      report: { path: browsersReportPath, read: readReport },
      isPlayed: true,
    },
    {
      name: "demo",
      proves: "the demo loses no message",
      command: "npm run demo",
      minutesMax: 5,
      isPlayed: true,
    },
    {
      name: "soak",
      proves: "memory does not grow with messages and reconnects",
      command: "npm run soak -- --quick",
      minutesMax: 5,
      isPlayed: true,
    },
  ],
];

// Behave as in CI on every machine: write no snapshots, ask no questions, watch no files.
process.env["CI"] = "true";

const startedMs = performance.now();
/** @type {import("./reports.js").Case[]} */
const cases = [];
/** @type {import("./reports.js").Case[]} The cases of steps that are only shown, not counted. */
const found = [];
cases.push(...(await run(install, true)));
// npm writes this file when all packages are installed. Without them no other step can run.
if (existsSync("node_modules/.package-lock.json")) {
  await Promise.all([runInOrder(steps), runInBackground(backgroundSteps)]);
  await runInOrder(lastSteps);
}

const failed = cases.filter(({ ok }) => !ok);
console.log(`\n=== all steps, ${secondsSince(startedMs)} s`);
for (const { name, ok, detail } of found) {
  if (!ok) console.log(`found by chance, and not counted; see above: ${name}: ${detail}`);
}
for (const { name, ok, detail } of cases) {
  if (ok && detail !== "") console.log(`passed at its second try: ${name}: ${detail}`);
}
for (const { name, detail } of failed) console.log(`failed: ${name}: ${detail}`);
console.log(`${cases.length - failed.length} passed, ${failed.length} failed`);
process.exitCode = failed.length === 0 ? 0 : 1;

/** @param {(Step | Step[])[]} list */
async function runInOrder(list) {
  for (const each of list) {
    const together = [each].flat();
    const isAlone = together.length === 1;
    const tried = await Promise.all(
      together.map(async (step) => ({ step, first: await run(step, isAlone) })),
    );
    for (const { step, first } of tried) {
      (step.isToldOnly ? found : cases).push(...(await secondTry(step, first)));
    }
  }
}

/** @param {Step[]} list */
async function runInBackground(list) {
  // Linux may share the processors among sessions first, and each step is a session. `nice` alone has no effect then.
  const lowestPriority = "{ echo 19 >/proc/self/autogroup; } 2>/dev/null; nice -n 19";
  for (const step of list) {
    cases.push(...(await run({ ...step, command: `${lowestPriority} ${step.command}` }, false)));
  }
}

/**
 * Returns the results of a step: those of its first try, or of a second one if that has failed and `isPlayed`
 * is set.
 * @param {Step} step
 * @param {import("./reports.js").Case[]} first
 */
async function secondTry(step, first) {
  const failure = first.find(({ ok }) => !ok);
  if (step.isPlayed === undefined || failure === undefined) return first;
  const second = await run(step, true);
  // The failure of the first try is kept as a detail.
  const { detail } = failure;
  return second.map((each, index) => (index === 0 && each.ok ? { ...each, detail } : each));
}

/**
 * Runs a step once. If it is not alone, its output is shown when it has ended.
 * @param {Step} step
 * @param {boolean} isAlone
 */
async function run({ name, proves, command, minutesMax, report }, isAlone) {
  // Remove the report of an older run, which must not be taken for that of this one.
  if (report !== undefined) rmSync(report.path, { force: true });
  console.log(`\n=== ${name}: ${command}\n=== if it passes, ${proves}`);
  const stepStartedMs = performance.now();
  const log = `.cache/${name.replaceAll(/\W+/g, "-")}.log`;
  const silently = `{ ${command}; } >${log} 2>&1`;
  const problem = await runInGroup(isAlone ? command : silently, minutesMax * 60_000);
  if (!isAlone) console.log(`\n=== the output of ${name}:\n${readFileSync(log, "utf8")}`);
  console.log(`=== ${name}: ${problem ?? "done"}, ${secondsSince(stepStartedMs)} s`);
  return casesOf({ name, problem, read: report && (() => report.read(report.path)) });
}

/** @param {number} sinceMs */
function secondsSince(sinceMs) {
  return ((performance.now() - sinceMs) / 1000).toFixed(1);
}
