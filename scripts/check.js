/**
 * `npm run check [NAME…]`: runs all static checks, or the named ones. After a failure the next one runs
 * nevertheless.
 */
import { spawnSync } from "node:child_process";
import process from "node:process";
import { finishWith } from "./reports.js";

/** @param {string} project @param {string} name */
const tsc = (project, name) =>
  `tsc -p ${project} --incremental --tsBuildInfoFile .cache/${name}.tsbuildinfo`;

const checks = {
  types: `${tsc(".", "types")} && ${tsc("console/page", "page")}`,
  protocol: "tsc -p src/protocol/tsconfig.check.json",
  lint: "oxlint",
  format: "biome check",
  unused: "knip",
  package:
    "node scripts/pack.js && publint --strict .cache/plexo.tgz && attw .cache/plexo.tgz --profile esm-only",
  api: "node scripts/build.js --if-stale && node scripts/api-report.js",
  docs: "typedoc --emit none",
};

const named = process.argv.slice(2);
const unknown = named.find((name) => !Object.hasOwn(checks, name));
if (unknown !== undefined) {
  console.error(`There is no check ${unknown}. There are: ${Object.keys(checks).join(", ")}`);
  process.exit(2);
}

/** @type {import("./reports.js").Case[]} */
const cases = [];
for (const [name, command] of Object.entries(checks)) {
  if (named.length > 0 && !named.includes(name)) continue;
  console.log(`\n${name}: ${command}`);
  const startedMs = performance.now();
  const { status, signal } = spawnSync(command, { shell: true, stdio: "inherit" });
  const ok = status === 0;
  const detail = ok ? "" : `ended with ${signal ?? `code ${status}`}`;
  const seconds = ((performance.now() - startedMs) / 1000).toFixed(1);
  console.log(`${name}: ${ok ? "passed" : detail}, ${seconds} s`);
  cases.push({ name, ok, detail });
}

console.log(cases.every(({ ok }) => ok) ? "\nall checks passed" : "");
finishWith(cases);
