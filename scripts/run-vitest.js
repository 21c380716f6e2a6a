/** Runs some test files under other conditions: another Node, another runtime, or other libraries. */
import { spawnSync } from "node:child_process";
import { mkdirSync, rmSync } from "node:fs";
import { delimiter, dirname, resolve } from "node:path";
import process from "node:process";
import { casesOf, readReport } from "./reports.js";

/**
 * @param {object} run
 * @param {string} run.label The conditions, such as "Node 22". The names of the cases begin with it.
 * @param {readonly string[]} run.files The beginnings of their paths. One that matches no test is a failure.
 * @param {readonly string[]} run.options For vitest.
 * @param {string} [run.node] The executable for vitest and for the programs that tests start.
 * @param {string} [run.cwd]
 * @param {NodeJS.ProcessEnv} [run.env] Added to the environment.
 * @returns {import("./reports.js").Case[]}
 */
export function runVitest({ label, files, options, node = process.execPath, cwd = ".", env = {} }) {
  console.log(`\n=== ${label}`);
  mkdirSync(".cache", { recursive: true });
  const report = resolve(`.cache/vitest-${process.pid}.json`);
  const args = [resolve("node_modules/vitest/vitest.mjs"), "run", ...options, ...files];
  // Tests start programs such as npm, which find `node` by PATH. The variables NODE and
  // npm_node_execpath tell npm's scripts on which Node npm runs.
  const PATH = [dirname(node), env["PATH"] ?? process.env["PATH"]].join(delimiter);
  const { status, signal, error } = spawnSync(node, args, {
    cwd,
    stdio: "inherit",
    env: { ...process.env, ...env, PATH, NODE: node, npm_node_execpath: node, CASE_REPORT: report },
  });
  const problem =
    status === 0 ? undefined : (error?.message ?? `ended with ${signal ?? `code ${status}`}`);
  const cases = casesOf({ name: "vitest", problem, read: () => readReport(report) });
  rmSync(report, { force: true });
  // vitest says nothing about such a path, so a test that has moved would no longer run.
  const unmatched = files
    .filter((file) => !cases.some(({ name }) => name.startsWith(file)))
    .map((name) => ({ name, ok: false, detail: "no test has run there" }));
  return [...cases, ...unmatched].map((each) => ({ ...each, name: `${label}: ${each.name}` }));
}
