/**
 * Tests the codecs with the oldest versions of the libraries that users install themselves, as the ranges in
 * `peerDependencies` of package.json allow them. Their newest are those of package-lock.json, with which all
 * tests run anyway.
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
import { finishWith } from "./reports.js";
import { runVitest } from "./run-vitest.js";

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
  "src/ganglion/curve",
  "test/unit/conformance/codec",
  "test/unit/conformance/binary",
];
const natsTests = ["library", "conformance", "stream.test"].map(
  (name) => `test/services/nats/${name}`,
);

// The sources are copied to where Node finds these libraries first, and everything else further up, in the
// ordinary node_modules.
const folder = resolve(".cache/peers", isNewest ? "newest" : "oldest");
const copy = join(folder, "plexo");
rmSync(folder, { recursive: true, force: true });
mkdirSync(copy, { recursive: true });
for (const name of ["src", "console", "test", "scripts", "examples", "demo", "bench"]) {
  cpSync(name, join(copy, name), { recursive: true });
}
for (const name of ["package.json", "tsconfig.json", "tsconfig.base.json", "vitest.config.ts"]) {
  cpSync(name, join(copy, name));
}

const node = isNewest ? obtainNode("22") : process.execPath;
const label = `${isNewest ? "newest" : "oldest"} libraries`;
finishWith(test());

/** @returns {import("./reports.js").Case[]} */
function test() {
  // MQTT.js would bring the types of the newest Node, and the sources are checked against the oldest.
  const dependencies = { ...(isNewest ? ranges : oldest()), "@types/node": "^20" };
  console.log(dependencies);
  writeFileSync(join(folder, "package.json"), JSON.stringify({ private: true, dependencies }));
  const options = "--ignore-scripts --no-audit --no-fund --no-package-lock --loglevel=error";
  const install = `npm install ${options} ${isNewest ? "" : `--before=${before}`}`;
  const problem = run(install, folder);
  if (problem !== undefined) return [{ name: `${label}: install`, ok: false, detail: problem }];
  if (isNewest) return vitest([...codecTests, ...natsTests]);
  const misfit = run(`"${node}" "${tsc}"`, copy);
  const types = { name: `${label}: types`, ok: misfit === undefined, detail: misfit ?? "" };
  return [types, ...vitest(codecTests)];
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

/** @param {readonly string[]} files */
function vitest(files) {
  // The nats-server that other tests may have unpacked here.
  const PATH = [process.env["PATH"], resolve(".cache/nats-server/usr/sbin")].join(delimiter);
  return runVitest({
    label,
    files,
    options: ["--tags-filter=!long"],
    node,
    cwd: copy,
    env: { PATH, TEST_NATS: "system" },
  });
}

/**
 * Runs a command in a shell.
 * @param {string} command
 * @param {string} cwd
 * @returns {string | undefined} What went wrong.
 */
function run(command, cwd) {
  const { status, signal, error } = spawnSync(command, { cwd, shell: true, stdio: "inherit" });
  return status === 0 ? undefined : (error?.message ?? `ended with ${signal ?? `code ${status}`}`);
}
