/**
 * Runs the examples in Bun and in Deno: the transports between processes, and what happens within one. The two
 * are installed from npm into .cache/runtimes, and stay there until that folder is deleted. Also writes the
 * results to .cache/runtimes-report.json.
 */
import { spawnSync } from "node:child_process";
import { chmodSync, rmSync } from "node:fs";
import { relative } from "node:path";
import process from "node:process";
import { obtainProgram } from "./obtain-program.js";
import { casesOf, readReport, runtimesReportPath, writeReport } from "./reports.js";

const { platform, arch } = process;
const bunArch = arch === "arm64" ? "aarch64" : arch;
const denoSystem = platform === "linux" ? `${arch}-glibc` : arch;

/**
 * @typedef {object} Runtime
 * @property {string} name
 * @property {string} version
 * @property {string} package The one with the executable for this platform.
 * @property {string} file The executable in it.
 * @property {string} options Before the program.
 * @property {string} tests A pattern for the names of the tests.
 */

/** @type {Runtime[]} */
const runtimes = [
  {
    name: "Bun",
    version: "1.5.0",
    package: `@oven/bun-${platform}-${bunArch}`,
    file: "bin/bun",
    options: "",
    // This example uses structuredCloneCodec, which does not work there.
    tests: "^(?!delivery )",
  },
  {
    name: "Deno",
    version: "2.9.6",
    package: `@deno/${platform}-${denoSystem}`,
    file: "deno",
    options: " run --allow-all",
    tests: "",
  },
];

const cases = runtimes.flatMap(test);
writeReport(runtimesReportPath, cases);
process.exitCode = cases.every(({ ok }) => ok) ? 0 : 1;

/**
 * Runs the examples in one runtime.
 * @param {Runtime} runtime
 * @returns {import("./reports.js").Case[]} The cases; their names begin with the runtime.
 */
function test({ name, version, package: wanted, file, options, tests }) {
  const folder = `.cache/runtimes/${name}`;
  const program = obtainProgram(folder, `${wanted}@${version}`, `${wanted}/${file}`);
  chmodSync(program, 0o755);
  console.log(`\n=== ${name} ${version}`);
  const reportPath = `${folder}-report.json`;
  rmSync(reportPath, { force: true });
  const args = ["node_modules/vitest/vitest.mjs", "run", "--tags-filter=!long"];
  if (tests !== "") args.push("--testNamePattern", tests);
  args.push(
    "test/integration/examples/examples.test.ts",
    "test/integration/runtimes/websocket.test.ts",
  );
  const env = {
    ...process.env,
    CASE_REPORT: reportPath,
    // Relative, since a space would end it.
    PROGRAM_RUNTIME: relative("", program) + options,
  };
  const { status, signal, error } = spawnSync(process.execPath, args, { stdio: "inherit", env });
  const problem =
    status === 0 ? undefined : (error?.message ?? `ended with ${signal ?? `code ${status}`}`);
  const results = casesOf({ name: "examples", problem, read: () => readReport(reportPath) });
  return results.map(({ name: of, ...rest }) => ({ name: `${name} ${version}: ${of}`, ...rest }));
}
