/**
 * Tests the codecs and WebSocket with the oldest versions of the libraries that users install themselves, as the ranges in
 * `peerDependencies` of package.json allow them. Their newest are those of package-lock.json, with which all
 * tests run anyway. Also writes the results to .cache/peers-report.json.
 *
 * With `--newest` it takes the newest that the registry has now, on a Node for which all of them are made,
 * and also tests NATS, whose newer client libraries do not support Node 20.
 */
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { delimiter, join, resolve } from "node:path";
import process from "node:process";
import { tsc } from "./compiler.js";
import { obtainNode } from "./obtain-node.js";
import { casesOf, peersReportPath, readReport, writeReport } from "./reports.js";

const { peerDependencies: ranges } = /** @type {{ peerDependencies: Record<string, string> }} */ (
  JSON.parse(readFileSync("package.json", "utf8"))
);
const isNewest = process.argv.includes("--newest");
/** What these libraries need themselves is taken as of this day, so that the result stays the same. */
const before = "2026-12-01";
const codecTests = [
  ...["avro", "binary", "browser", "capnp", "encrypted", "json-schema", "protobuf"].map(
    (name) => `src/codec/${name}`,
  ),
  "src/curve",
  "test/conformance/codec",
  "test/conformance/binary",
  "src/ganglion/websocket/url",
  "test/websocket/peers",
  "test/websocket/resume",
];
const natsTests = ["test/nats/library", "test/nats/conformance", "test/nats/stream.test"];

// The sources are copied to where Node finds these libraries first, and everything else further up, in the
// ordinary node_modules.
const folder = resolve(".cache/peers", isNewest ? "newest" : "oldest");
const copy = join(folder, "plexo");
rmSync(folder, { recursive: true, force: true });
mkdirSync(copy, { recursive: true });
for (const name of ["src", "console", "test", "scripts", "examples", "demo", "bench"]) {
  cpSync(name, join(copy, name), { recursive: true });
}
for (const name of ["package.json", "tsconfig.types.json", "tsconfig.json", "tsconfig.base.json"]) {
  cpSync(name, join(copy, name));
}
for (const name of ["vitest.config.ts", "vitest.nats.config.ts", "vitest.faults.config.ts"]) {
  cpSync(name, join(copy, name));
}

const node = isNewest ? obtainNode("22") : process.execPath;
const cases = test().map(({ name, ...rest }) => ({
  name: `${isNewest ? "newest" : "oldest"} libraries: ${name}`,
  ...rest,
}));
writeReport(peersReportPath, cases);
process.exitCode = cases.every(({ ok }) => ok) ? 0 : 1;

/** @returns {import("./reports.js").Case[]} */
function test() {
  // MQTT.js would bring the types of the newest Node, and the sources are checked against the oldest.
  const dependencies = { ...(isNewest ? ranges : oldest()), "@types/node": "^20" };
  console.log(dependencies);
  writeFileSync(join(folder, "package.json"), JSON.stringify({ private: true, dependencies }));
  const options = "--ignore-scripts --no-audit --no-fund --no-package-lock --loglevel=error";
  const install = `npm install ${options} ${isNewest ? "" : `--before=${before}`}`;
  const problem = run(install, folder);
  if (problem !== undefined) return [{ name: "install", ok: false, detail: problem }];
  if (isNewest) {
    return [
      ...vitest("vitest.config.ts", codecTests),
      ...vitest("vitest.nats.config.ts", natsTests),
    ];
  }
  const misfit = run(`"${node}" "${tsc}" -p tsconfig.types.json`, copy);
  const types = { name: "types", ok: misfit === undefined, detail: misfit ?? "" };
  return [types, ...vitest("vitest.config.ts", codecTests)];
}

/** Each range begins with the oldest version that it allows. */
function oldest() {
  return Object.fromEntries(
    Object.entries(ranges).map(([name, range]) => {
      const version = /^\D*(\d+\.\d+\.\d+)/.exec(range)?.[1];
      if (version === undefined) throw new Error(`${name}: "${range}" has no version like 1.2.3`);
      return [name, version];
    }),
  );
}

/**
 * @param {string} config
 * @param {readonly string[]} tests
 */
function vitest(config, tests) {
  const file = resolve("node_modules/vitest/vitest.mjs");
  const path = join(folder, `${config}.json`);
  const options = `--config ${config} --tags-filter="!long"`;
  const problem = run(`"${node}" "${file}" run ${options} ${tests.join(" ")}`, copy, path);
  return casesOf({ name: config, problem, read: () => readReport(path) });
}

/**
 * Runs a command in a shell.
 * @param {string} command
 * @param {string} cwd
 * @param {string} [report] The file for the results of vitest.
 * @returns {string | undefined} What went wrong.
 */
function run(command, cwd, report = "") {
  // The nats-server that other tests may have unpacked here.
  const PATH = [process.env["PATH"], resolve(".cache/nats-server/usr/sbin")].join(delimiter);
  const env = { ...process.env, PATH, CASE_REPORT: report };
  const { status, signal, error } = spawnSync(command, { cwd, env, shell: true, stdio: "inherit" });
  return status === 0 ? undefined : (error?.message ?? `ended with ${signal ?? `code ${status}`}`);
}
