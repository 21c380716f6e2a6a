/** checkWithPython: runs a Python tool as one case of a report. */
import { execFile } from "node:child_process";

/**
 * Prints the output at the end, so that concurrent checks do not mix theirs.
 * @param {string} python
 * @param {string} name
 * @param {string} command A Python module and its arguments.
 * @returns {Promise<import("./reports.js").Case>}
 */
export function checkWithPython(python, name, command) {
  const args = ["-m", ...command.split(" ")];
  const options = { cwd: "clients/python", maxBuffer: 64 * 2 ** 20 };
  return new Promise((finish) => {
    execFile(python, args, options, (error, stdout, stderr) => {
      console.log(`\n=== ${name}\n${stdout}${stderr}`.trimEnd());
      const ok = error === null;
      finish({ name, ok, detail: ok ? "" : `it ended with ${error.code ?? error.signal}` });
    });
  });
}
