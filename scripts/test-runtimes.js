/**
 * Runs the examples in Bun and in Deno: the transports between processes, and what happens within one. The two
 * are installed from npm into .cache/runtimes, and stay there until that folder is deleted.
 */
import { chmodSync } from "node:fs";
import { relative } from "node:path";
import process from "node:process";
import { obtainProgram } from "./obtain-program.js";
import { finishWith } from "./reports.js";
import { runVitest } from "./run-vitest.js";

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

finishWith(runtimes.flatMap(test));

/**
 * Runs the examples in one runtime.
 * @param {Runtime} runtime
 * @returns {import("./reports.js").Case[]} The cases; their names begin with the runtime.
 */
function test({ name, version, package: wanted, file, options, tests }) {
  const folder = `.cache/runtimes/${name}`;
  const program = obtainProgram(folder, `${wanted}@${version}`, `${wanted}/${file}`);
  chmodSync(program, 0o755);
  return runVitest({
    label: `${name} ${version}`,
    files: [
      "test/integration/examples/examples.test.ts",
      "test/integration/runtimes/peers.test.ts",
    ],
    options: ["--tags-filter=!long", ...(tests === "" ? [] : ["--testNamePattern", tests])],
    // Relative, since a space would end it.
    env: { PROGRAM_RUNTIME: relative("", program) + options },
  });
}
