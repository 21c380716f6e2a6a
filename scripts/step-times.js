/** Measures where a step of `run-steps.js` spends its time. */
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import process from "node:process";

/** @typedef {{ name: string, durationMs: number }} FileTime */

const slowestCount = 10;

/**
 * A vitest reporter that appends a line for each test file to the file that the environment variable
 * FILE_TIMES names, if it is set. It appends because a step may start vitest several times.
 * @type {import("vitest/node").Reporter}
 */
export const fileTimesReporter = {
  onTestModuleEnd(module) {
    const path = process.env["FILE_TIMES"];
    if (path === undefined) return;
    const { collectDuration, duration } = module.diagnostic();
    /** @type {FileTime} */
    const time = { name: module.relativeModuleId, durationMs: collectDuration + duration };
    appendFileSync(path, `${JSON.stringify(time)}\n`);
  },
};

/**
 * Returns the test files whose imports and tests took the most wall time, the slowest first.
 * @param {string} path The file that `fileTimesReporter` has written. A step without vitest has none.
 * @returns {FileTime[]}
 */
export function readSlowestFiles(path) {
  if (!existsSync(path)) return [];
  // The text after the last line break is empty, or incomplete if the step was killed.
  const lines = readFileSync(path, "utf8").split("\n").slice(0, -1);
  return lines
    .map((line) => /** @type {FileTime} */ (JSON.parse(line)))
    .sort((first, second) => second.durationMs - first.durationMs)
    .slice(0, slowestCount);
}

/**
 * Returns the user and system time of a shell and of all descendants that their parents have waited for.
 * @param {string} path The output of the shell's command `times`. A step that was killed has none.
 * @returns {number | undefined}
 */
export function readCpuSeconds(path) {
  if (!existsSync(path)) return undefined;
  const times = [...readFileSync(path, "utf8").matchAll(/(\d+)m([\d.,]+)s/g)];
  return times
    .map(([, minutes, seconds = ""]) => Number(minutes) * 60 + Number(seconds.replace(",", ".")))
    .reduce((sum, seconds) => sum + seconds, 0);
}
