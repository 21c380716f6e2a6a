/**
 * Runs the tests of `npm test`, of `npm start` and of the mesh on Linux, under imitations of the rules of macOS
 * and Windows. Every process preloads the rules, which are in test/release/platforms/. Paths as arguments
 * select other tests. Needs `cc` and `python3`.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { finishWith } from "./reports.js";
import { runVitest } from "./run-vitest.js";

const folder = "test/release/platforms/";

const unit = { files: [], options: ["--project=unit", "--tags-filter=!long"] };
const withSockets = {
  files: [
    folder,
    "test/integration/smoke/",
    "test/integration/scripts/start",
    "test/integration/cli/mesh",
    "test/integration/ganglion/mesh",
    "test/integration/conformance/ganglion/mesh",
  ],
  options: [],
};
const withFiles = { files: ["test/integration/record/recorder/logger"], options: [] };

const systems = [
  {
    name: "Windows",
    rules: ["ports", "renames", "signals"],
    suites: [unit, withSockets, withFiles],
  },
  // Unit tests bind no port.
  { name: "macOS", rules: ["ports"], suites: [withSockets] },
];

/**
 * Returns the environment of a process that follows the rules.
 * @param {string} name
 * @param {readonly string[]} rules
 */
function imitate(name, rules) {
  // Outside the checkout, whose path may have a space: LD_PRELOAD takes that for a separator.
  const built = mkdtempSync(join(tmpdir(), "plexo-rules-"));
  process.once("exit", () => rmSync(built, { recursive: true }));
  const library = join(built, `${name}.so`);
  const sources = rules.map((rule) => `${folder}${rule}.c`);
  execFileSync("cc", ["-shared", "-fPIC", "-o", library, ...sources], { stdio: "inherit" });
  // With io_uring, Node would rename files without the C library.
  return { IMITATED_SYSTEM: name, LD_PRELOAD: library, UV_USE_IO_URING: "0" };
}

const paths = process.argv.slice(2);

finishWith(
  systems.flatMap(({ name, rules, suites }) => {
    const env = imitate(name, rules);
    const selected = paths.length > 0 ? [{ files: paths, options: [] }] : suites;
    return selected.flatMap((suite) => runVitest({ label: `rules of ${name}`, env, ...suite }));
  }),
);
