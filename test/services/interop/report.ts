/** The report for CI. */
import { type CaseResult, writeCaseReport } from "../../support/case-report.ts";

export type Result = CaseResult;

/** Writes the results to the file that CI reads. */
export function writeReport(cases: readonly Result[]): void {
  writeCaseReport(".cache/interop-report.json", cases);
}
