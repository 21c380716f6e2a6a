/**
 * Runs the tests that another Node may break on the newest Node of each supported major version, except the
 * one that runs this script. They are installed from npm into .cache/nodes, and stay there until that folder
 * is deleted. Arguments after `--` go to vitest: `npm run test:nodes -- src/queue.test.ts`. Also writes the
 * results to .cache/nodes-report.json.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { rmSync } from "node:fs";
import { delimiter, dirname } from "node:path";
import process from "node:process";
import { obtainNode } from "./obtain-node.js";
import { casesOf, nodesReportPath, readReport, writeReport } from "./reports.js";

const supported = ["20", "22", "24"];

/**
 * What uses no module of Node, and so is the same on each: protocol cores, routing, and our own tools. What
 * foreign peers and tools say is tested once: here it would come by the same sockets as what plexo says.
 */
const sameOnAll = [
  ...["codec/json-schema", "monitor", "plexus", "protocol", "testing"].map(
    (name) => `src/${name}/**`,
  ),
  ...[
    "consensus",
    "docs",
    "fuzz",
    "model",
    "monitor",
    "simulation",
    "simulation-epgm",
    "transcripts",
    "types-file",
    "why",
    "zmtp",
  ].map((name) => `test/${name}/**`),
  "console/**",
  "scripts/**",
];

/** The suite of ganglia is repeated inside a plexus: routing again. Those tests have these words in their names. */
const notInPlexus = "^(?!.*in a plexus: )";

const cases = supported
  .filter((line) => line !== process.versions.node.split(".")[0])
  .flatMap(test);
writeReport(nodesReportPath, cases);
process.exitCode = cases.every(({ ok }) => ok) ? 0 : 1;

/**
 * Runs the tests on one major version.
 * @param {string} line
 * @returns {import("./reports.js").Case[]} The cases; their names begin with the version.
 */
function test(line) {
  const node = obtainNode(line);
  const version = execFileSync(node, ["--version"], { encoding: "utf8" }).trim();
  console.log(`\n=== Node ${version}`);
  const reportPath = `.cache/nodes/${line}-report.json`;
  rmSync(reportPath, { force: true });
  const problem = runTests(node, reportPath);
  const results = casesOf({ name: "test", problem, read: () => readReport(reportPath) });
  const failedCount = results.filter(({ ok }) => !ok).length;
  console.log(`Node ${version}: ${results.length - failedCount} passed, ${failedCount} failed`);
  return results.map(({ name, ...rest }) => ({ name: `Node ${version}: ${name}`, ...rest }));
}

/**
 * Runs vitest on a Node.
 * @param {string} node The path of the executable.
 * @param {string} reportPath
 * @returns {string | undefined} What went wrong; undefined if all tests passed.
 */
function runTests(node, reportPath) {
  const excluded = sameOnAll.map((files) => `--exclude=${files}`);
  const options = [
    "--tags-filter=!long || node",
    `--testNamePattern=${notInPlexus}`,
    ...excluded,
    ...process.argv.slice(2),
  ];
  const args = ["node_modules/vitest/vitest.mjs", "run", ...options];
  // Tests start programs such as npm, which find `node` by PATH. The variables NODE and
  // npm_node_execpath tell npm's scripts on which Node npm runs.
  const PATH = [dirname(node), process.env["PATH"]].join(delimiter);
  const env = {
    ...process.env,
    PATH,
    NODE: node,
    npm_node_execpath: node,
    CASE_REPORT: reportPath,
  };
  const { status, signal, error } = spawnSync(node, args, { stdio: "inherit", env });
  return status === 0 ? undefined : (error?.message ?? `ended with ${signal ?? `code ${status}`}`);
}
