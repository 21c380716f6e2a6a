/** Reports: files in which the steps of a run list what they tested. `.ci/run` counts their cases. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import process from "node:process";

/**
 * One test or check that passed or failed. `detail` says why it failed; otherwise it is empty.
 * @typedef {{ name: string, ok: boolean, detail: string }} Case
 */

/**
 * The content of a report, as JSON. `passed` and `failed` count the cases.
 * @typedef {{ passed: number, failed: number, cases: Case[] }} Report
 */

/**
 * @param {Case[]} cases
 * @param {string} [path] Default: the file that the variable CASE_REPORT names. Without either, nothing is written.
 */
export function writeReport(cases, path = process.env["CASE_REPORT"]) {
  if (path === undefined) return;
  const passed = cases.filter(({ ok }) => ok).length;
  /** @type {Report} */
  const report = { passed, failed: cases.length - passed, cases };
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `${JSON.stringify(report, undefined, 2)}\n`);
}

/**
 * Writes the report of a script, prints its failures, and sets its exit code.
 * @param {Case[]} cases
 */
export function finishWith(cases) {
  writeReport(cases);
  const failed = cases.filter(({ ok }) => !ok);
  for (const { name, detail } of failed) console.log(`failed: ${name}: ${detail}`);
  process.exitCode = failed.length === 0 ? 0 : 1;
}

/**
 * @param {string} path
 * @returns {Case[]}
 * @throws {Error} if there is no report, or its counts are not those of its cases.
 */
export function readReport(path) {
  const { passed, failed, cases } = /** @type {Report} */ (JSON.parse(readFileSync(path, "utf8")));
  const passedCases = cases.filter(({ ok }) => ok).length;
  if (passed !== passedCases || failed !== cases.length - passedCases) {
    throw new Error(
      `${path} says ${passed} passed and ${failed} failed, ` +
        `but has ${passedCases} cases that passed among ${cases.length}`,
    );
  }
  return cases;
}

/**
 * Returns the cases of one step. If the step itself went wrong, at least one of them is a failure.
 * @param {object} step
 * @param {string} step.name
 * @param {string | undefined} step.problem What went wrong with the step as a whole.
 * @param {(() => Case[]) | undefined} step.read Reads the report. Without it the step is a single case.
 * @returns {Case[]}
 */
export function casesOf({ name, problem, read }) {
  const whole = { name, ok: problem === undefined, detail: problem ?? "" };
  if (read === undefined) return [whole];
  try {
    const cases = read();
    if (cases.length === 0) return [{ name, ok: false, detail: problem ?? "it ran nothing" }];
    // For example, vitest fails if all tests passed but a promise was rejected without a handler.
    return problem !== undefined && cases.every(({ ok }) => ok) ? [...cases, whole] : cases;
  } catch (error) {
    return [{ name, ok: false, detail: problem ?? `its report cannot be read: ${String(error)}` }];
  }
}
