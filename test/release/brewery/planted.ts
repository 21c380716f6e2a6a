/**
 * `node planted.js [NAME…]`: runs the brewery test once for each planted bug, in a copy of the package that
 * has the bug. The step passes if the test finds them all. Other arguments go to the test.
 */
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { type CaseResult, writeCaseReport } from "../../support/case-report.ts";
import { type PlantedBug, plantedBugs, plantedFile } from "./planted-bugs.ts";

const args = process.argv.slice(2);
const named = plantedBugs.filter(({ name }) => args.includes(name));
const options = args.filter((each) => !named.some(({ name }) => name === each));

const results = (named.length > 0 ? named : plantedBugs).map(tryBug);
console.log();
for (const { name, ok } of results) console.log(`${ok ? "found " : "MISSED"}  ${name}`);
writeCaseReport(results);
process.exitCode = results.every(({ ok }) => ok) ? 0 : 1;

function tryBug(bug: PlantedBug): CaseResult {
  console.log(`\nplanted: ${bug.name}`);
  // Within the repository, where the dependencies are. With its package.json, "plexo" names the copy.
  mkdirSync(".cache", { recursive: true });
  const folder = mkdtempSync(resolve(".cache", "planted-"));
  try {
    for (const part of ["package.json", "dist", "build"]) {
      cpSync(part, join(folder, part), { recursive: true });
    }
    const { path, text } = plantedFile(bug, join(folder, "dist"));
    writeFileSync(path, text);
    const report = join(folder, "report.json");
    const main = join(folder, "build/test/release/brewery/main.js");
    spawnSync(process.execPath, [main, "--minutes", "0", ...options], {
      stdio: "inherit",
      env: { ...process.env, CASE_REPORT: report, PLANTED_CHECK: bug.check },
    });
    const { cases } = JSON.parse(readFileSync(report, "utf8")) as { cases: CaseResult[] };
    // An inconclusive run, or a finding of an unrelated check, does not show that the test can find the bug.
    const isFound = cases.some(
      ({ name, detail }) => name === bug.check && detail.startsWith("FAILED"),
    );
    return { name: bug.name, ok: isFound, detail: isFound ? "" : `no finding of "${bug.check}"` };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
