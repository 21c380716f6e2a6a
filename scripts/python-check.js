/** checkWithPython: runs a Python tool as one case of a report. */
import { execFile } from "node:child_process";

/**
 * Prints the output at the end, so that concurrent checks do not mix theirs.
 * @param {string} python
 * @param {string} name
 * @param {string} command A Python module and its arguments.
 * @param {{ cwd: string, env?: NodeJS.ProcessEnv }} [options]
 * @returns {Promise<import("./reports.js").Case>}
 */
export function checkWithPython(python, name, command, options = { cwd: "clients/python" }) {
  const args = ["-m", ...command.split(" ")];
  return new Promise((finish) => {
    execFile(python, args, { ...options, maxBuffer: 64 * 2 ** 20 }, (error, stdout, stderr) => {
      console.log(`\n=== ${name}\n${stdout}${stderr}`.trimEnd());
      const ok = error === null;
      finish({ name, ok, detail: ok ? "" : `it ended with ${error.code ?? error.signal}` });
    });
  });
}
