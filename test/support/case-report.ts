/** Writes the results of a program's test cases to a file, so that CI can count them. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import process from "node:process";

/** The result of one case. `detail` is the reason of a failure, otherwise empty. */
export interface CaseResult {
  readonly name: string;
  readonly ok: boolean;
  readonly detail: string;
}

/** Writes to the file that the variable CASE_REPORT names, if it is set. `scripts/reports.js` reads it. */
export function writeCaseReport(cases: readonly CaseResult[]): void {
  const path = process.env["CASE_REPORT"];
  if (path === undefined) return;
  const passed = cases.filter(({ ok }) => ok).length;
  const report = { passed, failed: cases.length - passed, cases };
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `${JSON.stringify(report, undefined, 2)}\n`);
}
